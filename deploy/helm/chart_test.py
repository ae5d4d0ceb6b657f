"""Renders the chart with the values of common platforms, and of the latest release. .ci/chart runs it."""

import http.server
import json
import math
import pathlib
import re
import shutil
import subprocess
import sys
import tarfile
import tempfile
import threading
import unittest

import yaml

HERE = pathlib.Path(__file__).resolve().parent
CHART = HERE / "deliverystat"
DEFAULT, EVERYTHING, PLATFORM = (HERE / "examples" / f"{name}.yaml" for name in ("default", "everything", "platform"))
POSTGRES = HERE / "examples" / "compare-postgres.yaml"
COMPARISON = "deliverystat-database-comparison"
TOKENS = {"tokenSecret": "deliverystat-tokens"}
DAY = 86_400_000
IDS = {"runAsUser", "runAsGroup", "fsGroup"}


def render(*files, chart=CHART, kinds=(), flags=(), **values):
    """Returns the objects by kind and name. The cluster has these kinds besides the built-in ones.

    Without a file of values, the API has a token Secret unless values has "api".
    """
    command = [HERE / "../../.ci/helm", "template", "deliverystat", chart, "--kube-version=1.36.0"]
    command += [f"--values={file}" for file in (*files, "-")]
    if not files and chart == CHART:
        values = {"api": TOKENS} | values
    command += [f"--api-versions={kind}" for kind in kinds]
    command += flags
    try:
        text = subprocess.run(command, input=json.dumps(values), capture_output=True, text=True, check=True).stdout
    except subprocess.CalledProcessError as refusal:
        print(refusal.stderr, file=sys.stderr)
        raise
    documents = yaml.load_all(text, getattr(yaml, "CSafeLoader", yaml.SafeLoader))
    return {(o["kind"], o["metadata"]["name"]): o for o in documents if o}


def pods(objects):
    """Returns the pod or pod template of each kind that has one. "CronJob" is the archive."""
    found = {}
    for (kind, name), o in objects.items():
        if kind == "Pod":
            found[kind] = o
        elif (kind, name) == ("CronJob", COMPARISON):
            found["comparison"] = o["spec"]["jobTemplate"]["spec"]["template"]
        elif kind in ("StatefulSet", "Deployment", "CronJob"):
            found[kind] = o["spec"].get("jobTemplate", o)["spec"]["template"]
    return found


def settings(objects):
    return yaml.safe_load(objects["ConfigMap", "deliverystat"]["data"]["deliverystat.yaml"])


def kafka_topics(chosen=None, **values):
    """Returns the KafkaTopics by name. chosen has further values of Strimzi."""
    strimzi = {"enabled": True, "cluster": "main", "namespace": "kafka"} | (chosen or {})
    return {name: o for (kind, name), o in render(DEFAULT, strimzi=strimzi, **values).items() if kind == "KafkaTopic"}


def retained_days(topics):
    retentions = {name: topic["spec"]["config"].get("retention.ms") for name, topic in topics.items()}
    return {name: math.inf if ms == -1 else ms / DAY for name, ms in retentions.items() if ms}


def names(items):
    return [item["name"] for item in items]


class ChartTest(unittest.TestCase):
    def setUp(self):
        self.work = pathlib.Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.work)

    def test_released_values_keep_their_meaning(self):
        def stable(objects):
            kept = {"settings": settings(objects)}
            for key, o in objects.items():
                spec = o.get("spec", {})
                kept[key] = [spec.get(field) for field in ("selector", "podSelector", "ingress", "serviceName", "podManagementPolicy")]
                kept[key] += [(claim["metadata"], claim["spec"]) for claim in spec.get("volumeClaimTemplates", [])]
            for kind, pod in pods(objects).items():
                spec, container = pod["spec"], pod["spec"]["containers"][0]
                kept[kind] = [spec[field] for field in ("securityContext", "serviceAccountName", "volumes")]
                kept[kind] += [container[field] for field in ("securityContext", "args", "volumeMounts")]
                kept[kind] += [pod["metadata"]["labels"], container["env"], container.get("envFrom")]
            return kept

        with tarfile.open(HERE / "testdata/released.tgz") as archive:
            archive.extractall(self.work)
        released = self.work / "deliverystat"
        shutil.copy(CHART / "Chart.yaml", released)  # the version is in the pod labels, and changes with each release
        # helm upgrade --reuse-values renders the new templates with the old defaults.
        reused = shutil.copytree(CHART, self.work / "reused")
        shutil.copy(released / "values.yaml", reused)
        examples = sorted(self.work.glob("examples/*.yaml"))
        self.assertEqual(3, len(examples))
        for values in examples:
            want = stable(render(values, chart=released, api=TOKENS))
            for chart in (CHART, reused):
                with self.subTest(values=values.name, chart=chart.name):
                    self.assertEqual(want, stable(render(values, chart=chart, api=TOKENS)))

    def notes(self, *files, **values):
        """Returns what helm install would print. helm template leaves that out, so a ConfigMap takes its place."""
        chart = shutil.copytree(CHART, self.work / "notes", dirs_exist_ok=True)
        shutil.copy(CHART / "templates/NOTES.txt", chart / "files")
        (chart / "templates/notes.yaml").write_text(
            'kind: ConfigMap\nmetadata: {name: notes}\ndata: {text: {{ tpl (.Files.Get "files/NOTES.txt") . | toJson }} }\n'
        )
        values = {"api": TOKENS} | values
        return render(*files, chart=chart, **values)["ConfigMap", "notes"]["data"]["text"]

    def test_only_an_input_with_the_default_name_is_managed_unasked(self):
        for config, chosen, topic, managed in (
            ({}, {}, "delivery-events", True),
            ({"topic-prefix": "v2-"}, {}, "v2-delivery-events", True),
            ({"topic-prefix": "v2-", "events-topic": "v2-delivery-events"}, {}, "v2-delivery-events", True),
            ({"topic-prefix": "v2-", "events-topic": "delivery-events"}, {}, "delivery-events", False),
            ({"events-topic": "orders"}, {}, "orders", False),
            ({"events-topic": "orders"}, {"input": True}, "orders", True),
            ({}, {"input": False}, "delivery-events", False),
        ):
            with self.subTest(config=config, strimzi=chosen):
                values = {"config": config, "strimzi": {"enabled": True, "cluster": "main"} | chosen}
                objects = render(DEFAULT, **values)
                self.assertEqual(managed, ("KafkaTopic", topic) in objects)
                acls = objects["KafkaUser", "deliverystat"]["spec"]["authorization"]["acls"]
                self.assertIn(topic, [acl["resource"]["name"] for acl in acls])
                self.assertEqual(not managed, f"does not manage the input topic {topic}." in self.notes(DEFAULT, **values))

    def test_the_notes_warn_of_an_alert_that_can_never_fire(self):
        monitoring = {"enabled": True, "stuckAlert": {"enabled": True}}
        for config, warned in (
            ({}, True),
            ({"dimensions": ["service"]}, True),
            ({"dimensions": ["service", "region"]}, False),
            ({"dimensions": "region,service"}, False),
        ):
            with self.subTest(config=config):
                self.assertEqual(warned, "can never fire" in self.notes(DEFAULT, config=config, monitoring=monitoring))

    def test_the_notes_begin_with_status_and_name_what_is_not_set(self):
        self.assertRegex(self.notes(DEFAULT), r"\A.*\n\n  kubectl .* -- deliverystat status\n")
        for config, warned in (({}, True), ({"sources": ["orders"], "time-zone": "Asia/Seoul"}, False)):
            notes = self.notes(DEFAULT, config=config, monitoring={"enabled": True})
            self.assertEqual((warned, warned), ("No sources are configured" in notes, "Set your own hours" in notes))

    def test_the_file_of_the_first_day_means_the_same_as_config(self):
        values = yaml.safe_load(EVERYTHING.read_text())
        config = values.pop("config")
        local = {"profile": "acme.yaml", "api-token-file": "tokens", "kafka-sasl-password-file": "password", "state-dir": "./state"}
        self.assertEqual(render(EVERYTHING), render(**values, configFile=yaml.safe_dump(config | local)))

    def test_config_overrides_the_file_and_profiles_are_found_by_name(self):
        file = "kafka-brokers: kafka:9092\nnotify: true\nprofile: korean\nsources: orders,parcels=profiles/partner.yaml,old=built-in\n"
        got = settings(render(configFile=file, config={"notify": False}, profiles={"partner.yaml": "name: partner", "korean": "name: mine"}))
        self.assertEqual(("kafka:9092", False, "korean"), (got["kafka-brokers"], got["notify"], got["profile"]))
        self.assertEqual(["orders", "parcels=/etc/deliverystat/profiles/partner.yaml", "old=built-in"], got["sources"])

    def test_the_file_keeps_the_text_of_its_values(self):
        words = "269284719283746512 2027. 007 no Y OFF True 0x1F 0o17 1_000 1e3 1.50 .5 +1 -0 12:30 2027-01-01 42 0.01".split()
        words += ["no-1", "a:9092", "on 2 off", "서울 1"]
        plain = "".join(f"setting-{i}: {word} # no 1\n" for i, word in enumerate(words))
        lists = f"flow: [{','.join(words)}]\nblock:\n" + "".join(f"- {word}\n" for word in words)
        others = 'escaped: ["\\n\\u0031 1", 01]\nfirst: &n1 010\nsecond: *n1\ntagged: !!int 07\nempty:\nfolded: >2-\n  1\n  no\n'
        for name, file in {
            "YAML": "%YAML 1.1\n---\n" + plain + lists + others,
            "from Windows": "\ufeff" + (plain + lists).replace("\n", "\r\n"),
            "JSON": '{"api-jwt-audience":269284719283746512,"api-jwt-read-groups":[1.0,true]}',
        }.items():
            with self.subTest(name):
                want = yaml.load(file, yaml.BaseLoader)  # every value as text, as the binary reads it
                got = yaml.load(render(configFile=file)["ConfigMap", "deliverystat"]["data"]["deliverystat.yaml"], yaml.BaseLoader)
                self.assertEqual(want, {setting: got[setting] for setting in want})

    def test_the_templates_read_the_file_as_the_pods_do(self):
        file = 'topic-prefix: "2027."\ndesk-topic: "007"\nsources: ["010"]\nnotify: "false"\nstandby: on\n'
        objects = render(configFile=file, strimzi={"enabled": True, "cluster": "main"})
        self.assertEqual((False, True), (settings(objects)["notify"], settings(objects)["standby"]))
        self.assertEqual("007", objects["KafkaTopic", "007"]["spec"]["topicName"])
        acls = objects["KafkaUser", "deliverystat"]["spec"]["authorization"]["acls"]
        self.assertLessEqual({"007", "010", "2027.delivery-events"}, {acl["resource"]["name"] for acl in acls})

    def test_the_names_of_topics_need_no_quotes(self):
        for file, config, want in (
            ("topic-prefix: 20270101\ndesk-topic: true", {}, {"topic-prefix": "20270101", "desk-topic": "true"}),
            ("topic-prefix: 2027.\nsources: [orders, 010]", {}, {"topic-prefix": "2027.", "sources": ["orders", "010"]}),
            ("topic-prefix:\nsources: []", {}, {"topic-prefix": "", "sources": []}),
            ('sources: [orders, 20270101, 1.5, "007"]', {}, {"sources": ["orders", "20270101", "1.5", "007"]}),
            ("topic-prefix: 2027.\nsources: [010]", {"topic-prefix": "a.", "sources": ["b"]}, {"topic-prefix": "a.", "sources": ["b"]}),
            ("topics-per-day: 007\napi-jwt-read-groups: [007]", {}, {"topics-per-day": "007", "api-jwt-read-groups": ["007"]}),
        ):
            with self.subTest(file):
                got = settings(render(configFile=file, config=config))
                self.assertEqual(want, {name: got[name] for name in want})

    def test_a_number_that_helm_has_rounded_is_refused(self):
        exact = {"api-jwt-audience": "269284719283746512", "api-jwt-read-groups": [2**53 - 1]}
        self.assertEqual(exact, {name: value for name, value in settings(render(DEFAULT, config=exact)).items() if name in exact})
        with self.assertRaises(subprocess.CalledProcessError) as refusal:
            render(DEFAULT, config={"api-jwt-read-groups": [2**53 + 1]})
        self.assertIn("config.api-jwt-read-groups", refusal.exception.stderr)

    def test_the_notes_name_the_lines_of_the_file_that_have_no_effect(self):
        for file, want in {
            "# settings\n---\nkafka-brokers: a:1\n---\n# notify: true\n": [],
            "kafka-brokers: a:1\r\n---\r\nnotify: true\r\nsources:\r\n- a\r\n": [
                "has another YAML document, whose settings are ignored: notify, sources"
            ],
            "kafka-brokers: a:1\nstuck-after: 1h\nstuck-after: 2h\n": ["sets stuck-after more than once"],
        }.items():
            with self.subTest(file):
                self.assertEqual(want, re.findall(r"WARNING: configFile ([^.]*)", self.notes(configFile=file)))

    def test_the_notes_say_if_the_business_hours_are_still_those_of_seoul(self):
        for hours, want in (({}, ["Europe/Berlin"]), ({"businessHours": "hour() > 6"}, [])):
            notes = self.notes(configFile="time-zone: Europe/Berlin", monitoring={"enabled": True} | hours)
            self.assertEqual(want, re.findall(r"in Seoul, but time-zone is (\S+)\.", notes))

    def test_a_file_that_the_pods_could_not_use_is_refused_with_the_fix(self):
        for file, fix in {
            "profile: acme.yaml": r"add --set-file='profiles.acme\.yaml=acme.yaml'",
            "api-token-file: tokens": "set api.tokenSecret",
            "topic: {prefix: acme-}": "write each with its full name",
            "deliverystat.yaml": "--set-file=configFile=deliverystat.yaml",
        }.items():
            with self.subTest(file):
                with self.assertRaises(subprocess.CalledProcessError) as refusal:
                    render(configFile=file, api={})
                self.assertIn(fix, refusal.exception.stderr)

    def test_the_type_of_the_data_source_can_be_chosen(self):
        chosen = "grafana-amazonprometheus-datasource"
        for text in render(EVERYTHING, monitoring={"datasourceType": chosen})["ConfigMap", "deliverystat-dashboard"]["data"].values():
            dashboard = json.loads(text)
            self.assertEqual(chosen, dashboard["templating"]["list"][0]["query"])
            self.assertEqual({chosen}, {target["datasource"]["type"] for panel in dashboard["panels"] for target in panel.get("targets", [])})

    def test_each_release_declares_its_replicas(self):
        monitoring = {"enabled": True, "rules": False, "cluster": "production"}
        self.assertNotIn(("PrometheusRule", "deliverystat"), render(DEFAULT, monitoring=monitoring), "the cluster lacks that kind")
        objects = render(DEFAULT, kinds=["monitoring.coreos.com/v1/PrometheusRule"], monitoring=monitoring, replicas=4, counts={"replicas": 2})
        (group,) = objects["PrometheusRule", "deliverystat"]["spec"]["groups"]
        deployment = {"cluster": "production", "namespace": "default", "job": "deliverystat"}
        self.assertEqual(
            [(deployment | {"role": role}, f"vector({n})") for role, n in (("api", 4), ("counts", 2), ("processors", 4))],
            [(rule["labels"], rule["expr"]) for rule in group["rules"]],
        )

    def test_a_parent_chart_can_enable_and_rename_the_chart(self):
        parent = self.work / "shop"
        shutil.copytree(CHART, parent / "charts/deliverystat")
        dependency = {"name": "deliverystat", "version": ">=0.0.0-0", "condition": "deliverystat.enabled"}
        about = {"apiVersion": "v2", "name": "shop", "version": "1.0.0", "dependencies": [dependency]}
        (parent / "Chart.yaml").write_text(yaml.safe_dump(about))
        values = yaml.safe_load(EVERYTHING.read_text()) | {"fullnameOverride": "counter"}

        objects = render(chart=parent, deliverystat=values | {"enabled": True})

        self.assertIn(("StatefulSet", "counter"), objects)
        self.assertEqual([], [name for kind, name in objects if kind != "KafkaTopic" and not name.startswith("counter")])
        self.assertEqual({}, render(chart=parent, deliverystat=values | {"enabled": False}))

    def test_no_tool_prunes_topics(self):
        topics = [o for (kind, _), o in render(EVERYTHING).items() if kind == "KafkaTopic"]
        self.assertEqual(11, len(topics))
        for topic in topics:
            self.assertEqual(
                {
                    "helm.sh/resource-policy": "keep",
                    "argocd.argoproj.io/sync-options": "Prune=false,Delete=false",
                    "argocd.argoproj.io/compare-options": "IgnoreExtraneous",
                    "kustomize.toolkit.fluxcd.io/prune": "disabled",
                },
                topic["metadata"]["annotations"],
            )

    def cluster_with(self, *topics):
        """Starts an API server that has only these KafkaTopics, and returns the flags that make Helm ask it."""
        group = "/apis/kafka.strimzi.io/v1"
        collection = f"{group}/namespaces/kafka/kafkatopics"
        responses = {
            group: {"kind": "APIResourceList", "resources": [{"name": "kafkatopics", "kind": "KafkaTopic", "namespaced": True}]},
            collection: {"apiVersion": "kafka.strimzi.io/v1", "kind": "KafkaTopicList", "items": topics},
        }
        responses |= {f"{collection}/{topic['metadata']['name']}": topic for topic in topics}

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                found = responses.get(self.path.partition("?")[0])
                self.send_response(200 if found else 404)
                self.send_header("Content-Type", "application/json")
                self.end_headers()
                self.wfile.write(json.dumps(found or {}).encode())

            def log_message(self, *_):
                pass

        server = http.server.HTTPServer(("127.0.0.1", 0), Handler)
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        kubeconfig = self.work / "kubeconfig"
        kubeconfig.touch(0o600)
        return ["--dry-run=server", f"--kubeconfig={kubeconfig}", f"--kube-apiserver=http://127.0.0.1:{server.server_port}"]

    def test_without_the_cluster_each_topic_has_the_retention_of_the_manual(self):
        self.assertEqual(
            {
                "delivery-events": 9,
                "status-tallies": 1,
                "delivery-events-dead-letter": 30,
                "delivery-summaries": 63,
                "counts-history": 36,
                "delivery-notifications": 7,
            },
            retained_days(kafka_topics(config={"notify": True})),
        )

    def test_the_retention_of_the_input_follows_the_settings(self):
        for config, days in (
            ({"abandon-after": "14d"}, 16),
            ({"abandon-after": "1d"}, 9),
            ({"abandon-after": "240h", "allowed-lateness": "1d12h"}, 12.5),
            ({"abandon-after": "10.5d", "allowed-lateness": "359m60s"}, 11.75),
            ({"allowed-lateness": "3d"}, 11),
            ({"abandon-after": 0}, math.inf),
            ({"abandon-after": "0s"}, math.inf),
        ):
            with self.subTest(config):
                self.assertEqual(days, retained_days(kafka_topics(config=config))["delivery-events"])
                self.assertEqual(days, retained_days(kafka_topics(configFile=yaml.safe_dump(config)))["delivery-events"])
        chosen = kafka_topics(config={"abandon-after": "14d"}, chosen={"inputRetention": "360h"})
        self.assertEqual(15, retained_days(chosen)["delivery-events"])
        with self.assertRaises(subprocess.CalledProcessError) as refusal:
            kafka_topics(config={"abandon-after": "2w"})
        self.assertIn("2w is not a duration", refusal.exception.stderr)

    def test_an_existing_topic_keeps_a_longer_retention(self):
        existing = kafka_topics(config={"abandon-after": 0})
        existing["delivery-events-dead-letter"]["spec"]["config"]["retention.ms"] = 90 * DAY
        existing["counts-history"]["spec"]["config"]["retention.ms"] = DAY
        cluster = self.cluster_with(*existing.values())

        days = retained_days(kafka_topics(flags=cluster))
        self.assertEqual((math.inf, 90, 36), (days["delivery-events"], days["delivery-events-dead-letter"], days["counts-history"]))
        self.assertEqual(10, retained_days(kafka_topics(flags=cluster, chosen={"inputRetention": "10d"}))["delivery-events"])

    def test_an_existing_topic_of_summaries_keeps_its_retention(self):
        def days(flags, **chosen):
            return retained_days(kafka_topics(flags=flags, chosen=chosen))["delivery-summaries"]

        self.assertEqual(63, days(self.cluster_with()))
        for existing in (7, 90):
            cluster = self.cluster_with(kafka_topics(chosen={"summariesRetention": f"{existing}d"})["delivery-summaries"])
            self.assertEqual(existing, days(cluster))
            self.assertEqual(63, days(cluster, summariesRetention="63d"))

    def test_labels_are_valid_with_the_versions_of_flux(self):
        chart = shutil.copytree(CHART, self.work / "chart")
        about = yaml.safe_load((CHART / "Chart.yaml").read_text())
        for version in ("0.1.0+0123456789ab", "0.1.0-" + "r" * 43 + "+0123456789abcdef"):  # the second is cut after its "+"
            (chart / "Chart.yaml").write_text(yaml.safe_dump(about | {"version": version, "appVersion": version}))
            objects = render(EVERYTHING, chart=chart)
            for o in (*objects.values(), *pods(objects).values()):
                for value in o["metadata"]["labels"].values():
                    self.assertRegex(value, re.compile(r"^[a-z0-9]([-_.a-z0-9]{0,61}[a-z0-9])?$", re.IGNORECASE))

    def test_a_new_revision_of_the_chart_changes_no_pod(self):
        chart = shutil.copytree(CHART, self.work / "chart")
        about = yaml.safe_load((CHART / "Chart.yaml").read_text())
        (chart / "Chart.yaml").write_text(yaml.safe_dump(about | {"version": about["version"] + "+0123456789ab"}))
        self.assertEqual(pods(render(EVERYTHING)), pods(render(EVERYTHING, chart=chart)))

    def test_failed_jobs_expire_and_do_not_degrade_the_application(self):
        jobs = {name: o for (kind, name), o in render(EVERYTHING).items() if kind == "CronJob"}
        hours = {name: job["spec"]["jobTemplate"]["spec"]["ttlSecondsAfterFinished"] / 3600 for name, job in jobs.items()}
        self.assertEqual({COMPARISON: 2, "deliverystat-summaries-archive": 25}, hours)
        for job in jobs.values():
            self.assertEqual({"argocd.argoproj.io/ignore-healthcheck": "true"}, job["metadata"]["annotations"])

    def test_every_object_fits_the_annotation_of_client_side_apply(self):
        for key, o in render(EVERYTHING).items():
            text = re.sub("[<>&]", r"\\u0000", json.dumps(o))  # kubectl escapes these characters
            self.assertLess(len(text), 0.9 * 256 * 1024, key)

    def test_every_pod_can_be_pulled_and_scheduled(self):
        nodes = {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": []}}
        affinity = {"nodeAffinity": nodes, "podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": []}}
        found = pods(render(EVERYTHING, affinity=affinity, tests={"podAnnotations": {"example.com/owner": "test"}}))
        self.assertEqual(5, len(found))
        for kind, pod in found.items():
            with self.subTest(kind):
                spec = pod["spec"]
                self.assertEqual([{"name": "registry"}], spec["imagePullSecrets"])
                self.assertEqual({"kubernetes.io/arch": "amd64"}, spec["nodeSelector"])
                self.assertEqual("dedicated", spec["tolerations"][0]["key"])
                self.assertEqual("operations", spec["priorityClassName"])
                self.assertEqual({"nodeAffinity": nodes} if kind in ("Pod", "CronJob", "comparison") else affinity, spec["affinity"])
                self.assertEqual("delivery", pod["metadata"]["labels"]["team"])
                self.assertEqual("test" if kind == "Pod" else "delivery", pod["metadata"]["annotations"]["example.com/owner"])

    def test_a_token_and_brokers_give_three_replicas_and_the_brokers_are_required(self):
        root, secret = HERE / "../..", "deliverystat-tokens"
        command = [root / ".ci/helm", "template", "--kube-version=1.36.0", "deliverystat", "deploy/helm/deliverystat"]
        command += ["--set", f"api.tokenSecret={secret}", "--set", "config.kafka-brokers=my-kafka:9092"]
        printed = subprocess.run(command, cwd=root, capture_output=True, text=True, check=True).stdout
        objects = {(o["kind"], o["metadata"]["name"]): o for o in yaml.safe_load_all(printed) if o}
        self.assertEqual(3, objects["StatefulSet", "deliverystat"]["spec"]["replicas"])
        self.assertEqual("my-kafka:9092", settings(objects)["kafka-brokers"])
        self.assertEqual(secret, pods(objects)["StatefulSet"]["spec"]["volumes"][-1]["secret"]["secretName"])

        refusal = subprocess.run(command[:-2], cwd=root, capture_output=True, text=True, check=False)
        self.assertIn("config.kafka-brokers is required", refusal.stderr)

    def test_an_api_without_a_credential_is_refused_with_the_ways_out(self):
        ways = "set api.tokenSecret or config.api-jwt-issuer, or accept anonymous readers with config.api-allow-anonymous=true"
        for name, (values, fix) in {
            "the defaults": ({}, ways),
            "a load balancer": ({"service": {"type": "LoadBalancer"}}, ways),
            "a network policy": ({"networkPolicy": {"from": [{"podSelector": {}}]}}, ways),
            "the flag is off": ({"config": {"api-allow-anonymous": False}, "configFile": "api-allow-anonymous: true"}, ways),
            "the flag is the text false": ({"configFile": 'api-allow-anonymous: "false"'}, ways),
            "the flag is mistyped": ({"configFile": "api-allow-anonymous: flase"}, ways),
            "an empty issuer": ({"configFile": "api-jwt-issuer:"}, ways),
            "an empty variable": ({"extraEnv": [{"name": "DELIVERYSTAT_API_JWT_ISSUER", "value": ""}]}, ways),
            "unknown variables": ({"extraEnvFrom": [{"secretRef": {"name": "sign-in"}}]}, "DELIVERYSTAT_API_JWT_ISSUER in extraEnv"),
        }.items():
            with self.subTest(name):
                with self.assertRaises(subprocess.CalledProcessError) as refusal:
                    render(DEFAULT, api={"tokenSecret": ""}, **values)
                self.assertIn(fix, refusal.exception.stderr)

    def test_a_credential_counts_wherever_the_chart_can_see_it(self):
        for values in (
            {"config": {"api-jwt-issuer": "https://id.example"}},
            {"configFile": "api-jwt-issuer: https://id.example"},
            {"configFile": "api-token-file: /vault/tokens"},
            {"extraEnv": [{"name": "DELIVERYSTAT_API_TOKEN_FILE", "value": "/vault/tokens"}]},
            {"extraEnv": [{"name": "DELIVERYSTAT_API_JWT_ISSUER", "valueFrom": {"secretKeyRef": {"name": "sign-in", "key": "issuer"}}}]},
        ):
            with self.subTest(values):
                args = pods(render(DEFAULT, api={"tokenSecret": ""}, **values))["StatefulSet"]["spec"]["containers"][0]["args"]
                self.assertEqual("--instance-id=$(POD_NAME)", args[-1])

    def test_anonymous_readers_are_accepted_by_a_setting(self):
        api = {"tokenSecret": "", "separate": True}
        for values in ({"config": {"api-allow-anonymous": True}}, {"configFile": "api-allow-anonymous: true"}):
            with self.subTest(values):
                objects = render(DEFAULT, api=api, counts={"replicas": 1}, **values)
                self.assertIs(True, settings(objects)["api-allow-anonymous"])
                self.assertIn("can read every delivery", self.notes(DEFAULT, api=api, **values))

    def test_the_sizes_of_the_manual_reach_the_replicas(self):
        for example, memory, gomemlimit, disk in (
            ("small-shop", "640Mi", "256MiB", "1Gi"),
            ("million-parcels", "1280Mi", "800MiB", "4Gi"),
            ("default", "2Gi", "1400MiB", "4Gi"),
            ("carrier", "8Gi", "7372MiB", "16Gi"),
        ):
            with self.subTest(example):
                objects = render(HERE / "examples" / f"{example}.yaml", configFile="kafka-brokers: mine:9092", api=TOKENS)
                if example != "default":
                    self.assertEqual("mine:9092", settings(objects)["kafka-brokers"])
                spec = objects["StatefulSet", "deliverystat"]["spec"]
                container = spec["template"]["spec"]["containers"][0]
                self.assertEqual(memory, container["resources"]["limits"]["memory"])
                self.assertEqual([gomemlimit], [v["value"] for v in container["env"] if v["name"] == "GOMEMLIMIT"])
                self.assertEqual(disk, spec["volumeClaimTemplates"][0]["spec"]["resources"]["requests"]["storage"])

    def test_only_large_replicas_leave_room_for_commands(self):
        for memory, of_replica, of_job in (
            ("2047Mi", "1842MiB", "1842MiB"),
            ("2Gi", "1400MiB", "1843MiB"),
            ("3Gi", "2424MiB", "2764MiB"),
            ("8Gi", "7372MiB", "7372MiB"),
        ):
            resources = {"requests": {"cpu": "500m", "memory": "1Gi"}, "limits": {"memory": memory}}
            objects = render(PLATFORM, resources=resources, archive={"resources": resources}, api={"separate": True, "resources": resources})
            for kind, pod in pods(objects).items():
                with self.subTest(memory=memory, kind=kind):
                    values = [v["value"] for v in pod["spec"]["containers"][0]["env"] if v["name"] == "GOMEMLIMIT"]
                    self.assertEqual([of_job if kind in ("Pod", "CronJob") else of_replica], values)

    def test_every_pod_can_reach_kafka(self):
        objects = render(PLATFORM, api={"separate": True})
        self.assertEqual("/etc/kafka/client.properties", settings(objects)["kafka-config-file"])
        self.assertNotIn("kafka-brokers", settings(objects))
        self.assertEqual(4, len(pods(objects)))
        for kind, pod in pods(objects).items():
            with self.subTest(kind):
                spec, container = pod["spec"], pod["spec"]["containers"][0]
                account = objects["ServiceAccount", spec["serviceAccountName"]]
                self.assertIn("eks.amazonaws.com/role-arn", account["metadata"]["annotations"])
                volumes = {volume["name"]: volume for volume in spec["volumes"]}
                mounts = {mount["mountPath"]: volumes.get(mount["name"]) for mount in container["volumeMounts"]}
                self.assertEqual("kafka-client", mounts["/etc/kafka"]["secret"]["secretName"])
                self.assertEqual("/etc/kafka", container["workingDir"])
                self.assertEqual({"medium": "Memory"}, mounts["/var/run/tokens"]["emptyDir"])
                self.assertIn({"name": "AWS_REGION", "value": "eu-central-1"}, container["env"])
                self.assertEqual([{"configMapRef": {"name": "proxy"}}], container["envFrom"])
                self.assertEqual(["renew-token"], names(spec["initContainers"]))
                self.assertEqual([] if kind in ("Pod", "CronJob") else ["telemetry"], names(spec["containers"][1:]))

    def test_client_properties_may_come_from_another_volume(self):
        self.assertEqual("/vault/client.properties", settings(render(config={"kafka-config-file": "/vault/client.properties"}))["kafka-config-file"])

    def test_the_archive_overrides_shared_values(self):
        own = {"env": {"AWS_REGION": "us-east-1"}, "secret": "bucket"}
        shared = [{"name": "GOMEMLIMIT", "value": "1GiB"}, {"name": "AWS_REGION", "value": "eu-central-1"}]
        objects = render(PLATFORM, archive=own, extraEnv=shared)
        container = pods(objects)["CronJob"]["spec"]["containers"][0]
        self.assertEqual([shared[0], {"name": "AWS_REGION", "value": "us-east-1"}], container["env"])
        self.assertEqual([{"configMapRef": {"name": "proxy"}}, {"secretRef": {"name": "bucket"}}], container["envFrom"])
        self.assertRegex(objects["ServiceAccount", "deliverystat-summaries-archive"]["metadata"]["annotations"]["eks.amazonaws.com/role-arn"], "/books$")

    def test_the_schedule_of_the_comparison_is_its_recorded_interval(self):
        schedules = {
            ("15m", "00:00"): "0-59/15 * * * *",
            ("20m", "09:47"): "7-59/20 * * * *",
            ("1h", "08:09"): "9 0-23/1 * * *",
            ("6h", "08:30"): "30 2-23/6 * * *",
            ("1d", "18:05"): "5 18 * * *",
            ("once", "00:00"): "0 0 * * *",
        }
        for (interval, at), schedule in schedules.items():
            with self.subTest(interval):
                objects = render(POSTGRES, comparison={"interval": interval, "at": at})
                spec = objects["CronJob", COMPARISON]["spec"]
                self.assertEqual((schedule, interval == "once"), (spec["schedule"], spec["suspend"]))
                self.assertEqual(("Forbid", 0), (spec["concurrencyPolicy"], spec["jobTemplate"]["spec"]["backoffLimit"]))
                self.assertIn(f"--record={interval}", pods(objects)["comparison"]["spec"]["containers"][0]["args"])

    def test_comparisons_that_would_not_work_are_refused(self):
        database = [{"ports": [{"port": 5432}]}]
        refused = {
            "an interval that cron cannot keep": {"comparison": {"interval": "45m"}},
            "a schedule of its own": {"comparison": {"schedule": "0 0 * * *"}},
            "another recorded interval": {"comparison": {"flags": {"record": "1d"}}},
            "apply as a flag": {"comparison": {"flags": {"apply": True}}},
            "apply as a setting": {"config": {"apply": True}},
            "no client": {"comparison": {"client": {"image": ""}}},
            "no egress to the database": {"networkPolicy": {"egress": [{"ports": [{"port": 9092}]}]}},
            "no egress to Kafka": {"comparison": {"egress": database}},
        }
        for name, values in refused.items():
            with self.subTest(name), self.assertRaises(subprocess.CalledProcessError):
                render(POSTGRES, **values)

    def test_only_its_own_value_makes_the_comparison_repair(self):
        least = {"query": "SELECT 1", "client": {"image": "postgres", "command": ["psql"]}}
        objects = render(DEFAULT, comparison=least, extraEnv=[{"name": "DELIVERYSTAT_REPAIR", "value": "true"}])
        reconcile = pods(objects)["comparison"]["spec"]["containers"][0]
        self.assertEqual(["--record=15m", "--apply=false", "--repair=false"], reconcile["args"][3:])

    def test_the_query_stays_text(self):
        query = "  SELECT '$(HOME) $$ `id` {{ .Release.Name }}', \"배달\" <> '\\n'\n\t-- ---\n---\n"
        self.assertEqual(query, render(POSTGRES, comparison={"query": query})["ConfigMap", COMPARISON]["data"]["query.sql"])

    def test_only_the_client_reaches_the_database(self):
        objects = render(PLATFORM, EVERYTHING)
        spec = pods(objects)["comparison"]["spec"]
        self.assertEqual(["renew-token", "export"], names(spec["initContainers"]))
        client, reconcile = spec["initContainers"][1], spec["containers"][0]
        self.assertEqual(["config", "comparison", "export", "client-tmp", "database", "database-ca"], names(client["volumeMounts"]))
        self.assertEqual([{"secretRef": {"name": "orders-database"}}], client["envFrom"])
        self.assertEqual(reconcile["securityContext"], client["securityContext"])
        self.assertEqual([{"configMapRef": {"name": "proxy"}}], reconcile["envFrom"])
        self.assertEqual({"config", "export"}, set(names(reconcile["volumeMounts"])) & set(names(client["volumeMounts"])))

        def ports(name):
            return [port["port"] for rule in objects["NetworkPolicy", name]["spec"]["egress"] for port in rule["ports"]]

        self.assertEqual([53, 53, 9093], ports("deliverystat"))
        self.assertEqual([53, 53, 9093, 5432], ports(COMPARISON))

    def test_a_comparison_can_be_added_to_reused_values(self):
        reused = shutil.copytree(CHART, self.work / "reused")
        defaults = yaml.safe_load((CHART / "values.yaml").read_text())
        del defaults["comparison"]
        (reused / "values.yaml").write_text(yaml.safe_dump(defaults))
        least = {"query": "SELECT 1", "client": {"image": "postgres", "command": ["psql"]}}
        self.assertEqual(render(DEFAULT, comparison=least), render(DEFAULT, chart=reused, comparison=least))

    def test_ids_can_be_left_to_openshift(self):
        for values in ({"openshift": True}, {"podSecurityContext": dict.fromkeys(IDS)}):
            for pod in pods(render(EVERYTHING, **values)).values():
                self.assertEqual(
                    {"runAsNonRoot": True, "fsGroupChangePolicy": "OnRootMismatch", "seccompProfile": {"type": "RuntimeDefault"}},
                    pod["spec"]["securityContext"],
                )

    def test_one_security_setting_keeps_the_others(self):
        spec = pods(render(DEFAULT, podSecurityContext={"fsGroup": 0}, securityContext={"readOnlyRootFilesystem": False}))["StatefulSet"]["spec"]
        self.assertEqual((0, True), (spec["securityContext"]["fsGroup"], spec["securityContext"]["runAsNonRoot"]))
        self.assertEqual(
            {"allowPrivilegeEscalation": False, "readOnlyRootFilesystem": False, "capabilities": {"drop": ["ALL"]}},
            spec["containers"][0]["securityContext"],
        )

    def test_values_do_not_break_the_pod(self):
        values = {"kafka": {"configSecret": "123", "sasl": {"mechanism": "AWS_MSK_IAM"}}, "extraEnv": [{"name": "POD_NAME", "value": "same"}]}
        objects = render(**values)
        spec = pods(objects)["StatefulSet"]["spec"]
        self.assertEqual("AWS_MSK_IAM", settings(objects)["kafka-sasl-mechanism"])
        self.assertEqual("123", spec["volumes"][-1]["secret"]["secretName"])
        self.assertEqual(["POD_NAME", "GOMEMLIMIT", "DELIVERYSTAT_CONFIG"], names(spec["containers"][0]["env"]))

    def test_a_client_secret_is_never_sent_as_a_token(self):
        kafka = {"configSecret": "client", "sasl": {"mechanism": "OAUTHBEARER", "secret": "oauth"}}
        with self.assertRaises(subprocess.CalledProcessError):
            render(kafka=kafka)
        config = settings(render(kafka=kafka, config={"kafka-sasl-token-url": "https://login.example/token"}))
        self.assertIn("kafka-sasl-password-file", config)

    def test_sign_in(self):
        example = HERE / "examples" / "sign-in.yaml"
        objects = render(example)
        self.assertEqual("/etc/deliverystat/secrets/api-issuer-ca/ca.crt", settings(objects)["api-jwt-ca-file"])
        for kind, pod in pods(objects).items():
            self.assertIn("company-ca", [v["secret"]["secretName"] for v in pod["spec"]["volumes"] if "secret" in v], kind)
        self.assertIn("--url=http://deliverystat:80", pods(objects)["Pod"]["spec"]["containers"][0]["args"])
        # Without a token, helm test cannot call the API.
        args = pods(render(example, api={"tokenSecret": ""}))["Pod"]["spec"]["containers"][0]["args"]
        self.assertEqual(["verify", "--config=/etc/deliverystat/config/deliverystat.yaml"], args)

    def test_traffic_reaches_the_service(self):
        objects = render(PLATFORM, service={"port": 8000})
        route = objects["HTTPRoute", "deliverystat"]["spec"]
        self.assertEqual((["internal"], ["deliveries.example"]), (names(route["parentRefs"]), route["hostnames"]))
        backend = route["rules"][0]["backendRefs"][0]
        self.assertEqual(objects["Service", backend["name"]]["spec"]["ports"][0]["port"], backend["port"])
        self.assertEqual({"ports": [{"port": 15008}]}, objects["NetworkPolicy", "deliverystat"]["spec"]["ingress"][2])

    def test_no_timeout_cuts_the_stream(self):
        rules = render(PLATFORM)["HTTPRoute", "deliverystat"]["spec"]["rules"]
        timeouts = {rule["matches"][0]["path"]["value"]: rule["timeouts"]["request"] for rule in rules}
        self.assertEqual({"/": "60s", "/v1/counts/stream": "0s"}, timeouts)
        self.assertEqual(rules[0]["backendRefs"], rules[1]["backendRefs"])

    def test_counts_pods_have_a_route_for_their_own_hostnames(self):
        counts = {"replicas": 2, "hostnames": ["counts.example"]}
        before, after = render(PLATFORM), render(PLATFORM, counts=counts)
        self.assertEqual(before["HTTPRoute", "deliverystat"], after["HTTPRoute", "deliverystat"])
        route = after["HTTPRoute", "deliverystat-counts"]["spec"]
        self.assertEqual((["internal"], ["counts.example"]), (names(route["parentRefs"]), route["hostnames"]))
        port = after["Service", "deliverystat-counts"]["spec"]["ports"][0]["port"]
        backends = [(b["name"], b["port"], rule["timeouts"]["request"]) for rule in route["rules"] for b in rule["backendRefs"]]
        self.assertEqual([("deliverystat-counts", port, "60s"), ("deliverystat-counts", port, "0s")], backends)
        for without in ({"replicas": 0}, {"hostnames": []}):
            routes = [name for kind, name in render(PLATFORM, counts=counts | without) if kind == "HTTPRoute"]
            self.assertEqual(["deliverystat"], routes)
        with self.assertRaises(subprocess.CalledProcessError):
            render(PLATFORM, counts=counts, httpRoute={"hostnames": counts["hostnames"]})

    def test_the_prometheus_of_openshift_reaches_the_admin_port(self):
        def namespaces(**values):
            peers = render(DEFAULT, **values)["NetworkPolicy", "deliverystat"]["spec"]["ingress"][1]["from"]
            return [p["namespaceSelector"]["matchLabels"]["kubernetes.io/metadata.name"] for p in peers if "namespaceSelector" in p]

        self.assertEqual(["monitoring"], namespaces())
        self.assertEqual(["monitoring", "openshift-user-workload-monitoring"], namespaces(openshift=True))

    def test_processors_that_record_stuck_counts_get_no_requests(self):
        found = pods(render(DEFAULT, api={"separate": True, "stuckHistory": True}))
        self.assertIn("--roles=processors,api", found["StatefulSet"]["spec"]["containers"][0]["args"])
        self.assertEqual(["Deployment"], [kind for kind, pod in found.items() if "deliverystat/api" in pod["metadata"]["labels"]])

    def test_notifications_change_only_the_roles_of_processors(self):
        for notify, processors in ((True, "processors,api"), (False, "processors")):
            objects = render(EVERYTHING, config={"notify": notify}, counts={"replicas": 1})
            templates = {name: o["spec"]["template"] for (kind, name), o in objects.items() if kind in ("StatefulSet", "Deployment")}
            self.assertEqual(
                {"deliverystat": f"--roles={processors}", "deliverystat-api": "--roles=api", "deliverystat-counts": "--roles=counts"},
                {name: pod["spec"]["containers"][0]["args"][2] for name, pod in templates.items()},
            )
            self.assertEqual(["deliverystat-api"], [name for name, pod in templates.items() if "deliverystat/api" in pod["metadata"]["labels"]])

    def test_strimzi_has_the_topics_and_acls_of_notifications_only_with_them(self):
        def resources(notify):
            objects = render(EVERYTHING, config={"notify": notify})
            acls = objects["KafkaUser", "deliverystat"]["spec"]["authorization"]["acls"]
            return {name for kind, name in objects if kind == "KafkaTopic"} | {"ACL " + acl["resource"]["name"] for acl in acls}

        topics = {"parcel-delivery-notifications", "parcel-delivery-notifications-open"}
        self.assertEqual(topics | {"ACL " + name for name in (*topics, "parcel-delivery-notifications/")}, resources(True) ^ resources(False))
        with self.assertRaises(subprocess.CalledProcessError):  # a template would take this string for true
            resources("false")

    def test_counts_pods_get_only_the_requests_of_their_own_service(self):
        before = render(DEFAULT, api={"separate": True})
        after = render(DEFAULT, api={"separate": True}, counts={"replicas": 3})
        self.assertEqual(before, {key: after[key] for key in before})
        deployment = after["Deployment", "deliverystat-counts"]["spec"]
        pod = deployment["template"]
        self.assertEqual(3, deployment["replicas"])
        self.assertIn("--roles=counts", pod["spec"]["containers"][0]["args"])
        self.assertIn("emptyDir", pod["spec"]["volumes"][0])

        def selects(spec):
            selector = spec.get("selector") or spec.get("podSelector")
            return selector and selector.get("matchLabels", selector).items() <= pod["metadata"]["labels"].items()

        self.assertEqual(
            {(kind, "deliverystat-counts") for kind in ("Deployment", "Service", "PodDisruptionBudget")}
            | {("Service", "deliverystat-pods"), ("NetworkPolicy", "deliverystat")},
            {key for key, o in after.items() if selects(o.get("spec", {}))},
        )

    @unittest.skipUnless(shutil.which("promtool"), "the rules need promtool")
    def test_an_exempt_source_neither_pages_nor_hides_stuck_regions(self):
        objects = render(EVERYTHING, monitoring={"silentSources": ["partner.feed"]})
        series = {
            'source_silent{job="exempt",source="partner.feed"}': 1,
            'warnings{job="exempt",type="source_silent"}': 1,
            'warnings{job="exempt",type="events_ignored"}': 1,
            'stuck_deliveries_by_region{job="exempt",region="daegu"}': 50,
            'deliveries_by_region{job="exempt",region="daegu"}': 100,
            'source_silent{job="other",source="partner-feed"}': 1,
            'source_silent{job="input",source=""}': 1,
        }
        pages = {"exempt": "RegionStuck", "other": "InputSilent", "input": "InputSilent"}
        case = {
            "interval": "1m",
            "input_series": [{"series": "deliverystat_" + name, "values": f"{value}x20"} for name, value in series.items()],
            "promql_expr_test": [{
                "expr": 'sum by (job, alertname) (ALERTS{alertstate="firing",job!="",job!="deliverystat"})',
                "eval_time": "20m",
                "exp_samples": [{"labels": f'{{job="{job}",alertname="Deliverystat{name}"}}', "value": 1} for job, name in pages.items()],
            }],
        }
        self.check_rules(objects["PrometheusRule", "deliverystat"]["spec"], case)

    @unittest.skipUnless(shutil.which("promtool"), "the rules need promtool")
    def test_pending_pods_alert_with_the_charts_declaration(self):
        monitoring = {"enabled": True}
        rules = render(DEFAULT, monitoring=monitoring, api={"separate": True})["PrometheusRule", "deliverystat"]["spec"]
        labels = '{namespace="default",job="deliverystat",instance="the only processor"}'
        metrics = ("build_info", "ready", "abandoned_total", "stream_clients", "limits_version")
        case = {
            "interval": "1m",
            "input_series": [{"series": f"deliverystat_{metric}{labels}", "values": "1x20"} for metric in metrics],
            "promql_expr_test": [{
                "expr": 'sum by (alertname, role) (ALERTS{alertstate="firing"})',
                "eval_time": "20m",
                "exp_samples": [
                    {"labels": '{alertname="DeliverystatNoReadyReplica",role="api"}', "value": 1},
                    {"labels": '{alertname="DeliverystatNoRedundancy"}', "value": 1},
                ],
            }],
        }
        self.check_rules(rules, case)

    def check_rules(self, rules, case):
        (self.work / "rules.yaml").write_text(yaml.safe_dump(rules))
        (self.work / "test.yaml").write_text(yaml.safe_dump({"rule_files": ["rules.yaml"], "tests": [case]}))
        subprocess.run(["promtool", "test", "rules", self.work / "test.yaml"], check=True)


unittest.main()
