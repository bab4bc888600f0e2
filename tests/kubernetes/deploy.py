#!/usr/bin/env python3
"""Installs the Helm chart and the plain manifests on a private control plane, and runs their pods as processes.

It needs Linux and root. Everything runs in namespaces that have no route to another machine, and that end with the test.
The test is a client in another Kubernetes namespace. A failed run keeps its folder, with the logs of all pods.
"""

import argparse
import json
import os
import re
import secrets
import shlex
import shutil
import socket
import ssl
import sys
import tempfile
import threading
import traceback
from contextlib import closing
from http.client import HTTPConnection
from pathlib import Path
from typing import Any

import kubelet
from control_plane import (
    CHECKOUT,
    CommandError,
    ControlPlane,
    background,
    failures,
    run,
    until,
)
from network import Network, resolver_config

UNSHARE = ["unshare", "--mount", "--net", "--pid", "--mount-proc", "--kill-child"]
CHART = CHECKOUT / "docker/helm"
ROLLOUT_POLICY = CHECKOUT / "docker/kubernetes/rollout-policy.yaml"
POLICY_BINDINGS = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings"
LAST_RELEASE = "47417f3"
ADMIN_KEY = secrets.token_hex(16)
ENV_FILE = f"SYNAP_AUTH_ADMIN_KEY={ADMIN_KEY}\nSYNAP_REPLICATION_SECRET={secrets.token_hex(16)}\n"
METRICS_KEY = {"name": "prometheus", "permissions": [{"resource": "admin", "action": "read"}]}
KEYS = [f"key{number}" for number in range(20)]
KIND = (f"--values={CHART}/values-kind.yaml", r"--set=nodeSelector.kubernetes\.io/hostname=node0")
FEATURES = ("--set=tls.clients=true,backup.claim=backups,backup.keep=1,prometheus.serviceMonitor=true",
            f"--set-file=prometheus.rules={CHECKOUT}/grafana/prometheus/rules/synap.yml")
REFUSED_VALUES = {
    "cluster.members=2": "members",
    "cluster.groups={main}": "groups",
    "cluster.groups={g2,g2}": "groups",
    f"cluster.groups={{{'g' * 47}}}": "52 characters",
    "cluster.enabled=false,cluster.groups={g2}": "needs cluster.enabled",
    "cluster.enabled=false": "cannot change cluster.enabled",
    "image.tag=other": "omits g2",
    "backup.keep=0": "keep",
    "backup.claim=backups,backup.interval=daily": "interval",
    "backup.interval=24h": "needs backup.claim",
    "tls.client=true": "client",
    "settings.memory.max=1gb": "no full path",
    r"settings.http\.port=80": "the chart determines",
    r"tls.clients=true,settings.tls\.client_certificates=required": "probes",
    r"settings.cluster\.keep_data=true,cluster.members=5": "one group of three",
    "restore=synap/monday,backup.claim=backups": "before the release is installed",
}


class Namespace:
    """A Kubernetes namespace with the Pod Security level restricted. Confined to the main thread."""

    def __init__(self, api: ControlPlane, name: str) -> None:
        self.api, self.name, self.folder = api, name, api.folder / name
        self.folder.mkdir()
        api.call("POST", "namespaces", {"metadata": {"name": name, "labels": {"pod-security.kubernetes.io/enforce": "restricted"}}})
        self.create("persistentvolumeclaims", "backups", spec={"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}})

    def kubectl(self, *arguments: str | Path, stdin: str = "") -> str:
        return run("kubectl", f"--kubeconfig={self.api.kubeconfig}", f"--namespace={self.name}", *arguments, stdin=stdin)

    def helm(self, *arguments: str | Path) -> str:
        return run("helm", f"--kubeconfig={self.api.kubeconfig}", f"--namespace={self.name}", *arguments)

    def create(self, kind: str, name: str, **fields: object) -> None:
        self.api.call("POST", f"namespaces/{self.name}/{kind}", {"metadata": {"name": name}, **fields})

    def get(self, path: str, group: str = "") -> Any:
        return self.api.call("GET", f"{f'/apis/{group}' if group else '/api'}/v1/namespaces/{self.name}/{path}")

    def await_rollout(self) -> None:
        def is_complete(each: Any) -> bool:
            status = each["status"]
            return bool(status.get("observedGeneration") == each["metadata"]["generation"]
                        and status.get("updatedReplicas") == status.get("availableReplicas") == each["spec"]["replicas"])

        until("all pods are up to date and available", lambda: all(map(is_complete, self.get("statefulsets", "apps")["items"])))

    def await_job(self, name: str) -> None:
        outcome = until(f"the Job {name} has ended", lambda: self.get(f"jobs/{name}", "batch")["status"].keys() & {"succeeded", "failed"})
        assert outcome == {"succeeded"}, f"the Job {name} has failed"

    def stop_servers(self) -> None:
        self.api.call("DELETE", f"/apis/apps/v1/namespaces/{self.name}/statefulsets")
        until("the servers have stopped", lambda: not self.get("pods?labelSelector=group")["items"])

    def apply_manifests(self, commit: str = "", with_g2: bool = False) -> None:
        """Applies the plain manifests of a commit or of the checkout, always with the same Secrets."""
        folder = self.folder / "manifests"
        if not folder.exists():
            run(CHECKOUT / "docker/certificate", folder / "tls", "*.synap-members", "*.synap-groups")
            (folder / ".env").write_text(ENV_FILE)
        if commit:
            archive = self.folder / "manifests.tar"
            run("git", "-c", f"safe.directory={CHECKOUT}", "-C", CHECKOUT, "archive", "-o", archive, f"{commit}:docker/kubernetes")
            run("tar", "-xf", archive, "-C", folder)
        else:
            shutil.copytree(CHECKOUT / "docker/kubernetes", folder, dirs_exist_ok=True, ignore=shutil.ignore_patterns("tls", ".env"))
        text = (folder / "kustomization.yaml").read_text().replace("latest", "earlier" if commit else "latest")
        (folder / "kustomization.yaml").write_text(text.replace("# - g2", "- g2") if with_g2 else text)
        self.kubectl("apply", "--kustomize", folder)


class Release:
    """An installation, as its operator and its clients use it. Confined to the main thread."""

    def __init__(self, namespace: Namespace, name: str, *options: str) -> None:
        self.namespace, self.name, self.options = namespace, name, options
        self.host = f"{name}.{namespace.name}.svc"
        self.tls: ssl.SSLContext | None = None

    def install(self) -> None:
        """Creates the Secrets that the chart's notes ask for, and installs the chart."""
        notes = self.namespace.helm("install", self.name, CHART, *self.options, "--dry-run=client").partition("NOTES:")[2]
        self.namespace.create("secrets", self.name, stringData=dict(line.split("=") for line in ENV_FILE.split()))
        if names := re.search("certificate for: (.*)", notes):
            folder = self.namespace.folder / f"{self.name}-tls"
            run(CHECKOUT / "docker/certificate", folder, *shlex.split(names[1]))
            files = {each: (folder / each).read_text() for each in ("ca.crt", "tls.crt", "tls.key")}
            self.namespace.create("secrets", folder.name, stringData=files)
            self.tls = ssl.create_default_context(cadata=files["ca.crt"]) if "https://" in notes else None
        self.upgrade("--install")

    def upgrade(self, *options: str) -> None:
        self.namespace.helm("upgrade", self.name, CHART, *self.options, *options)
        self.namespace.await_rollout()

    def check_refused(self, values: str, reason: str) -> None:
        try:
            self.namespace.helm("upgrade", self.name, CHART, *self.options, f"--set={values}")
        except CommandError as error:
            assert reason in str(error), values
        else:
            raise AssertionError(f"the chart accepts {values}")

    def connect(self, host: str, port: int, server_name: str = "") -> socket.socket:
        connection = socket.create_connection((host, port), timeout=30)
        return self.tls.wrap_socket(connection, server_hostname=server_name or host) if self.tls else connection

    def http(self, request: str, body: str | None = None, host: str = "", key: str = ADMIN_KEY) -> str:
        method, path = request.split()
        with closing(HTTPConnection(host or self.host, 15500)) as connection:
            connection.sock = self.connect(connection.host, connection.port, self.host)
            connection.request(method, path, body, {"Authorization": f"Bearer {key}"})
            response = connection.getresponse()
            text = response.read().decode()
        if response.status >= 300:
            raise OSError(f"{request}: {response.status} {text}")
        return text

    def redis(self, command: str, host: str = "", port: int = 6380) -> str:
        """Sends an inline command, and returns the first line of the reply."""
        with self.connect(host or self.host, port) as connection, connection.makefile() as replies:
            connection.sendall(f"AUTH {ADMIN_KEY}\r\n{command}\r\n".encode())
            assert replies.readline() == "+OK\n"
            return replies.readline().strip()

    def write(self) -> None:
        until("the keys are written", lambda: [self.http(f"PUT /api/v1/kv/{key}", f"value of {key}") for key in KEYS])

    def check_data(self, host: str = "") -> None:
        until("all keys are there", lambda: all(f"value of {key}" in self.http(f"GET /api/v1/kv/{key}", host=host) for key in KEYS))

    def check_metrics(self, pods: int) -> None:
        """Scrapes the targets that the ServiceMonitor selects, with the narrowest key."""
        monitor = self.namespace.get(f"servicemonitors/{self.name}", "monitoring.coreos.com")["spec"]
        [endpoint] = monitor["endpoints"]
        assert (endpoint["scheme"], endpoint["tlsConfig"]["serverName"]) == ("https", self.host)
        selector = ",".join(map("=".join, monitor["selector"]["matchLabels"].items()))
        slices = self.namespace.get(f"endpointslices?labelSelector={selector}", "discovery.k8s.io")["items"]
        targets = [target["addresses"][0] for each in slices for target in each["endpoints"] or []]
        assert len(targets) == len(set(targets)) == pods, targets
        key = json.loads(self.http("POST /api/v1/auth/keys", json.dumps(METRICS_KEY)))["key"]["key"]
        until("each pod is scraped once",
              lambda: all("synap_build_info" in self.http(f"GET {endpoint['path']}", host=each, key=key) for each in targets))

    def back_up(self, job: str) -> str:
        """Runs the CronJob, which must keep only this backup, and returns its folder."""
        self.namespace.kubectl("create", "job", job, f"--from=cronjob/{self.name}-backup")
        self.namespace.await_job(job)
        [backup] = (self.namespace.folder / "backups" / self.name).glob("[!.]*")
        return f"{self.name}/{backup.name}"

    def restore(self, backup: str) -> None:
        objects = self.namespace.helm(
            "template", self.name, CHART, *self.options, f"--set=backup.claim=backups,restore={backup}", "--show-only=templates/restore.yaml")
        self.namespace.kubectl("create", "--filename=-", stdin=objects)
        self.namespace.await_job(f"{self.name}-restore")
        self.install()
        self.check_data()


class ScriptedGroup:
    """A StatefulSet whose pods fit no node, so that the test decides when they are ready. Confined to the main thread."""

    def __init__(self, namespace: Namespace, name: str) -> None:
        self.namespace, self.name = namespace, name
        self.uids = self.await_pods(3)
        self.set_ready(True, 0, 1, 2)
        self.await_healthy(3)

    def pods(self) -> dict[int, str]:
        found = [each["metadata"] for each in self.namespace.get("pods")["items"]]
        return {int(each["name"][-1]): each["uid"] for each in found if each["generateName"] == f"{self.name}-"}

    def await_pods(self, count: int) -> dict[int, str]:
        until(f"{self.name} has {count} pods", lambda: len(self.pods()) == count)
        return self.pods()

    def patch(self, ordinal: int, subresource: str, **fields: object) -> None:
        self.namespace.api.call("PATCH", f"namespaces/{self.namespace.name}/pods/{self.name}-{ordinal}{subresource}", fields)

    def set_ready(self, is_ready: bool, *ordinals: int) -> None:
        # The time is in the past, so that minReadySeconds has elapsed.
        ready = {"type": "Ready", "status": str(is_ready), "lastTransitionTime": "2020-01-01T00:00:00Z"}
        for ordinal in ordinals:
            self.patch(ordinal, "/status", status={"phase": "Running", "conditions": [ready]})

    def await_healthy(self, count: int) -> None:
        until(f"the budget of {self.name} counts {count} healthy pods",
              lambda: self.namespace.get(f"poddisruptionbudgets/{self.name}", "policy")["status"]["currentHealthy"] == count)

    def change_template(self) -> None:
        template = {"metadata": {"annotations": {"revision": secrets.token_hex(4)}}}
        self.namespace.kubectl("patch", "statefulset", self.name, f"--patch={json.dumps({'spec': {'template': template}})}")

    def scale_to_zero(self) -> None:
        def is_observed() -> bool:
            found = self.namespace.get(f"statefulsets/{self.name}", "apps")
            return bool(found["status"]["observedGeneration"] == found["metadata"]["generation"])

        self.namespace.kubectl("scale", "statefulset", self.name, "--replicas=0")
        until(f"the controllers know that {self.name} is scaled to zero", is_observed)

    def await_refusal(self, ordinal: int) -> None:
        """The controller tries to delete this pod, which stays."""
        def is_refused() -> bool:
            assert self.pods().get(ordinal) == self.uids[ordinal], f"the rollout has deleted {self.name}-{ordinal}"
            events = self.namespace.get("events?fieldSelector=reason=FailedDelete")["items"]
            return any(f"Pod {self.name}-{ordinal} " in each["message"] and "the rollout waits" in each["message"] for each in events)

        until(f"the rollout waits at {self.name}-{ordinal}", is_refused)

    def await_replacement(self, ordinal: int) -> None:
        until(f"{self.name}-{ordinal} is replaced", lambda: self.pods().get(ordinal) not in (None, self.uids[ordinal]))
        self.uids[ordinal] = self.pods()[ordinal]


def rollout(namespace: Namespace) -> None:
    """A rollout stops no ready member while another one of its group is unavailable. No pod runs."""
    release = Release(namespace, "synap", "--set=nodeSelector.absent=label,cluster.groups={g2,g3}")
    namespace.helm("install", "synap", CHART, *release.options)
    first, second, third = (ScriptedGroup(namespace, name) for name in ("synap", "synap-g2", "synap-g3"))

    # A member with a lower ordinal is down before the rollout begins.
    first.set_ready(False, 0)
    first.await_healthy(2)
    first.change_template()
    first.await_refusal(2)
    # A member that is not ready can still vote, so it stays while the other groups are tested.
    first.set_ready(False, 2)
    first.await_healthy(1)

    # Another group proceeds, and a corrected template replaces the pod that has not become ready.
    for _ in range(2):
        second.change_template()
        second.await_replacement(2)
    # The template changes again while the second member restarts. Deleting that pod by hand lets the rollout continue.
    second.set_ready(True, 2)
    second.await_replacement(1)
    second.await_healthy(2)
    second.change_template()
    second.await_refusal(2)
    namespace.kubectl("delete", "pod", "synap-g2-1", "--wait=false")
    second.await_replacement(1)
    second.set_ready(True, 1)
    second.await_replacement(2)

    # A terminating member still reports that it is ready.
    third.patch(0, "", metadata={"finalizers": ["example.com/shutdown"]})
    namespace.kubectl("delete", "pod", "synap-g3-0", "--wait=false")
    third.await_healthy(2)
    third.change_template()
    third.await_refusal(2)
    third.patch(0, "", metadata={"finalizers": None})
    third.await_replacement(0)
    # A scale-in waits too, because the budget learns of it only when a pod changes.
    third.scale_to_zero()
    namespace.kubectl("delete", "pod", "synap-g3-0", "--wait=false", "--ignore-not-found")
    third.await_pods(0)

    assert first.pods() == first.uids
    first.set_ready(True, 0)
    for ordinal in (2, 1, 0):
        first.await_replacement(ordinal)
        first.set_ready(True, ordinal)
    first.scale_to_zero()
    first.await_pods(0)

    # A copy stays meanwhile, because the API server stops watching the budgets without a binding.
    binding = namespace.api.call("GET", f"{POLICY_BINDINGS}/synap-rollouts")
    namespace.api.call("POST", POLICY_BINDINGS, {"metadata": {"name": "copy"}, "spec": binding["spec"]})
    namespace.api.call("DELETE", f"{POLICY_BINDINGS}/synap-rollouts")
    release.check_refused("cluster.members=3", "could cost the quorum")
    namespace.helm("upgrade", "synap", CHART, *release.options, "--set=cluster.requireRolloutPolicy=false", "--dry-run=server")
    namespace.kubectl("apply", "--filename", ROLLOUT_POLICY)
    namespace.api.call("DELETE", f"{POLICY_BINDINGS}/copy")


def manifests(namespace: Namespace) -> None:
    """The plain manifests are generated, those of the last release can be upgraded, and Helm can adopt them. No pod runs."""
    copy = shutil.copytree(CHECKOUT / "docker", namespace.folder / "docker", ignore=shutil.ignore_patterns("tls", ".env"))
    run(copy / "kubernetes/generate")
    run("diff", "--recursive", "--unified", "--exclude=tls", "--exclude=.env", CHECKOUT / "docker", copy)
    namespace.helm("lint", "--strict", CHART, *KIND, *FEATURES)

    def specifications() -> list[Any]:
        found = [each["spec"] for each in namespace.get("statefulsets", "apps")["items"]]
        for each in found:
            [container] = each["template"]["spec"]["containers"]
            # The order of the variables matters only for their references. The API server derives the pull policy once.
            environment: dict[str, str] = {}
            for variable in container["env"]:
                environment[variable["name"]] = kubelet.expand(str(variable), environment)
            container.update(env=environment, imagePullPolicy=None)
        return found

    quota = {"hard": {"pods": "0"}}
    namespace.create("resourcequotas", "no-pods", spec=quota)
    namespace.api.call("PATCH", f"namespaces/{namespace.name}/resourcequotas/no-pods/status", {"status": quota})
    namespace.apply_manifests(with_g2=True)
    expected = specifications()
    namespace.kubectl("delete", "--kustomize", namespace.folder / "manifests")
    namespace.apply_manifests(LAST_RELEASE, with_g2=True)
    namespace.apply_manifests(with_g2=True)
    assert specifications() == expected

    secret, tls = sorted((each["metadata"]["name"] for each in namespace.get("secrets")["items"]), key=len)
    values = f"--set=secret={secret},tls.secret={tls},image.tag=latest,cluster.groups={{g2}}"
    namespace.helm("install", "synap", CHART, values, "--take-ownership", "--server-side=false")
    assert specifications() == expected
    namespace.helm("upgrade", "synap", CHART, values, *FEATURES, f"--values={CHECKOUT}/tests/kubernetes/values.yaml")
    arguments = specifications()[0]["template"]["spec"]["containers"][0]["args"]
    assert arguments[1:] == ["--set=memory.max=1gb", '--set=metrics.labels={"region":"eu"}', "--set=resp.connections_max=1000000"], arguments
    for refused, reason in REFUSED_VALUES.items():
        Release(namespace, "synap").check_refused(refused, reason)


def standalone(namespace: Namespace) -> None:
    """One server with TLS is scraped, is backed up by the CronJob and by itself, and is restored as a cluster on one machine."""
    release = Release(namespace, "synap", *FEATURES, "--set=cluster.enabled=false")
    release.install()
    # Lua is a native library, which is unpacked although the root is read-only.
    assert release.redis('EVAL "return 7" 0') == ":7"
    release.check_metrics(pods=1)
    release.back_up("empty")
    release.write()
    of_job = release.back_up("filled")
    release.upgrade("--set=backup.interval=24h")
    assert not namespace.get("cronjobs", "batch")["items"]
    [scheduled] = until("the server has taken a backup", lambda: list((namespace.folder / "backups/synap").glob("2*Z-*-1")))
    assert (namespace.folder / "backups" / of_job).is_dir()
    namespace.stop_servers()
    Release(namespace, "synap-copy", *KIND, r"--set=settings.cluster\.keep_data=true").restore(f"synap/{scheduled.name}")


def groups(namespace: Namespace) -> None:
    """A cluster with TLS grows by a shard group, redirects Redis clients to it, and is restored as one server."""
    release = Release(namespace, "shop-synap", *KIND, *FEATURES)
    release.install()
    release.write()
    release.upgrade("--set=cluster.groups={g2}")
    until("the rebalance is done", lambda: json.loads(release.http("GET /api/v1/cluster/rebalance"))["state"] == "done")
    release.check_data()
    redirects = []
    for key in KEYS:
        reply = release.redis(f"EXISTS {key}")
        if moved := re.fullmatch(r"-MOVED \d+ (.*):(\d+)", reply):
            redirects.append(moved[1])
            reply = release.redis(f"EXISTS {key}", moved[1], int(moved[2]))
        assert reply == ":1", reply
    assert any(each.startswith("shop-synap-g2-") for each in redirects), redirects
    release.check_metrics(pods=6)
    backup = release.back_up("both-groups")
    namespace.stop_servers()
    Release(namespace, "synap-copy", "--set=cluster.enabled=false").restore(backup)


def upgrade(namespace: Namespace) -> None:
    """A cluster from the last release's manifests keeps its data and certificate through a rollout, and gets a fourth pod."""
    release = Release(namespace, "synap")
    namespace.apply_manifests(LAST_RELEASE)
    namespace.await_rollout()
    release.write()
    namespace.apply_manifests()
    namespace.await_rollout()
    release.check_data()
    namespace.kubectl("scale", "statefulset/synap", "--replicas=4")
    namespace.await_rollout()
    release.check_data(f"synap-3.synap-members.{namespace.name}.svc.cluster.local")


SCENARIOS = {each.__name__: each for each in (manifests, rollout, standalone, groups, upgrade)}


def start_kubernetes(folder: Path, images: dict[str, Path]) -> ControlPlane:
    # No variable or file of the user may point helm or kubectl to another cluster.
    path = os.environ["PATH"]
    os.environ.clear()
    os.environ.update(PATH=path, HOME=str(folder))
    os.umask(0o022)
    threading.excepthook = lambda failure: failures.append("".join(traceback.format_exception(failure.exc_value)))
    # ip keeps its namespaces in /run, and /etc/resolv.conf may be a link to a file there.
    resolver = Path("/etc/resolv.conf").resolve()
    run("mount", "-t", "tmpfs", "tmpfs", "/run")
    if resolver.is_relative_to("/run"):
        run("install", "-D", "/dev/null", resolver)
    (folder / "resolv.conf").write_text(resolver_config("clients"))
    run("mount", "--bind", folder / "resolv.conf", resolver)
    network = Network()
    api = ControlPlane(folder)
    background(kubelet.serve, api, network, images)
    # The Prometheus Operator does not run, and these definitions accept all fields.
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    for kind in ("ServiceMonitor", "PrometheusRule"):
        api.call("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", {
            "metadata": {"name": f"{kind.lower()}s.monitoring.coreos.com"},
            "spec": {"group": "monitoring.coreos.com", "scope": "Namespaced", "names": {"kind": kind, "plural": f"{kind.lower()}s"},
                     "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}]},
        })
    run("kubectl", "apply", "--filename", ROLLOUT_POLICY)
    until("the controllers run", lambda: api.call("GET", "namespaces/default/serviceaccounts/default"))
    return api


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("tree", type=Path, help="the image's content, from ./synap package --tree")
    parser.add_argument("--earlier", type=Path, help="the tree that the last release's manifests run; by default the same")
    parser.add_argument("--only", nargs="+", choices=SCENARIOS, default=SCENARIOS)
    parser.add_argument("--unshared", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if not options.unshared:
        os.execvp("unshare", [*UNSHARE, sys.executable, "-B", *sys.argv, "--unshared"])

    [version] = re.findall("appVersion: (.*)", (CHART / "Chart.yaml").read_text())
    trees = {version: options.tree, "latest": options.tree, "earlier": options.earlier or options.tree}
    folder = Path(tempfile.mkdtemp(prefix="synap-kubernetes-"))
    print(f"the logs are in {folder}", flush=True)
    api = start_kubernetes(folder, {f"synap:{tag}": tree.resolve() for tag, tree in trees.items()})
    failed = 0
    for name in options.only:
        print(name, flush=True)
        namespace = Namespace(api, name)
        try:
            SCENARIOS[name](namespace)
        except (AssertionError, CommandError, OSError):
            traceback.print_exc()
            print(namespace.kubectl("events", "--types=Warning"), flush=True)
            failed += 1
        namespace.stop_servers()
    print(f"{len(options.only) - failed} passed, {failed} failed")
    if failed:
        sys.exit(1)
    shutil.rmtree(folder)


if __name__ == "__main__":
    main()
