"""A stand-in for the kubelet and the container engine.

A pod is a process with its own network, mounts and root, and with the command, environment, user, volumes and probes of its
specification. The machine's /usr replaces the base image. Resource limits and seccomp are not applied. A server that exits
or fails its liveness probe is not restarted: it fails the test.
"""

import base64
import json
import os
import re
import shlex
import ssl
import subprocess
import threading
import time
from contextlib import closing, suppress
from http.client import HTTPConnection, HTTPException, HTTPSConnection
from pathlib import Path
from typing import Any

from control_plane import CHECKOUT, ControlPlane, background, run
from network import Network, resolver_config

NODES = 4
VOLUMES = 50
INSTRUCTIONS = re.findall(r"^([A-Z]+) (.*)", (CHECKOUT / "docker/Dockerfile").read_text().rpartition("\nFROM ")[2], re.MULTILINE)
# The instructions of the final stage. Only ENV occurs twice.
DOCKERFILE = dict(INSTRUCTIONS) | {"ENV": " ".join(text for kind, text in INSTRUCTIONS if kind == "ENV")}
# Six servers share the machine, and none runs long enough for C2.
JAVA_OPTIONS = "-XX:TieredStopAtLevel=1"
# As the kubelet, the probes verify no certificate.
PROBE_TLS = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
PROBE_TLS.check_hostname = False
PROBE_TLS.verify_mode = ssl.CERT_NONE


def read_secret(api: ControlPlane, namespace: str, name: str) -> dict[str, str]:
    data = api.call("GET", f"namespaces/{namespace}/secrets/{name}")["data"]
    return {key: base64.b64decode(value).decode() for key, value in data.items()}


def expand(text: str, environment: dict[str, str]) -> str:
    return re.sub(r"\$\$|\$\((\w+)\)", lambda found: environment.get(found[1], found[0]) if found[1] else "$", text)


class Pod:
    """Confined to its thread, except for the event deleted."""

    def __init__(self, api: ControlPlane, network: Network, pod: Any) -> None:
        self.deleted = threading.Event()
        self._api, self._metadata, self._spec = api, pod["metadata"], pod["spec"]
        [self._container] = self._spec["containers"]
        self._name, self._namespace = self._metadata["name"], self._metadata["namespace"]
        self._path = f"namespaces/{self._namespace}/pods/{self._name}"
        self._netns, self._address = network.attach()
        self._folder = api.folder / self._namespace / f"{self._name}.{self._netns}"
        self._folder.mkdir()

    def run(self, images: dict[str, Path]) -> None:
        environment = self._environment()
        command = self._container.get("command", json.loads(DOCKERFILE["ENTRYPOINT"])) + self._container.get("args", [])
        script = self._entry_script(images[self._container["image"]])
        with open(f"{self._folder}.log", "w") as log:
            process = subprocess.Popen(
                ["ip", "netns", "exec", self._netns, "unshare", "--uts", "sh", "-ec", script, "sh"]
                + [expand(each, environment) for each in command],
                env=environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self._report("Running", is_ready=False)
        if self._spec["restartPolicy"] == "Never":
            self._report("Failed" if process.wait() else "Succeeded", is_ready=False)
        else:
            self._probe_until_deleted(process)
            process.terminate()
            process.wait(self._spec["terminationGracePeriodSeconds"])
        run("ip", "link", "delete", self._netns)
        self.deleted.wait()
        # The API server removes a finished pod by itself.
        with suppress(FileNotFoundError):
            self._api.call("DELETE", self._path, {"gracePeriodSeconds": 0})

    def _environment(self) -> dict[str, str]:
        fields = {"metadata.name": self._name, "metadata.namespace": self._namespace, "status.podIP": self._address}
        fields |= {f"metadata.labels['{key}']": value for key, value in self._metadata["labels"].items()}
        environment = {"PATH": "/opt/synap/bin:/usr/sbin:/usr/bin", "HOME": "/", "SYNAP_JAVA_OPTS": JAVA_OPTIONS}
        environment |= dict(each.split("=") for each in DOCKERFILE["ENV"].split())
        for each in self._container.get("envFrom", []):
            environment |= read_secret(self._api, self._namespace, each["secretRef"]["name"])
        for each in self._container.get("env", []):
            if "value" in each:
                value = expand(each["value"], environment)
            elif secret := each["valueFrom"].get("secretKeyRef"):
                value = read_secret(self._api, self._namespace, secret["name"])[secret["key"]]
            else:
                value = fields[each["valueFrom"]["fieldRef"]["fieldPath"]]
            environment[each["name"]] = value
        return environment

    def _entry_script(self, image: Path) -> str:
        """Makes the root, and returns a script that enters it and runs its arguments."""
        root = self._folder / "rootfs"
        for each in ("etc", "tmp", DOCKERFILE["WORKDIR"][1:]):
            (root / each).mkdir(parents=True)
        (root / "tmp").chmod(0o1777)
        for each in ("bin", "lib", "lib64"):
            (root / each).symlink_to(f"usr/{each}")
        domain = f"{self._name}.{self._spec['subdomain']}.{self._namespace}.svc.cluster.local" if "subdomain" in self._spec else ""
        (root / "etc/hosts").write_text(f"127.0.0.1 localhost\n{self._address} {domain} {self._name}\n")
        (root / "etc/resolv.conf").write_text(resolver_config(self._namespace))

        volumes = {each["name"]: self._volume(each) for each in self._spec["volumes"]}
        mounts = [(root, "/", self._container["securityContext"].get("readOnlyRootFilesystem")), (image, "/opt/synap", True)]
        mounts += [(Path(each), each, True) for each in ("/usr", "/dev", "/proc", "/sys")]
        for each in self._container["volumeMounts"]:
            folder = volumes[each["name"]] / each.get("subPath", "")
            if not folder.exists():
                # The kubelet creates a missing subPath with the mode of its volume.
                folder.mkdir(exist_ok=True)
                folder.chmod(volumes[each["name"]].stat().st_mode)
            mounts.append((folder, each["mountPath"], each.get("readOnly")))
        lines = [f"hostname {self._name}"]
        for source, target, is_read_only in mounts:
            Path(f"{root}{target}").mkdir(parents=True, exist_ok=True)
            lines.append(shlex.join(["mount", "-o", "bind,ro" if is_read_only else "bind", str(source), f"{root}{target}"]))
        user = self._spec["securityContext"]
        lines.append(
            f"exec unshare --root={shlex.quote(str(root))} --wd={DOCKERFILE['WORKDIR']} setpriv --reuid={user['runAsUser']}"
            f' --regid={user["runAsGroup"]} --groups={user["fsGroup"]} --no-new-privs --bounding-set=-all "$@"')
        return "\n".join(lines)

    def _volume(self, volume: Any) -> Path:
        folder: Path = self._folder / volume["name"]
        files: dict[str, str] = {}
        mode = 0o640
        if claim := volume.get("persistentVolumeClaim"):
            folder = self._folder.with_name(claim["claimName"])
            # As on a freshly formatted disk.
            (folder / "lost+found").mkdir(0o700, parents=True, exist_ok=True)
        elif secret := volume.get("secret"):
            files, mode = read_secret(self._api, self._namespace, secret["secretName"]), secret["defaultMode"]
            files = {each["path"]: files[each["key"]] for each in secret.get("items", [])} or files
        elif "projected" in volume:
            prefix = f"namespaces/{self._namespace}"
            token = self._api.call("POST", f"{prefix}/serviceaccounts/{self._spec['serviceAccountName']}/token", {"spec": {}})
            files = self._api.call("GET", f"{prefix}/configmaps/kube-root-ca.crt")["data"]
            files |= {"token": token["status"]["token"], "namespace": self._namespace}
        else:
            assert "emptyDir" in volume, volume
        folder.mkdir(exist_ok=True)
        os.chown(folder, 0, self._spec["securityContext"]["fsGroup"])
        folder.chmod(0o2775)
        for name, text in files.items():
            (folder / name).touch(mode)
            (folder / name).write_text(text)
        return folder

    def _probe_until_deleted(self, process: subprocess.Popen[bytes]) -> None:
        due = {"startupProbe": 0.0}
        failed: dict[str, int] = {}
        is_ready = False
        while not self.deleted.wait(0.5):
            assert process.poll() is None, f"{self._folder} has exited with {process.returncode}"
            for kind in [kind for kind, at in due.items() if at <= time.monotonic()]:
                probe = self._container[kind]
                due[kind] = time.monotonic() + probe["periodSeconds"]
                failed[kind] = 0 if self._passes(probe) else failed.get(kind, 0) + 1
                is_failing = failed[kind] >= probe["failureThreshold"]
                assert kind == "readinessProbe" or not is_failing, f"{self._folder} fails its {kind}"
                if kind == "startupProbe" and not failed[kind]:
                    due = {"livenessProbe": 0.0, "readinessProbe": 0.0}
                elif kind == "readinessProbe" and (is_failing if is_ready else not failed[kind]):
                    is_ready = not is_ready
                    self._report("Running", is_ready)

    def _passes(self, probe: Any) -> bool:
        request, timeout = probe["httpGet"], probe["timeoutSeconds"]
        [port] = [each["containerPort"] for each in self._container["ports"] if each["name"] == request["port"]]
        connection = HTTPConnection(self._address, port, timeout)
        if request["scheme"] == "HTTPS":
            connection = HTTPSConnection(self._address, port, timeout=timeout, context=PROBE_TLS)
        try:
            with closing(connection):
                connection.request("GET", request["path"])
                return connection.getresponse().status < 400
        except (OSError, HTTPException):
            return False

    def _report(self, phase: str, is_ready: bool) -> None:
        ready = {"type": "Ready", "status": str(is_ready), "lastTransitionTime": time.strftime("%FT%TZ", time.gmtime())}
        status = {"phase": phase, "podIP": self._address, "podIPs": [{"ip": self._address}], "conditions": [ready]}
        self._api.call("PATCH", f"{self._path}/status", {"status": status})


def serve(api: ControlPlane, network: Network, images: dict[str, Path]) -> None:
    """Registers nodes and volumes, and then runs the pods that the scheduler assigns."""
    for number in range(NODES):
        metadata = {"name": f"node{number}", "labels": {"kubernetes.io/hostname": f"node{number}"}}
        api.call("POST", "nodes", {"metadata": metadata, "status": {"capacity": {"cpu": "2", "memory": "8Gi", "pods": "20"}}})
    for number in range(VOLUMES):
        volume = {"capacity": {"storage": "20Gi"}, "accessModes": ["ReadWriteOnce"], "csi": {"driver": "test", "volumeHandle": str(number)}}
        api.call("POST", "persistentvolumes", {"metadata": {"name": f"volume{number}"}, "spec": volume})
    pods: dict[str, Pod] = {}
    while True:
        for pod in api.items("pods?fieldSelector=spec.nodeName!="):
            uid = pod["metadata"]["uid"]
            if uid not in pods:
                pods[uid] = Pod(api, network, pod)
                background(pods[uid].run, images)
            if "deletionTimestamp" in pod["metadata"]:
                pods[uid].deleted.set()
        network.update(api.items("services"), api.items("/apis/discovery.k8s.io/v1/endpointslices"))
        time.sleep(1)
