#!/usr/bin/env python3
"""Records scenarios in real time, side by side: FOLDER/NAME gets the logs and truth.json. It needs Linux and root."""

import argparse
import os
import random
import subprocess
import sys
import tempfile
import threading
import time
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import closing
from http.client import HTTPConnection, HTTPException
from pathlib import Path

from scenarios import SETS, Fault, Scenario
from stack import LOGS, PORTS, PROXY_PORT, Stack, prepare
from truth import Incident, Truth

SCENARIOS = {name: scenario for scenarios in SETS.values() for name, scenario in scenarios.items()}
UNSHARE = ["unshare", "--mount", "--net", "--ipc", "--uts", "--pid", "--mount-proc", "--kill-child"]
REQUESTS_PER_SECOND = 2
# A longer restart is an outage that the ground truth lacks.
RESTART_MS_MAX = 20_000
AGENTS = ("Mozilla/5.0 (X11; Linux x86_64; rv:128.0) Gecko/20100101 Firefox/128.0", "okhttp/4.12.0", "curl/8.5.0")


def now_ms() -> int:
    return time.time_ns() // 1_000_000


def choose_request(rng: random.Random) -> str:
    """Includes steady errors: unknown products and paths, declined cards, and a duplicate order that gets 500."""
    customer = rng.randrange(1, 2000)
    weights = {
        f"GET /products/{rng.randrange(1, 210)}": 45,
        f"GET /customers/{customer}/orders": 18,
        f"POST /orders?reference={rng.randrange(10**7, 10**8)}&customer={customer}": 22,
        f"POST /orders?reference=10000&customer={customer}": 3,
        "GET /health": 8,
        "GET /static/logo.png": 3,
        f"GET /{rng.choice(['robots.txt', 'sitemap.xml', 'favicon.ico'])}": 1,
    }
    return rng.choices(list(weights), list(weights.values()))[0]


def send(request: str, client: int) -> bool:
    """Returns whether the request was served."""
    method, path = request.split()
    with closing(HTTPConnection("127.0.0.1", PROXY_PORT, timeout=10, source_address=(f"127.0.1.{client}", 0))) as proxy:
        try:
            proxy.request(method, path, headers={"User-Agent": AGENTS[client % len(AGENTS)]})
            response = proxy.getresponse()
            response.read()
            return response.status < 500
        except (OSError, HTTPException):
            return False


def send_traffic(rng: random.Random, end_ms: int, drained: threading.Event) -> float:
    """Sends Poisson arrivals in an open loop, and returns the share that was served."""
    replies: list[Future[bool]] = []
    with ThreadPoolExecutor(32) as clients:
        while now_ms() < end_ms:
            request, client = choose_request(rng), rng.randrange(1, 60)
            if not drained.is_set():
                replies.append(clients.submit(send, request, client))
            time.sleep(rng.expovariate(REQUESTS_PER_SECOND))
    return sum(reply.result() for reply in replies) / len(replies)


def read_logs(scenario: Scenario) -> dict[str, str]:
    return {log.name: log.read_text() for log in LOGS.iterdir() if log.stem not in scenario.layout.omitted}


def count_evidence(scenario: Scenario, incident: Incident) -> int:
    """Counts the entries that name the cause. An entry includes the lines of a Java stack trace."""
    text = "".join(read_logs(scenario).values()).replace("\n\t", " ").replace("\nCaused by", " ")
    return sum(map(incident.is_named_by, text.splitlines()))


class Recorder:
    """Plays one scenario. Times are shares of its duration."""

    def __init__(self, name: str, template: Path, seed: int, seconds: int) -> None:
        self.scenario = SCENARIOS[name]
        self.seed = seed
        self.rng = random.Random(f"{seed} {name}")
        self.stack = Stack(self.scenario.layout, template, job_seconds=self.rng.choice([30, 60, 100]))
        self.start_ms = now_ms()
        self.end_ms = self.start_ms + seconds * 1000
        self.drained = threading.Event()
        self.restarts_ms: dict[str, int] = {}

    def wait_until(self, earliest: float, latest: float) -> None:
        due_ms = self.start_ms + self.rng.uniform(earliest, latest) * (self.end_ms - self.start_ms)
        time.sleep(max(0, due_ms - now_ms()) / 1000)

    def restart(self, service: str, earliest: float, latest: float) -> None:
        """Drains the traffic for a planned restart, as a load balancer would."""
        self.wait_until(earliest, latest)
        self.restarts_ms[service] = now_ms()
        if service in PORTS:
            self.drained.set()
        self.stack.restart(service)
        self.drained.clear()
        if (took_ms := now_ms() - self.restarts_ms[service]) > RESTART_MS_MAX:
            raise RuntimeError(f"the restart of {service} took {took_ms} ms: record on an idle machine")

    def inject(self, fault: Fault) -> Incident:
        self.wait_until(0.55, 0.68)
        incident = Incident(fault.service, now_ms(), fault.cause)
        before = count_evidence(self.scenario, incident)
        fault.inject(self.stack)
        self.wait_until(0.86, 0.88)
        after = count_evidence(self.scenario, incident) - before
        if fault.logged and after <= 10 * before:
            raise RuntimeError(f"{before} entries name the cause before the onset, and {after} after it")
        if fault.repair:
            fault.repair(self.stack)
        return incident

    def play(self) -> Truth:
        fault, (first, second) = self.scenario.fault, self.scenario.restarts
        with ThreadPoolExecutor(1) as background:
            traffic = background.submit(send_traffic, random.Random(self.rng.random()), self.end_ms, self.drained)
            self.restart(first, 0.15, 0.4)
            incident = self.inject(fault) if fault else None
            self.restart(second, 0.88 if fault else 0.55, 0.92)
            served = traffic.result()
        if not fault and served < 0.93:
            raise RuntimeError(f"a healthy run served only {served:.0%} of its requests")
        return Truth(self.seed, self.start_ms, self.end_ms, self.restarts_ms, incident)

    def record(self, recording: Path) -> None:
        """A run that failed leaves its logs, but no ground truth."""
        recording.mkdir(parents=True)
        try:
            truth = self.play()
        finally:
            for name, text in read_logs(self.scenario).items():
                if text:
                    (recording / name).write_text(text)
        truth.write(recording)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=Path)
    parser.add_argument("names", nargs="+", choices=[*SETS, *SCENARIOS], metavar="NAME", help="a set or a scenario")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--seconds", type=int, default=360, help="the duration of a recording")
    parser.add_argument("--stagger", type=int, default=12, help="the seconds between the starts of two stacks")
    parser.add_argument("--template", type=Path, help=argparse.SUPPRESS)
    options = parser.parse_args()
    folder = options.folder.resolve()
    names = [name for each in options.names for name in SETS.get(each, [each])]
    if options.template:
        Recorder(names[0], options.template, options.seed, options.seconds).record(folder / names[0])
        return
    print(f"recording {len(names)} scenarios with --seed {options.seed}", flush=True)
    os.environ["PATH"] += ":/usr/sbin"
    with tempfile.TemporaryDirectory() as template:
        prepare(Path(template))
        command = ["setpriv", "--pdeathsig=KILL", *UNSHARE, sys.executable, "-B", __file__, f"--template={template}"]
        command += [f"--seed={options.seed}", f"--seconds={options.seconds}", str(folder)]
        recorders = {}
        for name in names:
            recorders[name] = subprocess.Popen([*command, name], env={"PATH": os.environ["PATH"]})
            time.sleep(options.stagger)
        failed = [name for name, recorder in recorders.items() if recorder.wait() != 0]
    if failed:
        sys.exit(f"not recorded: {' '.join(failed)}")


if __name__ == "__main__":
    main()
