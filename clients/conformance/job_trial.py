#!/usr/bin/env python3
"""Runs jobs with limits on three members, through two leader kills. README.md says what this proves."""

import argparse
import asyncio
import shutil
import signal
import sys
import tempfile
import time
from collections.abc import Awaitable, Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import AsyncExitStack
from functools import partial
from pathlib import Path

import install
from job_timeline import HandlerRun, Timeline
from scenario import Error, Failure, Json
from servers import Server, await_leader
from topology import Deployment, deploy

TYPE = "trial"
IN_FLIGHT_MAX = 5
RATE_MAX = 100
"""Deliveries per second."""
RATE_SHARE_MIN = 0.9
JOBS = 10_000
"""With fewer jobs, the failovers weigh more, so only the rate outside them is checked."""
LEASE_MILLIS = 2000
"""A delivery that a leader kill loses stays in flight until its lease ends."""
CANCEL_SECONDS_MAX = 1.0
BACKLOG = 500
"""Jobs are started while others run, so that starts meet the failovers too."""
PRODUCERS = 12
PATIENCE_SECONDS = 120
WORKERS = {
    "java-1": (install.java, []),
    "java-2": (install.java, []),
    "java-3": (install.java, []),
    "typescript-1": (install.typescript, []),
    "typescript-2": (install.typescript, []),
    "typescript-3": (install.typescript, []),
    "python": (install.python, ["blocking"]),
    "python-asyncio": (install.python, ["asyncio"]),
}


async def until(what: str, condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + PATIENCE_SECONDS
    while not condition():
        if time.monotonic() > deadline:
            raise Failure(f"waited {PATIENCE_SECONDS} s for {what}")
        await asyncio.sleep(0.02)


class Worker:
    """A worker process, and what it has printed. Confined to the event loop."""

    def __init__(self, name: str, timeline: Timeline) -> None:
        self.name, self._timeline = name, timeline
        self.moments: dict[tuple[str, str], float] = {}
        """When the handler of a job began to wait (`holding`), and when it learned of the cancel (`told`)."""

    async def start(self, command: list[str], folder: Path, running: AsyncExitStack) -> None:
        pipe, log, launched = asyncio.subprocess.PIPE, folder / f"{self.name}.log", time.monotonic()
        with log.open("ab") as errors:
            self._process = await asyncio.create_subprocess_exec(*command, stdin=pipe, stdout=pipe, stderr=errors)
        running.push_async_callback(self._kill)
        assert self._process.stdout
        if not (line := await self._process.stdout.readline()):
            raise Failure(f"{self.name} does not start:\n{log.read_text()[-3000:]}")
        if not launched <= int(line) / 1e9 <= time.monotonic():
            raise Failure(f"{self.name} does not read the machine's monotonic clock")
        self._reader = asyncio.create_task(self._read(self._process.stdout))

    async def _read(self, lines: asyncio.StreamReader) -> None:
        async for line in lines:
            event, job, *nanos = line.decode().split()
            times = [int(each) / 1e9 for each in nanos]
            if event == "ran":
                self._timeline.add(HandlerRun(self.name, int(job), *times))
            else:
                self.moments[event, job] = times[0]

    async def await_moment(self, event: str, job: str) -> float:
        await until(f"the line '{event} {job}' of {self.name}", lambda: (event, job) in self.moments)
        return self.moments[event, job]

    async def stop(self) -> None:
        """Closes the worker's input, and reads its last lines."""
        assert self._process.stdin
        self._process.stdin.close()
        await until(f"the exit of {self.name}", lambda: self._process.returncode is not None)
        await self._reader
        if self._process.returncode != 0:
            raise Failure(f"{self.name} has exited with status {self._process.returncode}")

    async def _kill(self) -> None:
        if self._process.returncode is None:
            self._process.kill()
            await self._process.wait()


class Trial:
    """Confined to the event loop."""

    def __init__(self, deployment: Deployment, jobs: int, lease_millis: int) -> None:
        self.members, self.mover, self.jobs = deployment.members, deployment.mover, jobs
        self.lease_millis = lease_millis
        self.timeline = Timeline()
        self.workers = [Worker(name, self.timeline) for name in WORKERS]
        self.queue = ""
        self.started = 0
        self.failovers: list[tuple[float, float]] = []
        self.cancel_seconds: dict[str, float] = {}
        self.faults: list[str] = []

    async def command(self, name: str, **arguments: Json) -> Json:
        """Repeats a command on the members in turn until it succeeds, so it must be idempotent."""
        deadline = time.monotonic() + PATIENCE_SECONDS
        while True:
            for member in self.members:
                if not isinstance(result := await member.command(name, arguments), Error):
                    return result
            if time.monotonic() > deadline:
                raise Failure(f"{name} fails: {result}")
            await asyncio.sleep(0.1)

    async def await_type(self, **expected: int) -> None:
        deadline = time.monotonic() + PATIENCE_SECONDS
        while not expected.items() <= (shown := await self.command("jobs.get_type", type=TYPE)).items():
            if time.monotonic() > deadline:
                raise Failure(f"expected {expected}, but the job type is {shown}")
            await asyncio.sleep(0.2)

    async def prepare(self, folder: Path, commands: dict[str, list[str]], running: AsyncExitStack) -> None:
        settings = {"handler": "worker", "in_flight_max": IN_FLIGHT_MAX, "rate_max": RATE_MAX}
        self.queue = (await self.command("jobs.create_type", type=TYPE, upsert=True, **settings))["queue"]
        await self.command("queue.pause", queue=self.queue)
        urls = [f"http://127.0.0.1:{member.port}" for member in self.members]
        for number, worker in enumerate(self.workers):
            await self.command("jobs.create_type", type=worker.name, handler="worker", upsert=True)
            first = number % len(urls)
            arguments = [TYPE, worker.name, ",".join(urls[first:] + urls[:first]), str(self.lease_millis)]
            await worker.start(commands[worker.name] + arguments, folder, running)
        await self.await_type(workers_connected=len(self.workers))

    async def produce(self, numbers: Iterator[int]) -> None:
        for number in numbers:
            await self.await_finished(number - BACKLOG)
            await self.command("jobs.run", type=TYPE, key=str(number), payload=number)
            self.started += 1

    async def await_finished(self, count: int) -> None:
        """Fails only if no job finishes for a long time."""
        while (finished := self.timeline.finished) < count:
            await until(f"more than {finished} finished jobs", partial(self._has_finished_more, finished))

    def _has_finished_more(self, count: int) -> bool:
        return self.timeline.finished > count

    async def conduct(self) -> None:
        await until("the first jobs", lambda: self.started >= min(BACKLOG, self.jobs))
        await self.command("queue.resume", queue=self.queue)
        steps: dict[int, Callable[[], Awaitable[None]]] = {25: self.kill_leader, 60: self.kill_leader}
        steps |= {10: self.cancel_handlers, 85: self.cancel_handlers}
        if self.mover:
            # The queue is in group 1 at the first kill, and in group 2 at the second.
            steps |= dict.fromkeys((5, 15, 50, 75), self.migrate)
        for percent, step in sorted(steps.items()):
            await self.await_finished(self.jobs * percent // 100)
            if self.timeline.finished == self.jobs:
                raise Failure(f"the jobs have ended before {step.__name__}; use more jobs")
            await step()
        await self.await_finished(self.jobs)

    async def kill_leader(self) -> None:
        """A failover lasts from the kill until both survivors take writes."""
        leader = await await_leader(self.members)
        killed = time.monotonic()
        leader.kill()
        await await_leader([member for member in self.members if member is not leader])
        self.failovers.append((killed, time.monotonic()))
        print(f"killed {leader.name} at job {self.timeline.finished}: {time.monotonic() - killed:.1f} s", flush=True)
        leader.start()

    async def migrate(self) -> None:
        assert self.mover
        # A migration waits for all members.
        await await_leader(self.members)
        began = time.monotonic()
        await self.mover.move(self.queue)
        print(f"moved the queue at job {self.timeline.finished}: {time.monotonic() - began:.1f} s", flush=True)

    async def cancel_handlers(self) -> None:
        """A client begins to watch a job after a delay, so one cancel comes at once, and one after that delay."""
        await await_leader(self.members)
        for delay in (0, 0.5):
            await asyncio.gather(
                *(
                    self.cancel_handler(worker, self.members[number % 2], delay)
                    for number, worker in enumerate(self.workers)
                )
            )

    async def cancel_handler(self, worker: Worker, member: Server, delay: float) -> None:
        job = (await self.command("jobs.run", type=worker.name, key=str(len(worker.moments))))["id"]
        await worker.await_moment("holding", job)
        await asyncio.sleep(delay)
        sent = time.monotonic()
        run = await member.command("jobs.cancel", {"id": job})
        if isinstance(run, Error) or run["status"] != "cancelled":
            raise Failure(f"the cancel of {job} has returned {run}")
        seconds = await worker.await_moment("told", job) - sent
        self.cancel_seconds[worker.name] = max(seconds, self.cancel_seconds.get(worker.name, 0))

    async def check_server(self) -> None:
        await self.await_type(waiting=0, running=0, dead_letters=0, completed=self.jobs)
        for number in range(max(0, self.jobs - BACKLOG), self.jobs):
            run = await self.command("jobs.get_run", id=f"{TYPE}:{number}")
            if (run["status"], run.get("result")) != ("completed", number):
                raise Failure(f"the history has {run}")
        rooms = (await self.command("stream.list"))["rooms"]
        self.check(not any(str(room).startswith("request_") for room in rooms), "jobs have left no completion rooms")

    def check(self, holds: bool, finding: str) -> None:
        print(f"{'ok' if holds else 'FAILED':6} {finding}")
        if not holds:
            self.faults.append(finding)

    def check_timeline(self) -> None:
        timeline, once = self.timeline, self.timeline.without_repeated_jobs()
        repeated = timeline.finished - once.finished
        self.check(timeline.finished == self.jobs, f"{timeline.finished} jobs have run, {repeated} more than once")
        shares = {worker.name: timeline.count_of(worker.name) for worker in self.workers}
        self.check(all(shares.values()), f"each worker has had its share: {shares}")
        self.check(
            once.running_max() == IN_FLIGHT_MAX,
            f"at most {once.running_max()} handlers at once ({timeline.running_max()} with the repeated jobs)",
        )
        proven = once.deliveries_proven(IN_FLIGHT_MAX)
        self.check(
            proven <= RATE_MAX,
            f"the busiest second has provably {proven} deliveries ({timeline.starts_max()} handlers began in one)",
        )
        overall, steady = timeline.rate(RATE_MAX, []), timeline.rate(RATE_MAX, self.failovers)
        self.check(
            (overall if self.jobs >= JOBS else steady) >= RATE_SHARE_MIN * RATE_MAX,
            f"{overall:.1f} jobs a second overall, and {steady:.1f} outside the failovers",
        )
        print(f"       the longest times without a start: {', '.join(f'{s:.1f} s' for s in timeline.pauses()[:4])}")
        for name, seconds in self.cancel_seconds.items():
            self.check(seconds <= CANCEL_SECONDS_MAX, f"a cancel has reached {name} within {seconds * 1000:.0f} ms")


def install_workers(folder: Path, origin: str) -> dict[str, list[str]]:
    commands = {}
    for installer in {installer for installer, _ in WORKERS.values()}:
        (target := folder / installer.__name__).mkdir()
        commands[installer] = installer(target, origin, install.JOB_TRIAL_WORKER)
    return {name: commands[installer] + arguments for name, (installer, arguments) in WORKERS.items()}


async def run(folder: Path, options: argparse.Namespace) -> list[str]:
    asyncio.get_running_loop().set_default_executor(ThreadPoolExecutor(PRODUCERS + len(WORKERS)))
    commands = install_workers(folder, options.origin)
    topology = "sharded" if options.sharded else "follower"
    async with AsyncExitStack() as running:
        servers = deploy(topology, folder / "servers", for_failover=True, with_jobs=True)
        trial = Trial(await running.enter_async_context(servers), options.jobs, options.lease_ms)
        running.callback(trial.timeline.write, folder / "handlers.txt")
        await trial.prepare(folder, commands, running)
        numbers = iter(range(options.jobs))
        await asyncio.gather(trial.conduct(), *(trial.produce(numbers) for _ in range(PRODUCERS)))
        await trial.check_server()
        await asyncio.gather(*(worker.stop() for worker in trial.workers))
    trial.check_timeline()
    return trial.faults


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--jobs", type=int, default=JOBS, help=f"at least 2000; default: {JOBS}")
    parser.add_argument("--lease-ms", type=int, default=LEASE_MILLIS, help=f"of the workers; default: {LEASE_MILLIS}")
    parser.add_argument("--sharded", action="store_true", help="add a shard group, and migrate the queue four times")
    parser.add_argument("--from", dest="origin", choices=("build", "packages", "git"), default="build")
    options = parser.parse_args()
    if options.jobs < 2000:
        parser.error("a killed member needs the time of 2000 jobs to return")

    signal.signal(signal.SIGTERM, signal.default_int_handler)
    folder = Path(tempfile.mkdtemp(prefix="synap-job-trial-"))
    try:
        faults = asyncio.run(run(folder, options))
    except Failure as failure:
        print(f"FAILED {failure}")
        faults = [str(failure)]
    if faults:
        print(f"the logs are in {folder}")
        return 1
    shutil.rmtree(folder)
    return 0


if __name__ == "__main__":
    sys.exit(main())
