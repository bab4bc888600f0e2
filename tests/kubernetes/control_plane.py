"""The real control plane of Kubernetes on loopback: etcd, the API server, the controllers and the scheduler."""

import json
import os
import secrets
import ssl
import subprocess
import threading
import time
from collections.abc import Callable
from http.client import HTTPSConnection
from pathlib import Path
from typing import Any, TypeVar

CHECKOUT = Path(__file__).resolve().parents[2]
API_PORT = 16443
# These addresses exist only in the test's network namespaces.
GATEWAY = "198.18.0.1"
SERVICE_RANGE = "198.19.0.0/24"
WAIT_SECONDS_MAX = 300
CONTROLLERS = "statefulset,disruption,job,endpointslice,serviceaccount,root-ca-cert-publisher,persistentvolume-binder,garbagecollector"

T = TypeVar("T")
# The failures of background threads. They end the next wait.
failures: list[str] = []


class CommandError(Exception):
    pass


def run(*command: str | Path, stdin: str = "") -> str:
    result = subprocess.run(command, input=stdin, capture_output=True, text=True, timeout=WAIT_SECONDS_MAX, check=False)
    if result.returncode:
        raise CommandError(f"{result.stdout}{result.stderr}")
    return result.stdout


def background(task: Callable[..., object], *arguments: object) -> None:
    threading.Thread(target=task, args=arguments, daemon=True).start()


def until(what: str, attempt: Callable[[], T | None]) -> T:
    """Repeats the attempt until it returns a true value instead of a false one or an OSError."""
    began = time.monotonic()
    error = None
    while time.monotonic() - began < WAIT_SECONDS_MAX:
        assert not failures, failures
        try:
            if result := attempt():
                print(f"  {what} ({time.monotonic() - began:.0f} s)", flush=True)
                return result
        except OSError as e:
            error = e
        time.sleep(1)
    raise TimeoutError(f"expected: {what}") from error


class ControlPlane:
    """Thread-safe. Its processes end with the test's PID namespace."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.kubeconfig = folder / "kubeconfig"
        self._token = secrets.token_hex(16)
        self._lock = threading.Lock()
        pki = folder / "pki"
        run(CHECKOUT / "docker/certificate", pki, "127.0.0.1", "kubernetes.default.svc")
        (pki / "tokens").write_text(f"{self._token},admin,admin,system:masters\n")
        server = {"server": f"https://127.0.0.1:{API_PORT}", "certificate-authority": f"{pki}/ca.crt"}
        self.kubeconfig.touch(0o600)
        self.kubeconfig.write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test", "cluster": server}],
            "users": [{"name": "test", "user": {"token": self._token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
        }))
        os.environ["KUBECONFIG"] = str(self.kubeconfig)
        tls = ssl.create_default_context(cafile=pki / "ca.crt")
        self._connection = HTTPSConnection("127.0.0.1", API_PORT, timeout=60, context=tls)

        background(self._serve, "etcd", f"--data-dir={folder}/etcd", "--unsafe-no-fsync")
        background(
            self._serve, "kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--bind-address=127.0.0.1",
            f"--secure-port={API_PORT}", f"--advertise-address={GATEWAY}", f"--service-cluster-ip-range={SERVICE_RANGE}",
            f"--tls-cert-file={pki}/tls.crt", f"--tls-private-key-file={pki}/tls.key", f"--token-auth-file={pki}/tokens",
            f"--service-account-key-file={pki}/tls.crt", f"--service-account-signing-key-file={pki}/tls.key",
            "--service-account-issuer=https://kubernetes.default.svc", "--authorization-mode=RBAC",
            "--disable-admission-plugins=TaintNodesByCondition")
        until("the API server is ready", lambda: self.call("GET", "/readyz"))
        client = (f"--kubeconfig={self.kubeconfig}", "--leader-elect=false", "--secure-port=0")
        background(
            self._serve, "kube-controller-manager", *client, f"--controllers={CONTROLLERS}", f"--root-ca-file={pki}/ca.crt",
            f"--flex-volume-plugin-dir={folder}/plugins", "--use-service-account-credentials")
        background(self._serve, "kube-scheduler", *client)

    def _serve(self, *command: str) -> None:
        with (self.folder / f"{command[0]}.log").open("w") as log:
            failures.append(f"{command[0]} has exited with {subprocess.call(command, stdout=log, stderr=log)}")

    def call(self, method: str, path: str, body: object = None) -> Any:
        """A relative path is in the core API. Raises an OSError unless the request succeeds."""
        media_type = "application/strategic-merge-patch+json" if method == "PATCH" else "application/json"
        headers = {"Authorization": f"Bearer {self._token}", "Content-Type": media_type}
        with self._lock:
            try:
                self._connection.request(method, os.path.join("/api/v1", path), json.dumps(body) if body else None, headers)
                response = self._connection.getresponse()
                text = response.read().decode()
            except OSError:
                self._connection.close()
                raise
        if response.status >= 300:
            raise (FileNotFoundError if response.status == 404 else OSError)(f"{method} {path}: {text}")
        return json.loads(text) if text.startswith("{") else text

    def items(self, path: str) -> list[Any]:
        return list(self.call("GET", path)["items"])
