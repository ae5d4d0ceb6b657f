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
    "tools/go": 'while [ "$1" != -o ]; do shift; done; echo "$GOOS $GOARCH" >"$2"',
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

    def assert_release(self, version, tag=""):
        self.shell(f"deploy/release {tag}")
        package = f"deliverystat-{version}.tgz"
        binaries = [f"deliverystat-{platform}" for platform in ("darwin-arm64", "linux-amd64", "linux-arm64")]
        checked = self.shell("cd bin/release && sha256sum --check SHA256SUMS").splitlines()
        self.assertCountEqual([f"{name}: OK" for name in (package, *binaries, "index.spdx.json")], checked)
        with tarfile.open(self.root / "bin/release" / package) as archive:
            about = yaml.safe_load(archive.extractfile("deliverystat/Chart.yaml"))
        self.assertEqual((version, version), (about["version"], about["appVersion"]))

    def test_the_version_is_the_argument_or_the_tag_or_names_the_commit(self):
        self.shell("git tag v1.2.0")
        self.assert_release("1.2.0")
        self.commit()
        self.assert_release("1.3.0-dev-g" + self.shell("git rev-parse HEAD")[:12])
        self.assert_release("2.0.0-acme.1", "v2.0.0-acme.1")

    def test_a_version_that_is_no_image_tag_is_refused(self):
        with self.assertRaises(subprocess.CalledProcessError) as refusal:
            self.shell("deploy/release v1.2.0+acme")
        self.assertEqual(2, refusal.exception.returncode)


unittest.main()
