"""Workers of queues and groups."""

import threading
from queue import Queue

from synap import Delivery, Event, GroupDelivery, NewEvent, PermanentFailure, RejectedError, Worker

from .servers import LIMIT, ClientTest, take, until


class Gate:
    """A handler that reports its calls, and returns when it is opened."""

    def __init__(self) -> None:
        self.calls: Queue[object] = Queue()
        self.open = threading.Event()

    def __call__(self, item: object) -> None:
        self.calls.put(item)
        self.open.wait(LIMIT)


class QueueWorkerTest(ClientTest):
    def setUp(self) -> None:
        super().setUp()
        self.queues = self.client.queues
        self.queues.create(self.name, max_deliveries=2, backoff_min_ms=1)
        self.gate = Gate()
        self.addCleanup(self.gate.open.set)

    def figure(self, name: str) -> int:
        return int(self.queues.stats(self.name)[name])

    def test_outcome_of_the_handler_settles_the_message(self) -> None:
        failures = {"flaky": OSError("no \udcff"), "hopeless": PermanentFailure("bad"), "exits": SystemExit(3)}

        def handle(delivery: Delivery) -> None:
            if delivery.text in failures:
                raise failures[delivery.text]

        self.queues.publish_all(self.name, ["good", *failures])
        worker = self.queues.worker(self.name, handle)
        until(lambda: self.figure("dead_letters") == 3)
        worker.stop()
        self.assertCountEqual(
            [(letter["error"], letter["delivery_count"]) for letter in self.queues.dead_letters(self.name)],
            [("OSError: no ?", 2), ("PermanentFailure: bad", 1), ("SystemExit: 3", 2)],
        )
        self.assertEqual(self.figure("acked"), 1)

    def test_close_waits_for_running_handlers_and_takes_no_more(self) -> None:
        self.queues.publish_all(self.name, range(10))
        worker = self.queues.worker(self.name, self.gate, concurrency=3)
        until(lambda: self.gate.calls.qsize() == 3)
        worker.stop()
        self.assertFalse(worker.wait(0))
        self.gate.open.set()
        worker.close()
        self.assertEqual((self.figure("acked"), self.figure("ready")), (3, 7))

    def test_message_is_returned_unharmed_after_the_grace(self) -> None:
        self.queues.publish(self.name, "a", max_deliveries=1)
        self.distant.queues.worker(self.name, self.gate, grace=0)
        self.gate.calls.get(timeout=LIMIT)
        self.distant.close()
        self.assertEqual((self.figure("ready"), self.figure("dead_letters")), (1, 0))

    def test_hung_handler_leaves_its_only_place_to_the_retry(self) -> None:
        self.queues.publish(self.name, "a", max_deliveries=100)
        self.queues.worker(
            self.name, lambda each: None if each.redelivered else self.gate(each), lease=0.3, lease_max=0
        )
        until(lambda: self.figure("acked"))
        self.assertEqual(self.gate.calls.qsize(), 1)

    def test_stopped_worker_takes_no_later_message(self) -> None:
        worker = self.queues.worker(self.name, self.gate)
        until(lambda: self.client._call.link.calls._waits)
        worker.stop()
        self.queues.publish(self.name, "a")
        self.assertEqual([each.redelivered for each in self.queues.receive(self.name, wait=10)], [False])

    def test_lease_is_extended_also_after_a_lost_connection(self) -> None:
        changes = self.client.subscribe("changes.subscribe", families=["queue"], match=self.name)
        self.queues.publish(self.name, "a")
        worker = self.distant.queues.worker(self.name, self.gate, lease=6)
        self.gate.calls.get(timeout=LIMIT)
        self.proxy.cut()
        until(lambda: take(changes, dict)["operation"] == "extended")
        worker.stop()
        with self.proxy.outage(self.distant):
            self.gate.open.set()
        worker.close()
        self.assertEqual((self.figure("acked"), self.gate.calls.qsize()), (1, 0))

    def test_worker_waits_for_a_missing_queue_and_can_close_itself(self) -> None:
        self.queues.delete(self.name)
        with self.assertLogs("synap", "WARNING") as logs:
            worker: Worker = self.queues.worker(self.name, lambda _: worker.close())
            until(lambda: any("QUEUE_NOT_FOUND" in line for line in logs.output))
        self.distant.queues.create(self.name)
        self.distant.queues.publish(self.name, "a")
        self.assertTrue(worker.wait(LIMIT))
        self.assertEqual(self.distant.queues.stats(self.name)["acked"], 1)

    def test_coroutine_is_never_taken_for_finished_work(self) -> None:
        async def handle(delivery: Delivery) -> None:
            pass

        self.assertRaises(TypeError, self.queues.worker, self.name, handle)
        self.queues.publish(self.name, "a")
        self.queues.worker(self.name, lambda delivery: handle(delivery))
        until(lambda: self.figure("dead_letters"))


class GroupWorkerTest(ClientTest):
    def lag(self) -> int:
        return int(self.client.command("group.stats", group=self.name)["lag"])

    def test_shared_group_retries_and_keeps_dead_letters(self) -> None:
        groups = self.client.groups
        handled: Queue[tuple[str, int]] = Queue()

        def handle(delivery: GroupDelivery) -> None:
            handled.put((delivery.data, delivery.delivery_count))
            if delivery.data == "bad":
                raise ValueError("no")

        self.client.rooms.create(self.name)
        self.client.rooms.publish_all(self.name, [NewEvent("good"), NewEvent("bad")])
        groups.create_shared(self.name, "g", "first", max_deliveries=2, backoff_min_ms=1)
        groups.worker(self.name, "g", handle, concurrency=2)
        [letter] = until(lambda: list(groups.dead_letters(self.name, "g")))
        self.assertEqual(letter["last_error"], "ValueError: no")
        self.assertCountEqual(handled.queue, [("good", 1), ("bad", 1), ("bad", 2)])
        groups.redrive(self.name, "g", 1)
        until(lambda: handled.qsize() == 5)

    def test_partitions_change_their_owner_without_overlap(self) -> None:
        self.assertTrue(self.client.topics.create(self.name, 2))
        self.assertFalse(self.client.topics.create(self.name, 2))
        self.client.groups.create_exclusive(self.name, topic=self.name)
        events = [{"data": number, "partition_id": number % 2} for number in range(40)]
        self.client.command("topic.publish", topic=self.name, events=events)
        gate, second = Gate(), list[Event]()
        self.addCleanup(gate.open.set)
        first = self.distant.groups.ordered_worker(self.name, gate, member="a")
        until(lambda: gate.calls.qsize() == 2)
        self.client.groups.ordered_worker(self.name, second.append, member="b")
        until(lambda: self.client.command("group.assignment", group=self.name, member_id="a")["revoked"])
        self.proxy.cut()
        first.stop()
        self.assertEqual(second, [])
        gate.open.set()
        until(lambda: self.lag() == 0)
        for partition in (0, 1):
            handled = [event.data for event in second if event.data % 2 == partition]
            self.assertEqual(handled, list(range(partition + 2, 40, 2)))

    def test_hung_handler_is_retried_and_its_thread_takes_no_further_event(self) -> None:
        seen: list[str] = []
        threads: list[threading.Thread] = []
        gate = Gate()
        self.addCleanup(gate.open.set)

        def handle(event: Event) -> None:
            seen.append(event.data)
            if seen == ["a", "b"]:
                threads.append(threading.current_thread())
                gate(event)
                raise OSError

        self.client.rooms.create(self.name)
        self.client.rooms.publish_all(self.name, map(NewEvent, "abc"))
        self.client.groups.create_exclusive(self.name, room=self.name)
        self.assertRaises(ValueError, self.client.groups.ordered_worker, self.name, handle, attempt_max=0)
        self.client.groups.ordered_worker(self.name, handle, attempt_max=3)
        until(lambda: self.lag() == 0)
        self.assertTrue(threads[0].is_alive())
        gate.open.set()
        until(lambda: not threads[0].is_alive())
        self.assertEqual("".join(seen), "abbc")

    def test_failed_event_blocks_later_ones_and_a_reset_starts_again(self) -> None:
        seen: list[str] = []

        def handle(event: Event) -> None:
            seen.append(event.data)
            if seen == ["a"]:
                raise OSError
            if event.data == "b":
                raise PermanentFailure

        self.client.rooms.create(self.name)
        self.client.rooms.publish_all(self.name, map(NewEvent, "abc"))
        self.client.groups.create_exclusive(self.name, room=self.name)
        worker = self.client.groups.ordered_worker(self.name, handle, member="m")
        until(lambda: self.lag() == 0)
        self.client.command("group.reset", group=self.name, to="earliest")
        until(lambda: self.lag() == 0)
        self.assertEqual("".join(seen), "aabcabc")
        self.distant.groups.ordered_worker(self.name, handle, member="m")
        with self.fails(RejectedError, "MEMBER_REPLACED"):
            worker.wait(LIMIT)
