"""Transactions. The conformance suite has their retries, and runs them with both clients."""

import asyncio
import threading
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from queue import Queue
from typing import Any

from synap import (
    AsyncSynap,
    AsyncTransaction,
    DecodeError,
    Delivery,
    Event,
    FailedStep,
    GroupDelivery,
    InvalidRequestError,
    NewEvent,
    RejectedError,
    Scored,
    Transaction,
    TransactionAbortedError,
)
from synap._builder import explain

from .servers import LIMIT, ClientTest, eventually, until


class TransactionTest(ClientTest):
    def test_steps_of_all_families_have_typed_results(self) -> None:
        name = self.name
        self.client.topics.create(f"{name}:topic", 1)
        with self.client.pubsub.subscribe(name) as messages:
            with self.client.transaction() as tx:
                tx.kv.set(name, b"\xff")
                stored = tx.kv.get_bytes(name)
                tx.hashes.json().put(f"{name}:hash", "a", [1])
                fields = tx.hashes.json().get_all(f"{name}:hash")
                nothing = tx.sets.add(f"{name}:set")
                tx.sorted_sets.put(f"{name}:scores", "ada", 1.5)
                scores = tx.sorted_sets.range(f"{name}:scores")
                tx.queues.create(name)
                message = tx.queues.publish(name, "job")
                tx.rooms.create(f"{name}:room")
                event = tx.rooms.publish(f"{name}:room", {"seat": 7})
                produced = tx.topics.publish(f"{name}:topic", "sold")
                tx.pubsub.publish(name, "done")
                texts = tx.kv.get_all([f"{name}:missing", f"{name}:none"])
                self.assertRaises(RuntimeError, lambda: stored.value)
            self.assertIsNotNone(messages.get(LIMIT))
        self.assertEqual((stored.value, fields.value, nothing.value, texts.value), (b"\xff", {"a": [1]}, 0, {}))
        self.assertEqual(scores.value, [Scored("ada", 1.5)])
        self.assertEqual((message.value.duplicate, event.value.offset, produced.value.offset), (False, 0, 0))

    def test_failed_step_is_named_and_leaves_no_change(self) -> None:
        tx = self.client.transaction()
        first = tx.kv.set(self.name, "sold")
        tx.queues.publish(self.name, "job")
        with self.assertRaises(RejectedError) as caught:
            tx.commit()
        self.assertEqual(caught.exception.code, "QUEUE_NOT_FOUND")
        self.assertEqual(caught.exception.failed_step, FailedStep(1, "queue.publish", None))
        self.assertIsNone(self.client.kv.get(self.name))
        self.assertRaises(RejectedError, lambda: first.value)
        self.assertRaises(RuntimeError, tx.commit)

    def test_abort_says_which_condition_has_failed(self) -> None:
        name = self.name
        version = self.client.kv.set(name, 5).version or 0
        self.client.hashes.bytes().put(f"{name}:hash", "a", b"\xff")

        def holding() -> Transaction:
            tx = self.client.transaction()
            tx.require_equals(name, 5)
            tx.require_equals(f"{name}:hash", b"\xff", field="a")
            tx.require_at_least(name, 5)
            tx.require_at_most(name, 5.5)
            tx.require_present(name)
            tx.require_absent(f"{name}:hash", field="b")
            tx.watch(name, version)
            tx.kv.increment(name)
            return tx

        late, watching = holding(), holding()
        late.require_at_most(name, 5)
        watching.watch_room(f"{name}:room", 3)
        for tx, expected in ((late, ("at_most", 7, name)), (watching, ("watch_rooms", None, None))):
            with self.assertRaises(TransactionAbortedError) as caught:
                tx.commit()
            condition = caught.exception.condition
            self.assertEqual((condition.type, condition.step, condition.key), expected)
        holding().commit()
        self.assertEqual(self.client.kv.get(name), "6")

    def test_block_that_raises_sends_nothing(self) -> None:
        with self.assertRaises(TypeError), self.client.transaction() as tx:
            tx.kv.set(self.name, "a")
            tx.kv.set(self.name, {1, 2})
        self.assertIsNone(self.client.kv.get(self.name))

    def test_step_keeps_the_value_that_it_was_given(self) -> None:
        data = {"seat": 7}
        with self.client.transaction() as tx:
            tx.rooms.create(self.name)
            tx.rooms.publish(self.name, data)
            data["seat"] = 8
        self.assertEqual(self.client.rooms.get(self.name, 0).data, {"seat": 7})

    def test_result_that_cannot_be_decoded_does_not_fail_the_commit(self) -> None:
        with self.client.transaction() as tx:
            tx.lists.add_last(self.name, "no JSON")
            items = tx.lists.json().range(self.name)
        self.assertRaises(DecodeError, lambda: items.value)

    def test_server_without_rollback_is_sent_a_condition_and_is_called_too_old(self) -> None:
        tx = self.client.transaction()
        tx.kv.increment(self.name)
        self.assertEqual(tx._payload([])["commands"][-1], {"command": "transaction.require", "payload": {}})
        refusal = InvalidRequestError("UNKNOWN_COMMAND", "unknown command 'transaction.require'")
        explain(refusal)
        self.assertIn("needs a server newer than 1.2", str(refusal))


class WorkerTransactionTest(ClientTest):
    def test_worker_does_not_settle_again_what_a_transaction_has_acknowledged(self) -> None:
        name, client = self.name, self.client
        client.queues.create(name)
        client.queues.publish(name, "job")
        client.rooms.create(name)
        client.rooms.publish(name, "event")
        client.groups.create_shared(name, "g", "first")

        def handle(delivery: Delivery | GroupDelivery) -> None:
            with client.transaction() as tx:
                tx.kv.increment(f"{name}:paid")
                if isinstance(delivery, Delivery):
                    tx.queues.ack(delivery)
                else:
                    tx.groups.ack(delivery)

        with self.assertNoLogs("synap"), client.queues.worker(name, handle), client.groups.worker(name, "g", handle):
            until(lambda: client.kv.get(f"{name}:paid") == "2")

    def test_message_is_unacknowledged_after_an_abort(self) -> None:
        self.client.queues.create(self.name, max_deliveries=1)
        self.client.queues.publish(self.name, "job")

        def handle(delivery: Delivery) -> None:
            with self.client.transaction() as tx:
                tx.queues.ack(delivery)
                tx.require_present(self.name)

        with self.client.queues.worker(self.name, handle, lease=3600):
            until(lambda: self.client.queues.stats(self.name)["dead_letters"] == 1)

    def test_handler_postpones_its_message_after_an_abort(self) -> None:
        queues = self.client.queues
        queues.create(self.name, max_deliveries=1)
        queues.publish(self.name, "job")

        def handle(delivery: Delivery) -> None:
            with suppress(TransactionAbortedError), self.client.transaction() as tx:
                tx.queues.ack(delivery)
                tx.require_present(self.name)
            delivery.postpone(3600)

        with self.assertNoLogs("synap"), queues.worker(self.name, handle):
            until(lambda: (stats := queues.stats(self.name))["delayed"] or stats["dead_letters"])
        self.assertEqual(queues.stats(self.name)["delayed"], 1)

    def prepare_group(self, events: int) -> None:
        self.client.rooms.create(self.name)
        self.client.rooms.publish_all(self.name, [NewEvent(each) for each in range(events)])
        self.client.groups.create_exclusive(self.name, room=self.name)

    def record(self, event: Event) -> None:
        with self.client.transaction() as tx:
            tx.lists.add_last(f"{self.name}:seen", str(event.data))
            tx.commit_offset(event)

    def test_offset_of_a_group_without_members_is_guarded(self) -> None:
        self.prepare_group(2)

        def advance() -> None:
            with self.client.transaction() as tx:
                tx.require_committed_offset(self.name, 0, None)
                tx.groups.commit(self.name, {0: 1})

        advance()
        with self.assertRaises(TransactionAbortedError) as caught:
            advance()
        self.assertEqual(caught.exception.condition.committed_offset, 1)

    def test_ordered_worker_mixes_its_commits_with_those_of_transactions(self) -> None:
        self.prepare_group(60)

        def handle(event: Event) -> None:
            if event.data % 3 == 0:
                self.record(event)

        with self.assertNoLogs("synap"), self.client.groups.ordered_worker(self.name, handle):
            until(lambda: self.client.groups.committed_offset(self.name, 0) == 60)
        self.assertEqual(self.client.lists.range(f"{self.name}:seen"), [str(each) for each in range(0, 60, 3)])

    def test_ordered_worker_skips_the_events_that_another_member_has_committed(self) -> None:
        self.prepare_group(4)
        started: Queue[Event] = Queue()
        overtaken = threading.Event()
        self.addCleanup(overtaken.set)

        def handle(event: Event) -> None:
            started.put(event)
            overtaken.wait(LIMIT)
            self.record(event)

        with self.client.groups.ordered_worker(self.name, handle, member="a"):
            started.get(timeout=LIMIT)
            generation = self.client.command("group.offsets", group=self.name)["generation"]
            self.client.command(
                "group.commit", group=self.name, member_id="a", generation=generation, partition_id=0, offset=2
            )
            overtaken.set()
            until(lambda: self.client.groups.committed_offset(self.name, 0) == 4)
        self.assertEqual(self.client.lists.range(f"{self.name}:seen"), ["2", "3"])


def settle(tx: Transaction | AsyncTransaction, item: object) -> None:
    if isinstance(item, Delivery):
        tx.queues.ack(item)
    elif isinstance(item, GroupDelivery):
        tx.groups.ack(item)
    elif isinstance(item, Event):
        tx.commit_offset(item)


class ReturnedHandlerTest(ClientTest):
    """The handler of each kind of worker returns from its first attempt, whose transaction cannot commit."""

    def setUp(self) -> None:
        super().setUp()
        self.started: set[type] = set()
        with self.client.transaction() as tx:
            tx.queues.create(self.name, max_deliveries=1)
            tx.queues.publish(self.name, "job")
            tx.rooms.create(self.name)
            tx.rooms.publish(self.name, "event")
        self.client.groups.create_shared(self.name, "g", "first")
        self.client.groups.create_exclusive(self.name, room=self.name)

    def prepare(self, tx: Transaction | AsyncTransaction, item: object) -> bool:
        """Returns whether this is the first attempt."""
        if type(item) in self.started:
            return False
        self.started.add(type(item))
        settle(tx, item)
        tx.require_present("never set")
        return True

    def is_handled(self) -> bool:
        return len(self.started) == 3 and self.client.groups.committed_offset(self.name, 0) == 1

    def expect(self, error: type[Exception] | None, work: Callable[[], None]) -> None:
        if error:
            with self.assertLogs("synap", "WARNING") as logs:
                work()
            self.assertEqual([each.exc_info and each.exc_info[0] for each in logs.records], [error] * 3)
        else:
            with self.assertNoLogs("synap", "WARNING"):
                work()
        self.assertEqual(self.client.queues.stats(self.name)["dead_letters"], 1 if error else 0)

    def run_blocking(self, error: type[Exception] | None, finish: Callable[[Transaction, object], object]) -> None:
        client, name = self.client, self.name

        def handle(item: object) -> None:
            if self.prepare(tx := client.transaction(), item):
                finish(tx, item)

        def work() -> None:
            with (
                client.queues.worker(name, handle),
                client.groups.worker(name, "g", handle),
                client.groups.ordered_worker(name, handle),
            ):
                until(self.is_handled)

        self.expect(error, work)

    def run_asyncio(self, error: type[Exception] | None, finish: Callable[[AsyncTransaction], Any]) -> None:
        async def work() -> None:
            async def handle(item: object) -> None:
                if self.prepare(tx := client.transaction(), item):
                    await finish(tx)

            async with (
                AsyncSynap(self.server.url, timeout=LIMIT) as client,
                client.queues.worker(self.name, handle),
                client.groups.worker(self.name, "g", handle),
                client.groups.ordered_worker(self.name, handle),
            ):
                await eventually(self.is_handled)

        self.expect(error, lambda: asyncio.run(work()))

    def test_forgotten_commit_fails_the_attempt(self) -> None:
        self.run_blocking(RuntimeError, lambda tx, item: None)

    def test_abort_on_another_thread_fails_the_attempt(self) -> None:
        def finish(tx: Transaction, item: object) -> None:
            with ThreadPoolExecutor() as pool:
                pool.submit(tx.commit)

        self.run_blocking(TransactionAbortedError, finish)

    def test_caught_abort_fails_the_attempt(self) -> None:
        self.run_blocking(
            TransactionAbortedError, lambda tx, item: self.assertRaises(TransactionAbortedError, tx.commit)
        )

    def test_later_transaction_settles_the_item_after_an_abort(self) -> None:
        def finish(tx: Transaction, item: object) -> None:
            self.assertRaises(TransactionAbortedError, tx.commit)
            with self.client.transaction() as other:
                settle(other, item)

        self.run_blocking(None, finish)

    def test_discarded_transaction_does_not_matter_if_another_commits(self) -> None:
        def finish(tx: Transaction, item: object) -> None:
            with self.client.transaction() as other:
                settle(other, item)

        self.run_blocking(None, finish)

    def test_asyncio_commit_in_flight_fails_the_attempt(self) -> None:
        async def finish(tx: AsyncTransaction) -> None:
            asyncio.create_task(tx.commit()).add_done_callback(lambda task: task.exception())

        self.run_asyncio(TransactionAbortedError, finish)

    def test_asyncio_caught_abort_fails_the_attempt(self) -> None:
        async def finish(tx: AsyncTransaction) -> None:
            with suppress(TransactionAbortedError):
                await tx.commit()

        self.run_asyncio(TransactionAbortedError, finish)
