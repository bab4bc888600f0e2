"""A worker of the job trial. The README of clients/conformance has its arguments and its output."""

import asyncio
import os
import sys
import time

from synap import AsyncJob, AsyncSynap, Job, Synap

CONCURRENCY = 5
HANDLER_SECONDS = 0.01


def say(*words: object) -> None:
    """One write keeps the lines of several threads apart."""
    os.write(sys.stdout.fileno(), " ".join(map(str, [*words, time.monotonic_ns()])).encode() + b"\n")


def run_blocking(work_type: str, hold_type: str, urls: str, lease_ms: str) -> None:
    def work(job: Job) -> object:
        start = time.monotonic_ns()
        time.sleep(HANDLER_SECONDS)
        say("ran", job.payload, start)
        return job.payload

    def hold(job: Job) -> None:
        say("holding", job.id)
        job.cancelled.wait()
        say("told", job.id)

    with (
        Synap(urls.split(",")) as client,
        client.jobs.worker(work_type, work, concurrency=CONCURRENCY, lease=int(lease_ms) / 1000, returns_result=True),
        client.jobs.worker(hold_type, hold),
    ):
        sys.stdin.read()


async def run_asyncio(work_type: str, hold_type: str, urls: str, lease_ms: str) -> None:
    async def work(job: AsyncJob) -> object:
        start = time.monotonic_ns()
        await asyncio.sleep(HANDLER_SECONDS)
        say("ran", job.payload, start)
        return job.payload

    async def hold(job: AsyncJob) -> None:
        say("holding", job.id)
        try:
            await asyncio.Event().wait()
        except asyncio.CancelledError:
            say("told", job.id)
            raise

    async with (
        AsyncSynap(urls.split(",")) as client,
        client.jobs.worker(work_type, work, concurrency=CONCURRENCY, lease=int(lease_ms) / 1000, returns_result=True),
        client.jobs.worker(hold_type, hold),
    ):
        await asyncio.to_thread(sys.stdin.read)


if __name__ == "__main__":
    say()
    if sys.argv[1] == "asyncio":
        asyncio.run(run_asyncio(*sys.argv[2:]))
    else:
        run_blocking(*sys.argv[2:])
