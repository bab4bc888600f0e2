"""What only the asyncio client has: its I/O, cancellation and event loops. The conformance suite has the rest."""

import asyncio
import os
import threading
import unittest
from collections.abc import Awaitable, Callable
from functools import partial

from synap import (
    AsyncJob,
    AsyncSynap,
    Delivery,
    Event,
    IndeterminateError,
    InvalidRequestError,
    NewEvent,
    RejectedError,
    Scored,
    UnavailableError,
)

from .servers import BACKOFF, LIMIT, ClientTest, eventually


async def cancel(task: "asyncio.Future[object]") -> None:
    task.cancel()
    await asyncio.wait([task])
    assert task.cancelled()


class AsyncTest(ClientTest, unittest.IsolatedAsyncioTestCase):
    """`near` and `far` are as `client` and `distant`."""

    async def asyncSetUp(self) -> None:
        asyncio.get_running_loop().set_debug(False)
        self.near, self.far = self.connect(self.server.url), self.connect(self.proxy.url)

    def connect(self, *urls: str, heartbeat: float = 5) -> AsyncSynap:
        client = AsyncSynap(urls, timeout=LIMIT, connect_timeout=LIMIT, backoff=BACKOFF, heartbeat=heartbeat)
        self.addAsyncCleanup(client.close)
        return client


class ConnectionTest(AsyncTest):
    async def test_calls_subscriptions_and_workers_start_no_thread_and_leave_no_task(self) -> None:
        threads, tasks = set(threading.enumerate()), asyncio.all_tasks()
        handled: asyncio.Queue[Delivery] = asyncio.Queue()
        await self.near.queues.create(self.name)
        self.near.queues.worker(self.name, handled.put, concurrency=3)
        messages = await self.near.pubsub.subscribe(self.name)
        await self.near.http("POST", f"/api/v1/queues/{self.name}/messages", body={"payload": "a"})
        self.assertEqual((await handled.get()).text, "a")
        self.assertLessEqual(set(threading.enumerate()), threads)
        await self.near.close()
        self.assertEqual([each async for each in messages], [])
        self.assertEqual(asyncio.all_tasks(), tasks)

    async def test_large_values_pass_in_both_directions_at_once(self) -> None:
        async def echo(letter: str) -> bool:
            await self.far.kv.set(self.name + letter, letter * 2_000_000)
            return await self.far.kv.get(self.name + letter) == letter * 2_000_000

        self.assertTrue(all(await asyncio.gather(*map(echo, "abcdef"))))
        value = os.urandom(5_000_000)
        await self.near.http("PUT", f"/api/v1/kv/{self.name}", body=memoryview(value))
        self.assertTrue(await self.near.http("GET", f"/api/v1/kv/{self.name}", query={"raw": True}) == value)

    async def test_call_above_the_limit_of_the_server_is_not_repeated(self) -> None:
        async with AsyncSynap(self.server.url, message_bytes_max=10_000_000, timeout=LIMIT) as client:
            with self.fails(InvalidRequestError, "BODY_TOO_LARGE"):
                await client.kv.set(self.name, "x" * 9_000_000)

    async def test_silent_server_ends_requests_and_is_left_for_the_next(self) -> None:
        client = self.connect(self.proxy.url, self.server.url, heartbeat=0.2)
        await client.connect()
        # If the server misses a heartbeat too, the client tries the proxy again and must not wait for its handshake.
        self.proxy.drops_answers = self.proxy.refuses = True
        self.assertEqual(await client.kv.increment(self.name), 1)
        self.proxy.refuses = False
        with self.fails(UnavailableError, "NOT_CONNECTED"):
            await self.far.within(0.1).kv.get(self.name)
        with self.assertRaises(UnavailableError):
            await self.far.within(0.1).http("GET", "/health")

    async def test_misspelt_argument_is_refused(self) -> None:
        with self.assertRaisesRegex(InvalidRequestError, "'max_deliverys'; nearest is 'max_deliveries'"):
            await self.near.queues.create(self.name, max_deliverys=3)

    async def test_long_polls_above_the_limit_wait_their_turn_or_end_in_time(self) -> None:
        take = self.near.lists.take_first
        waiting = [asyncio.create_task(take(self.name, wait=LIMIT)) for _ in range(1100)]
        await eventually(lambda: len(self.near._call.link.calls._waits) == 1000)
        self.assertIsNone(await take(f"{self.name}:empty", wait=0.05))
        for start in (0, 550):
            await self.near.lists.add_last(self.name, *map(str, range(start, start + 550)))
        self.assertCountEqual(await asyncio.gather(*waiting), map(str, range(1100)))


class EventLoopTest(ClientTest):
    def test_client_moves_to_the_next_event_loop_and_refuses_a_second_one(self) -> None:
        client = AsyncSynap(self.server.url, timeout=LIMIT)

        async def from_another_loop() -> None:
            await client.connect()
            with self.fails(InvalidRequestError, "WRONG_EVENT_LOOP"):
                await asyncio.to_thread(asyncio.run, client.kv.increment(self.name))

        self.assertEqual([asyncio.run(client.kv.increment(self.name)) for _ in range(2)], [1, 2])
        asyncio.run(from_another_loop())
        asyncio.run(client.close())

    def test_event_loop_that_cancels_all_tasks_releases_the_messages_of_workers(self) -> None:
        self.client.queues.create(self.name, max_deliveries=1)
        self.client.queues.publish(self.name, "a")

        async def handle(delivery: Delivery) -> None:
            for task in asyncio.all_tasks():
                task.cancel()
            await asyncio.Event().wait()

        async def main() -> None:
            async with AsyncSynap(self.server.url, timeout=LIMIT) as client:
                await client.queues.worker(self.name, handle, lease=LIMIT).wait()

        self.assertRaises(asyncio.CancelledError, asyncio.run, main())
        self.assertEqual(self.client.queues.stats(self.name)["ready"], 1)


class CancellationTest(AsyncTest):
    async def cancel_after_its_execution(
        self, take: Callable[[], Awaitable[object]], meanwhile: Callable[[], object] = object
    ) -> None:
        """Cancels a task whose reply has arrived, before it has read it."""
        await self.near.connect()
        task = asyncio.ensure_future(take())
        await asyncio.sleep(0)
        call = max(self.near._call.link.calls.open.values(), key=lambda each: each.id)
        wake = call.on_done
        assert wake
        call.on_done = lambda done: [wake(done), meanwhile(), task.cancel()].clear()
        await asyncio.wait([task])
        self.assertTrue(task.cancelled())

    async def test_each_kind_of_pop_puts_back_what_its_cancelled_task_has_not_read(self) -> None:
        lists, sets, scores = self.near.lists.bytes(), self.near.sets, self.near.sorted_sets
        key, items = self.name, [b"\xff", b"b", b"c", b"d"]
        await lists.add_last(key, *items)
        await sets.add(f"{key}:set", "a")
        await scores.put(f"{key}:scores", "a", float("inf"))
        takes: list[Callable[[], Awaitable[object]]] = [
            partial(lists.remove_first, key, 3),
            partial(lists.remove_last, key, 3),
            partial(lists.take_first, key, wait=10),
            partial(self.near.command, "list.brpop", keys=["missing", key], wait_ms=10_000),
            partial(sets.pop, f"{key}:set"),
            partial(scores.pop_lowest, f"{key}:scores"),
            partial(self.near.command, "sortedset.bzpopmax", keys=[f"{key}:scores"], wait_ms=10_000),
        ]
        for take in takes:
            await self.cancel_after_its_execution(take)
            self.assertEqual(await lists.range(key), items)
            self.assertEqual(await sets.members(f"{key}:set"), ["a"])
            self.assertEqual(await scores.range(f"{key}:scores"), [Scored("a", float("inf"))])

    async def test_cancelled_pop_above_the_size_of_a_request_is_put_back_in_order(self) -> None:
        lists, items = self.near.lists, [f"{number:04}" + 'é"' * 2500 for number in range(600)]
        for start in range(0, len(items), 100):
            await lists.add_last(self.name, *items[start : start + 100])
        states: list[str] = []
        self.near.on_state(states.append)
        for take in (lists.remove_first, lists.remove_last):
            await self.cancel_after_its_execution(partial(take, self.name, 500))
            self.assertTrue(await lists.range(self.name) == items)
        self.assertEqual(states, [])

    async def test_item_above_the_size_of_a_request_is_logged_and_the_others_are_put_back(self) -> None:
        await self.near.lists.add_last(self.name, "a", "precious" * 200, "b")
        self.near = AsyncSynap(self.server.url, timeout=LIMIT, message_bytes_max=1000)
        self.addAsyncCleanup(self.near.close)
        with self.assertLogs("synap", "ERROR") as logs:
            await self.cancel_after_its_execution(lambda: self.near.lists.remove_first(self.name, 3))
        self.assertRegex(logs.output[0], "BODY_TOO_LARGE.*precious")
        self.assertEqual(await self.near.lists.range(self.name), ["a", "b"])

    async def test_each_kind_of_receive_releases_what_its_cancelled_task_has_not_read(self) -> None:
        queues, groups, name = self.near.queues, self.near.groups, self.name
        await queues.create(name, max_deliveries=1)
        await queues.publish(name, "a")
        await self.near.rooms.create(name)
        await self.near.rooms.publish(name, "a")
        await groups.create_shared(name, "g", "first", max_deliveries=1)
        await self.cancel_after_its_execution(lambda: queues.receive(name))
        await self.cancel_after_its_execution(lambda: self.near.command("queue.consume", queue=name))
        await self.cancel_after_its_execution(lambda: groups.receive(name, "g", "c"))
        self.assertEqual([each.text for each in await queues.receive(name)], ["a"])
        self.assertEqual([each.data for each in await groups.receive(name, "g", "c")], ["a"])

    async def test_item_of_a_cancelled_pop_whose_reply_is_lost_comes_back(self) -> None:
        await self.far.connect()
        self.proxy.drops_answers = True
        await self.near.lists.add_last(self.name, "a", "b")
        pop: asyncio.Future[object] = asyncio.create_task(self.far.lists.take_first(self.name, wait=LIMIT))
        await eventually(lambda: self.client.lists.size(self.name) == 1)
        await cancel(pop)
        self.proxy.cut()
        self.proxy.drops_answers = False
        await self.far.close()
        self.assertEqual(await self.near.lists.range(self.name), ["a", "b"])

    async def test_item_that_cannot_be_put_back_is_logged(self) -> None:
        await self.near.lists.add_last(self.name, "precious")
        with self.assertLogs("synap", "ERROR") as logs:
            await self.cancel_after_its_execution(
                lambda: self.near.lists.remove_first(self.name), lambda: self.client.kv.set(self.name, "no list")
            )
            await eventually(lambda: logs.output)
        self.assertIn("precious", logs.output[0])

    async def test_write_that_is_cancelled_before_it_is_sent_is_not_executed(self) -> None:
        with self.assertRaises(asyncio.TimeoutError):
            self.proxy.refuses = True
            await asyncio.wait_for(self.far.kv.increment(self.name), 0.05)
        self.proxy.refuses = False
        self.assertIsNone(await self.far.kv.get(self.name))
        self.proxy.drops_answers = True
        with self.assertRaises((IndeterminateError, UnavailableError)):
            await self.far.within(0.05).kv.increment(self.name)

    async def test_cancelled_reads_of_both_clients_lose_no_event(self) -> None:
        await self.near.rooms.create(self.name)
        for events in (self.near.rooms.follow(self.name, "first"), self.client.rooms.follow(self.name, "first")):
            seen: list[int] = []
            for number in range(30):
                # The first read also opens the subscription of AsyncSynap.
                read = asyncio.ensure_future(anext(events))
                await asyncio.sleep(0)
                if number % 2:
                    await self.near.rooms.publish(self.name, number)
                read.cancel()
                await asyncio.wait([read])
                if not read.cancelled() and isinstance(event := read.result(), Event):
                    seen.append(event.offset)
            last = await self.near.rooms.publish(self.name, "end")
            async for event in events:
                assert isinstance(event, Event)
                seen.append(event.offset)
                if event.offset == last.offset:
                    break
            self.assertEqual(seen, list(range(last.offset + 1)))

    async def test_subscription_that_cannot_open_raises_at_each_way_to_open_it(self) -> None:
        with self.fails(RejectedError, "ROOM_NOT_FOUND"):
            await self.near.rooms.follow(self.name)
        with self.fails(RejectedError, "ROOM_NOT_FOUND"):
            await anext(self.near.rooms.follow(self.name))


class WorkerTest(AsyncTest):
    async def test_hung_handler_is_cancelled_and_its_only_place_takes_the_retry(self) -> None:
        steps: list[str] = []

        async def handle(delivery: Delivery) -> None:
            steps.append("called")
            try:
                if delivery.delivery_count == 1:
                    await asyncio.Event().wait()
            finally:
                steps.append("ended")

        await self.near.queues.create(self.name, backoff_min_ms=1, max_deliveries=100)
        await self.near.queues.publish(self.name, "a")
        async with self.near.queues.worker(self.name, handle, lease=0.3, lease_max=0):
            await eventually(lambda: self.client.queues.stats(self.name)["acked"])
        self.assertEqual(steps[:4], ["called", "ended"] * 2)

    async def test_cancelled_error_of_a_handler_is_a_failure(self) -> None:
        async def handle(delivery: Delivery) -> None:
            raise asyncio.CancelledError if delivery.text == "cancelled" else SystemExit(3)

        await self.near.queues.create(self.name, max_deliveries=1)
        await self.near.queues.publish_all(self.name, ["cancelled", "exits"])
        async with self.near.queues.worker(self.name, handle):
            await eventually(lambda: self.client.queues.stats(self.name)["dead_letters"] == 2)

    async def test_ordered_worker_commits_what_it_has_handled(self) -> None:
        seen: asyncio.Queue[Event] = asyncio.Queue()
        await self.near.rooms.create(self.name)
        await self.near.rooms.publish_all(self.name, map(NewEvent, "abc"))
        await self.near.groups.create_exclusive(self.name, room=self.name)
        async with self.near.groups.ordered_worker(self.name, seen.put):
            self.assertEqual([(await seen.get()).data for _ in "abc"], list("abc"))
            await eventually(lambda: self.client.command("group.stats", group=self.name)["lag"] == 0)

    async def test_ordered_worker_cancels_a_hung_handler_before_the_retry(self) -> None:
        steps: list[str] = []

        async def handle(event: Event) -> None:
            steps.append(event.data)
            if steps == ["a", "b"]:
                try:
                    await asyncio.Event().wait()
                finally:
                    steps.append("cancelled")

        await self.near.rooms.create(self.name)
        await self.near.rooms.publish_all(self.name, map(NewEvent, "abc"))
        await self.near.groups.create_exclusive(self.name, room=self.name)
        async with self.near.groups.ordered_worker(self.name, handle, attempt_max=0.5):
            await eventually(lambda: self.client.command("group.stats", group=self.name)["lag"] == 0)
        self.assertEqual(steps, ["a", "b", "cancelled", "b", "c"])

    async def test_job_reports_its_result(self) -> None:
        async def double(job: AsyncJob) -> None:
            await job.report(result=job.payload * 2)

        await self.near.jobs.create_type("double")
        run = await self.near.jobs.run("double", 21)
        async with self.near.jobs.worker("double", double):
            await eventually(lambda: self.client.jobs.get_run(run.id).status == "completed")
        self.assertEqual((await self.near.jobs.get_run(run.id)).result, 42)
