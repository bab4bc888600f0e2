"""Results, waits, cancellation and postponing. The conformance suite has lost connections and failovers."""

import asyncio
import copy
import logging
import pickle
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from queue import Queue

from synap import (
    AsyncJob,
    Delivery,
    Job,
    JobFailedError,
    JobRun,
    JobTimeoutError,
    Postpone,
    RejectedError,
    SynapError,
)

from .servers import LIMIT, ClientTest, until
from .test_asyncio import AsyncTest


class OutcomeTest(ClientTest):
    def setUp(self) -> None:
        super().setUp()
        self.jobs, self.queues = self.client.jobs, self.client.queues
        self.queue = self.jobs.declare_type(self.name, attempts_max=1).queue

    @contextmanager
    def quiet(self) -> Iterator[None]:
        with self.assertNoLogs("synap", logging.WARNING):
            yield


class ResultTest(OutcomeTest):
    def test_return_value_is_the_result_only_on_request(self) -> None:
        with self.jobs.worker(self.name, lambda job: [job.payload * 2], returns_result=True):
            run = self.jobs.run_and_wait(self.name, 21, timeout=LIMIT)
        self.assertEqual((run.status, run.result), ("completed", [42]))
        self.assertEqual(self.jobs.wait_for(run.id), run)
        with self.jobs.worker(self.name, lambda job: object()):
            self.assertIsNone(self.jobs.run_and_wait(self.name, timeout=LIMIT).result)

    def test_result_can_be_as_large_as_a_message(self) -> None:
        with self.jobs.worker(self.name, lambda job: "x" * 300_000, returns_result=True):
            self.assertEqual(len(self.jobs.run_and_wait(self.name, timeout=LIMIT).result), 300_000)

    def test_unstorable_result_fails_the_job_at_once(self) -> None:
        results = [{1, 2}, float("nan"), "\ud800", "x" * 1_500_000, "x" * 5_000_000]
        self.jobs.declare_type(self.name, attempts_max=5)
        with self.jobs.worker(self.name, lambda job: results[job.payload], returns_result=True):
            for index in range(len(results)):
                with self.subTest(index), self.assertRaises(JobFailedError) as caught:
                    self.jobs.run_and_wait(self.name, index, timeout=LIMIT)
                run = pickle.loads(pickle.dumps(caught.exception)).run
                self.assertEqual((run.status, run.attempts), ("dead", 1))
                self.assertIn("the result cannot be stored", run.last_error)

    def test_timeout_names_the_job_which_still_runs(self) -> None:
        with self.assertRaises(JobTimeoutError) as caught:
            self.jobs.run_and_wait(self.name, timeout=0.1)
        with self.jobs.worker(self.name, lambda job: "late", returns_result=True):
            self.assertEqual(self.jobs.wait_for(copy.copy(caught.exception).id, LIMIT).result, "late")
        with self.fails(RejectedError, "JOB_NOT_FOUND"):
            self.jobs.wait_for("none", LIMIT)

    def test_repeated_start_without_time_to_wait_gets_the_result(self) -> None:
        with self.jobs.worker(self.name, lambda job: 7, returns_result=True):
            self.jobs.run_and_wait(self.name, key="k", timeout=LIMIT)

        def repeat() -> JobRun | None:
            with suppress(JobTimeoutError):  # The machine has stalled.
                return self.jobs.run_and_wait(self.name, key="k", timeout=1e-9)
            return None

        self.assertEqual(until(repeat).result, 7)

    def test_closing_the_client_ends_a_wait(self) -> None:
        with ThreadPoolExecutor() as pool:
            wait = pool.submit(self.distant.jobs.run_and_wait, self.name, timeout=10 * LIMIT)
            until(lambda: self.queues.stats(self.queue)["ready"])
            self.distant.close()
            with self.fails(SynapError, "CLIENT_CLOSED"):
                wait.result(LIMIT)

    def test_declarations_can_be_repeated(self) -> None:
        name = self.name
        declared = self.jobs.declare_type(name, in_flight_max=5, rate_max=100, rate_period_ms=2000)
        self.assertEqual((declared.in_flight_max, declared.rate_max, declared.rate_period_ms), (5, 100, 2000))
        with self.jobs.worker(name, print):
            until(lambda: self.jobs.get_type(name).workers_connected == 1)
        self.jobs.declare_schedule(name, name, "@yearly")
        self.jobs.pause_schedule(name)
        schedule = self.jobs.declare_schedule(name, name, "@monthly", overlap="skip")
        self.assertEqual((schedule.cron, schedule.overlap, schedule.paused), ("@monthly", "skip", True))


class CancellationTest(OutcomeTest):
    def test_thread_is_told_and_its_failure_is_not_reported(self) -> None:
        steps: Queue[str] = Queue()

        def handle(job: Job) -> None:
            steps.put("started")
            steps.put("told" if job.cancelled.wait(LIMIT) else "not told")
            job.report(50)

        run = self.jobs.run(self.name)
        with self.quiet(), self.jobs.worker(self.name, handle, lease=10 * LIMIT):
            steps.get(timeout=LIMIT)
            self.assertEqual(self.jobs.cancel(run.id).status, "cancelled")
            self.assertEqual(steps.get(timeout=2 * LIMIT), "told")

    def test_cancelled_job_frees_its_place_when_its_handler_ends(self) -> None:
        told, ending = threading.Event(), threading.Event()

        def handle(job: Job) -> None:
            if job.payload == "slow":
                self.jobs.cancel(job.id)
                job.cancelled.wait(LIMIT)
                told.set()
                ending.wait(LIMIT)

        self.jobs.declare_type(self.name, in_flight_max=1)
        _, following = self.jobs.run(self.name, "slow"), self.jobs.run(self.name, "next")
        with self.quiet(), self.jobs.worker(self.name, handle, concurrency=2, lease=10 * LIMIT):
            told.wait(LIMIT)
            self.assertEqual(self.jobs.get_run(following.id).waiting_reason, "in_flight_limit")
            ending.set()
            self.jobs.wait_for(following.id, LIMIT)

    def test_handler_of_a_purged_job_is_told(self) -> None:
        told: Queue[bool] = Queue()

        def handle(job: Job) -> None:
            self.client.command("queue.purge", queue=self.queue, scope="all")
            told.put(job.cancelled.wait(LIMIT))

        self.jobs.run(self.name)
        with self.quiet(), self.jobs.worker(self.name, handle, lease=1.5):
            self.assertTrue(told.get(timeout=2 * LIMIT))

    def test_job_that_is_cancelled_as_it_ends_causes_no_error(self) -> None:
        def handle(job: Job) -> None:
            self.jobs.cancel(job.id)

        for returns_result in (False, True):
            with self.quiet(), self.jobs.worker(self.name, handle, returns_result=returns_result):
                with self.assertRaises(JobFailedError) as caught:
                    self.jobs.run_and_wait(self.name, timeout=LIMIT)
                self.assertEqual(caught.exception.run.status, "cancelled")

    def test_watch_ends_with_its_handler(self) -> None:
        calls, threads = self.client._call.link.calls.open, set(threading.enumerate())

        def is_watched() -> bool:
            # The job's own id would name a later job with its key.
            return any(call.payload.get("id") == f"{self.name}:message:1" for call in list(calls.values()))

        def handle(job: Job) -> None:
            until(is_watched)
            job.postpone(3600)

        self.jobs.run(self.name)
        with self.jobs.worker(self.name, handle):
            until(lambda: self.queues.stats(self.queue)["delayed"])
            until(lambda: not is_watched())
        until(lambda: set(threading.enumerate()) <= threads)


class PostponeTest(OutcomeTest):
    def test_postponed_job_keeps_its_attempt(self) -> None:
        attempts: list[int] = []

        def handle(job: Job) -> int:
            attempts.append(job.attempt)
            if len(attempts) == 1:
                raise Postpone(0.001)
            if len(attempts) == 2:
                job.postpone(0)
            return len(attempts)

        with self.quiet(), self.jobs.worker(self.name, handle, returns_result=True):
            self.assertEqual((self.jobs.run_and_wait(self.name, timeout=LIMIT).result, attempts), (3, [1, 1, 1]))
        self.assertRaises(ValueError, Postpone, -1)

    def test_received_message_is_postponed_and_promoted(self) -> None:
        queues, name = self.queues, self.name
        queues.create(name, max_deliveries=1, in_flight_max=1)
        queues.publish_all(name, ["a", "b"])
        [delivery] = queues.receive(name, 2)
        self.assertEqual(pickle.loads(pickle.dumps(delivery)), delivery)
        delivery.postpone(3600)
        message = queues.peek(name, "1")
        self.assertEqual((message.state, message.text), ("delayed", "a"))
        self.assertGreaterEqual(message.due_ms or 0, message.published_ms + 3_600_000)
        self.assertEqual([each["due_ms"] for each in queues.messages(name, state="delayed")], [message.due_ms])
        self.assertEqual([queues.promote(name), queues.promote(name, "1", "2")], [0, 1])
        self.assertEqual(queues.stats(name)["ready"], 2)


class EventLoopTest(OutcomeTest, AsyncTest):
    async def test_cancel_reaches_the_task_and_leaves_none(self) -> None:
        tasks, jobs, started, told = asyncio.all_tasks(), self.near.jobs, asyncio.Event(), asyncio.Event()

        async def handle(job: AsyncJob) -> object:
            try:
                started.set()
                return job.payload or await asyncio.Event().wait()
            finally:
                if job.cancelled.is_set():
                    told.set()

        with self.quiet():
            jobs.worker(self.name, handle, lease=10 * LIMIT, returns_result=True)
            run = await jobs.run(self.name)
            await asyncio.wait_for(started.wait(), LIMIT)
            await jobs.cancel(run.id)
            await asyncio.wait_for(told.wait(), LIMIT)
            self.assertEqual((await jobs.run_and_wait(self.name, "next", timeout=LIMIT)).result, "next")
            await self.near.close()
        self.assertEqual(asyncio.all_tasks(), tasks)

    async def test_delivery_is_postponed_with_and_without_a_worker(self) -> None:
        queues, name, seen = self.near.queues, self.name, asyncio.Event()

        async def handle(delivery: Delivery) -> None:
            await delivery.postpone(3600)
            seen.set()

        await queues.create(name, max_deliveries=1)
        await queues.publish_all(name, ["a", "b"])
        await (await queues.receive(name))[0].postpone(3600)
        async with queues.worker(name, handle):
            await asyncio.wait_for(seen.wait(), LIMIT)
        self.assertEqual((await queues.stats(name))["delayed"], 2)

    async def test_burst_beyond_the_history_and_the_long_polls_gets_every_result(self) -> None:
        jobs = self.near.jobs
        async with jobs.worker(
            self.name, lambda job: asyncio.sleep(0, job.payload), concurrency=200, returns_result=True
        ):
            runs = await asyncio.gather(*(jobs.run_and_wait(self.name, each, timeout=LIMIT) for each in range(1300)))
        self.assertEqual([run.result for run in runs], list(range(1300)))
        # A session for each caller would let a dozen clients use all that a shard has.
        self.assertLess(len(self.near._call.link.calls._wait_sessions), 200)

    async def test_caller_above_the_limit_starts_no_job_and_cancelled_ones_free_their_slots(self) -> None:
        jobs = self.near.jobs
        run = await jobs.run(self.name)
        waits = [asyncio.create_task(jobs.wait_for(run.id, 3600)) for _ in range(1000)]
        await asyncio.sleep(0)
        with self.assertRaises(JobTimeoutError):
            await jobs.run_and_wait(self.name, timeout=0.01)
        self.assertEqual((await self.near.queues.stats(self.queue))["published"], 1)
        for wait in waits:
            wait.cancel()
        await asyncio.wait(waits)
        async with jobs.worker(self.name, lambda job: asyncio.sleep(0)):
            self.assertEqual((await jobs.run_and_wait(self.name, timeout=LIMIT)).status, "completed")
