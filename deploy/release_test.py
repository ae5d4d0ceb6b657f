"""Runs deploy/release in a repository of its own, with stand-ins for the compiler and the image. .ci/chart runs it."""

import os
import pathlib
import shutil
import subprocess
import tarfile
import tempfile
import unittest

import yaml

HERE = pathlib.Path(__file__).resolve().parent
SCRIPTS = {
    # A binary holds only what `go version -m` prints of it.
    "tools/go": r"""
        [ "$1" != version ] || exec cat "$3"
        while [ "$1" != -o ]; do shift; done
        version=$(git describe --tags --exact-match 2>/dev/null || echo v0.0.0-20270101000000-0123456789ab)
        printf '\tmod\tdeliverystat\t%s\t\n\tdep\tother\tv9.9.9\t\n' "$version$DIRTY" >"$2"
    """,
    "deploy/image/build": 'mkdir -p "$1/sbom"; touch "$1/sbom/index.spdx.json"',
    ".ci/helm": f'PATH=${{PATH#*:}} exec "{HERE}/../.ci/helm" "$@"',  # which may need the real go
}


class ReleaseTest(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.root)
        chart = self.root / "deploy/helm/deliverystat"
        chart.mkdir(parents=True)
        (chart / "Chart.yaml").write_text("apiVersion: v2\nname: deliverystat\nversion: 1.3.0-dev\nappVersion: 1.3.0-dev\n")
        shutil.copy(HERE / "release", self.root / "deploy")
        for name, text in SCRIPTS.items():
            script = self.root / name
            script.parent.mkdir(exist_ok=True)
            script.write_text(f"#!/bin/sh\n{text}\n")
            script.chmod(0o755)
        self.shell("git init --quiet")
        self.commit()

    def shell(self, command):
        env = os.environ | {"PATH": f"{self.root}/tools:{os.environ['PATH']}", "GIT_CONFIG_GLOBAL": os.devnull}
        return subprocess.check_output(command, shell=True, cwd=self.root, env=env, text=True).strip()

    def commit(self):
        self.shell("git -c user.name=test -c user.email=test@example.com commit --quiet --allow-empty --message=change")

    def assert_release(self, version, command="deploy/release"):
        """Returns what the command wrote to its standard error."""
        said = self.shell(f"{command} 2>&1 >/dev/null")
        package = f"deliverystat-{version}.tgz"
        binaries = [f"deliverystat-{platform}" for platform in ("darwin-arm64", "linux-amd64", "linux-arm64")]
        checked = self.shell("cd bin/release && sha256sum --check SHA256SUMS").splitlines()
        self.assertCountEqual([f"{name}: OK" for name in (package, *binaries, "index.spdx.json")], checked)
        with tarfile.open(self.root / "bin/release" / package) as archive:
            about = yaml.safe_load(archive.extractfile("deliverystat/Chart.yaml"))
        self.assertEqual((version, version), (about["version"], about["appVersion"]))
        return said

    def test_all_files_have_the_version_of_the_tag(self):
        self.shell("git tag v1.2.0")
        for command in ("deploy/release", "deploy/release v1.2.0"):
            self.assertNotIn("binaries report", self.assert_release("1.2.0", command))

    def test_without_an_argument_any_commit_is_released_and_a_difference_is_named(self):
        said = self.assert_release("1.3.0-dev-g" + self.shell("git rev-parse HEAD")[:12])
        self.assertIn("binaries report v0.0.0-20270101000000-0123456789ab", said)
        self.shell("git tag v1.2.0")
        self.assertIn("binaries report v1.2.0+dirty", self.assert_release("1.2.0", "DIRTY=+dirty deploy/release"))

    def test_the_argument_needs_no_tag(self):
        self.shell("git tag v1.2.0")
        self.assertIn("binaries report v1.2.0,", self.assert_release("2.0.0-acme.1", "deploy/release v2.0.0-acme.1"))

    def test_a_version_that_is_no_image_tag_is_refused(self):
        with self.assertRaises(subprocess.CalledProcessError) as refusal:
            self.shell("deploy/release v1.2.0+acme")
        self.assertEqual(2, refusal.exception.returncode)


unittest.main()
