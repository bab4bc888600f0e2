"""The pod network, with stand-ins for the cluster DNS and kube-proxy. It enforces no NetworkPolicy."""

import itertools
import random
import socket
import struct
from contextlib import suppress
from typing import Any

from control_plane import API_PORT, GATEWAY, SERVICE_RANGE, background, run

Address = tuple[str, int]
DNS_HEADER_BYTES = 12


def resolver_config(namespace: str) -> str:
    return f"nameserver {GATEWAY}\nsearch {namespace}.svc.cluster.local svc.cluster.local cluster.local\noptions ndots:5\n"


def copy(source: socket.socket, target: socket.socket) -> None:
    # A reset ends the connection, as its orderly end does.
    with suppress(OSError):
        while data := source.recv(65536):
            target.sendall(data)
    with suppress(OSError):
        target.shutdown(socket.SHUT_WR)


class Network:
    """One thread calls update, which replaces the tables that the others read."""

    def __init__(self) -> None:
        self._numbers = itertools.count(2)
        self._names: dict[str, list[str]] = {}
        self._backends: dict[Address, list[Address]] = {}
        run("ip", "-batch", "-", stdin=f"""link set lo up
            link add pods address 02:00:00:00:00:01 type bridge
            address add {GATEWAY}/24 dev pods
            link set pods up
            route add local {SERVICE_RANGE} dev lo""")
        background(self._serve_dns)

    def attach(self) -> tuple[str, str]:
        """Makes the network namespace of a pod, and returns its name and its address, which is never reused."""
        number = next(self._numbers)
        name, address = f"pod{number}", f"{GATEWAY.removesuffix('.1')}.{number}"
        run("ip", "netns", "add", name)
        run("ip", "link", "add", name, "master", "pods", "up", "type", "veth", "peer", "eth0", "netns", name)
        run("ip", "-netns", name, "-batch", "-", stdin=f"""link set lo up
            address add {address}/24 dev eth0
            link set eth0 up
            route add {SERVICE_RANGE} via {GATEWAY}""")
        return name, address

    def update(self, services: list[Any], slices: list[Any]) -> None:
        names: dict[str, list[str]] = {}
        for service in services:
            name, namespace, address = service["metadata"]["name"], service["metadata"]["namespace"], service["spec"]["clusterIP"]
            domain = f"{name}.{namespace}.svc.cluster.local"
            ready = [
                endpoint for each in slices for endpoint in each["endpoints"] or []
                if (each["metadata"]["labels"]["kubernetes.io/service-name"], each["metadata"]["namespace"]) == (name, namespace)
                and endpoint["conditions"]["ready"]
            ]
            if address == "None":
                names[domain] = [each["addresses"][0] for each in ready]
                names |= {f"{each['hostname']}.{domain}": each["addresses"] for each in ready}
                continue
            names[domain] = [address]
            for port in service["spec"]["ports"]:
                frontend = (address, port["port"])
                is_listening = frontend in self._backends
                backends = [(each["addresses"][0], port["targetPort"]) for each in ready]
                self._backends[frontend] = [("127.0.0.1", API_PORT)] if name == "kubernetes" else backends
                if not is_listening:
                    background(self._accept, socket.create_server(frontend))
        self._names = names

    def _accept(self, listener: socket.socket) -> None:
        while True:
            background(self._proxy, listener.accept()[0])

    def _proxy(self, client: socket.socket) -> None:
        # Without a reachable backend, the client sees a closed connection.
        with client, suppress(OSError):
            if backends := self._backends[client.getsockname()]:
                with socket.create_connection(random.choice(backends)) as server:
                    background(copy, client, server)
                    copy(server, client)

    def _serve_dns(self) -> None:
        """Answers queries for A records (RFC 1035, section 4.1), with the TTL that kubeadm gives CoreDNS."""
        with socket.socket(type=socket.SOCK_DGRAM) as server:
            server.bind((GATEWAY, 53))
            while True:
                query, client = server.recvfrom(4096)
                labels: list[str] = []
                end = DNS_HEADER_BYTES
                while length := query[end]:
                    labels.append(query[end + 1:end + 1 + length].decode().lower())
                    end += 1 + length
                known = self._names.get(".".join(labels), [])
                answers = known if query[end + 1:end + 3] == b"\0\1" else []
                header = query[:2] + struct.pack("!5H", 0x8580 if known else 0x8583, 1, len(answers), 0, 0)
                records = (struct.pack("!3HIH", 0xC00C, 1, 1, 30, 4) + socket.inet_aton(each) for each in answers)
                server.sendto(header + query[DNS_HEADER_BYTES:end + 5] + b"".join(records), client)
