"""Each family of commands, on a connection that works."""

import json
import math
import re
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import quote

from synap import (
    Delivery,
    Event,
    Gap,
    InvalidRequestError,
    Joined,
    KeyEvent,
    Message,
    NewEvent,
    RejectedError,
    _commands,
    errors,
)

from .servers import CHECKOUT, LIMIT, ClientTest, take, until


class KeyTest(ClientTest):
    def test_any_key_keeps_any_text(self) -> None:
        keys = ["..", ".", "a/b", "%", "%2F", "?#", " ", "😀", "a\nb\0", '"']
        values = ["", "null", "1.0", '{"a": 1}', '{"value_base64":"eA=="}', "[1,2]", "😀", "\0\r\n", '"q"', "\\"]
        for key, value in zip(keys, values, strict=True):
            self.client.kv.set(key, value)
            self.assertEqual(self.client.kv.get(key), value)
        self.assertEqual(self.client.kv.get_all([*keys, "missing"]), dict(zip(keys, values, strict=True)))
        self.assertEqual(self.client.http("GET", "/api/v1/kv/" + quote("a/b", safe=""))["value"], "1.0")
        self.assertEqual(self.client.kv.delete_all(keys), len(keys))
        self.assertIsNone(self.client.kv.get(".."))

    def test_bytes_of_any_length_and_json_are_stored(self) -> None:
        for size in (0, 1, 125, 65_536, 1_000_000):
            value = (bytes(range(255, -1, -1)) * 4000)[:size]
            self.client.kv.set(self.name, value)
            self.assertEqual(self.client.kv.get_bytes(self.name), value)
        self.assertRaises(UnicodeDecodeError, self.client.kv.get, self.name)
        self.client.kv.set(self.name, [1, 2])
        self.assertEqual(self.client.kv.get_json(self.name), [1, 2])

    def test_conditions_decide_whether_a_key_is_written(self) -> None:
        kv, key = self.client.kv, self.name
        self.assertFalse(kv.set(key, "a", if_present=True))
        first = kv.set(key, "b", if_absent=True)
        self.assertFalse(kv.set(key, "c", if_absent=True))
        second = kv.set(key, "d", if_version=first.version)
        self.assertFalse(kv.set(key, "e", if_version=first.version))
        self.assertFalse(kv.delete(key, if_version=first.version))
        self.assertEqual(kv.get(key), "d")
        self.assertTrue(kv.delete(key, if_version=second.version))
        self.assertFalse(kv.exists(key))

    def test_time_to_live_is_in_seconds(self) -> None:
        kv, key = self.client.kv, self.name
        kv.set(key, "a", ttl=5000)
        kv.set(key, "b", keep_ttl=True)
        self.assertTrue(4000 < (kv.ttl(key) or 0) <= 5000)
        self.assertTrue(kv.persist(key))
        self.assertIsNone(kv.ttl(key))
        self.assertTrue(kv.expire(key, 0.0001))
        until(lambda: not kv.exists(key))

    def test_many_keys_are_listed_and_read(self) -> None:
        values = {f"{self.name}:{i}": str(i) for i in range(600)}
        self.client.kv.set_all(values)
        self.client.http("PUT", f"/api/v1/kv/{self.name}:%FF", body=b"its name is not text")
        self.assertCountEqual(self.client.kv.scan(f"{self.name}:*"), values)
        self.assertEqual(self.client.kv.get_all(values), values)

    def test_get_all_returns_stored_json_unchanged_and_in_order(self) -> None:
        texts = ["null", '{ "a": [1.50, "]"],\n"b": 1e3 }', "-0", "true", "12345678901234567890", "[]", "plain"]
        values = {f"{self.name}:{i}": texts[i % len(texts)] for i in range(250)}
        self.client.kv.set_all(values)
        found = self.client.kv.get_all([self.name, *values])
        self.assertEqual(list(found.items()), list(values.items()))
        self.client.kv.set(self.name, b"\xff")
        self.assertRaises(UnicodeDecodeError, self.client.kv.get_all, [self.name])

    def test_get_all_reads_more_than_one_reply_can_hold(self) -> None:
        values = {f"{self.name}:{i}": f"{i:x>1000000}" for i in range(40)}
        for key, value in values.items():
            self.client.kv.set(key, value)
        self.assertTrue(self.client.kv.get_all(values) == values)
        self.client.kv.delete_all(values)

    def test_threads_share_a_client(self) -> None:
        self.client.kv.set(self.name, 2**60)
        with ThreadPoolExecutor(8) as pool:
            sums = pool.map(self.client.kv.increment, [self.name] * 400)
        self.assertCountEqual(sums, range(2**60 + 1, 2**60 + 401))

    def test_watch_reports_values_and_removals(self) -> None:
        with self.client.kv.watch(self.name) as changes:
            self.client.durable().kv.set(self.name, b"\xff")
            self.client.kv.delete(self.name)
            seen = [take(changes, KeyEvent) for _ in range(2)]
        self.assertEqual([(each.event, each.data) for each in seen], [("set", b"\xff"), ("del", None)])

    def test_limiter_refuses_above_its_rate(self) -> None:
        taken = [self.client.limits.take(self.name, 2, 7200) for _ in range(3)]
        self.assertEqual([bool(each) for each in taken], [True, True, False])
        self.assertTrue(3000 < taken[2].retry_after <= 3600)
        self.assertEqual(self.client.limits.take(self.name, 2, 7200, quantity=3).retry_after, math.inf)


class AckAllTest(ClientTest):
    def received(self, queue: str, count: int) -> list[Delivery]:
        self.client.queues.create(queue, lease_ms=600_000)
        self.client.queues.publish_all(queue, range(count))
        return self.client.queues.receive(queue, count)

    def acked(self) -> object:
        return self.client.queues.stats(self.name)["acked"]

    def test_full_batch_is_acknowledged_and_nothing_of_a_larger_one(self) -> None:
        deliveries = self.received(self.name, 1000)
        self.client.queues.ack_all([])
        self.assertRaises(InvalidRequestError, self.client.queues.ack_all, [*deliveries, deliveries[0]])
        self.assertEqual(self.acked(), 0)
        self.client.queues.ack_all(iter(deliveries))
        self.assertEqual(self.acked(), 1000)

    def test_each_refused_receipt_is_reported_and_the_others_are_acknowledged(self) -> None:
        _, released, done, _ = deliveries = self.received(self.name, 4)
        self.client.queues.nack(released, release=True)
        self.client.queues.ack(done)
        with self.assertRaises(RejectedError) as raised:
            self.client.queues.ack_all(deliveries)
        codes = {receipt: error.code for receipt, error in (raised.exception.refused or {}).items()}
        self.assertEqual(codes, {released.receipt: "LEASE_LOST", done.receipt: "MESSAGE_NOT_FOUND"})
        self.assertEqual((raised.exception.code, self.acked()), ("LEASE_LOST", 3))

    def test_deliveries_of_several_queues_are_refused(self) -> None:
        own, other = self.received(self.name, 2), self.received(f"{self.name}-other", 2)
        self.assertRaises(ValueError, self.client.queues.ack_all, [own[0], other[1]])
        self.assertEqual(self.acked(), 0)

    def test_transaction_acknowledges_all_or_none(self) -> None:
        deliveries = self.received(self.name, 3)
        self.client.queues.nack(deliveries[2], release=True)
        with self.assertRaisesRegex(RejectedError, "LEASE_LOST"), self.client.transaction() as tx:
            tx.queues.ack_all(deliveries)
        self.assertEqual(self.acked(), 0)
        with self.client.transaction() as tx:
            tx.queues.ack_all(deliveries[:2])
        self.assertEqual(self.acked(), 2)


class MessageTest(ClientTest):
    def test_internal_queue_and_room_need_force(self) -> None:
        name = "{logs}:" + self.name
        for family in (self.client.queues, self.client.rooms):
            family.create(name)
            with self.assertRaisesRegex(Exception, "needs force"):
                family.delete(name)
            family.delete(name, force=True)

    def test_message_is_returned_rejected_and_redriven(self) -> None:
        queues, name = self.client.queues, self.name
        self.assertTrue(queues.create(name, max_deliveries=5))
        queues.publish(name, [1, 2], dedup_id="a", headers={"h": "v"}, priority=9)
        self.assertTrue(queues.publish(name, "again", dedup_id="a").duplicate)
        queues.publish_all(name, [b"\xff", "text"])
        first, second, third = queues.receive(name, 5)
        self.assertEqual(
            (first.json(), first.headers, second.payload, third.text), ([1, 2], {"h": "v"}, b"\xff", "text")
        )
        queues.ack(first)
        queues.nack(second, delay=0)
        queues.reject(third, error="no")
        [again] = queues.receive(name, wait=10)
        self.assertEqual((again.payload, again.delivery_count, again.redelivered), (b"\xff", 2, True))
        with self.fails(RejectedError, "LEASE_LOST"):
            queues.extend(second, 5)
        self.assertEqual([letter["error"] for letter in queues.dead_letters(name)], ["no"])
        queues.redrive(name, third.message_id)
        self.assertEqual([each.text for each in queues.receive(name, wait=10)], ["text"])
        queues.delete(name)
        with self.fails(RejectedError, "QUEUE_NOT_FOUND"):
            queues.stats(name)

    def test_events_keep_their_data_and_their_cause(self) -> None:
        rooms, room = self.client.rooms, self.name
        rooms.create(room, retention={"count": 100})
        placed = rooms.publish(room, {"total": 12}, type="placed", key="k", metadata={"correlation_id": room})
        paid = rooms.publish(room, "42", caused_by=rooms.get(room, placed.offset))
        rooms.publish_all(room, [NewEvent(b"\xff"), NewEvent(None), NewEvent([1, 2])])
        page = rooms.read(room, 0, limit=4)
        self.assertEqual([event.data for event in page.events], [{"total": 12}, "42", b"\xff", None])
        self.assertEqual((page.events[0].type, page.events[0].key, page.more), ("placed", "k", True))
        self.assertEqual([event.data for event in rooms.read(room, page.next_offset).events], [[1, 2]])
        self.assertEqual([event.id for event in rooms.descendants(placed.id)], [paid.id])
        self.assertEqual([event.id for event in rooms.correlated(room)], [placed.id, paid.id])

    def test_batch_reaches_the_partitions_of_its_keys(self) -> None:
        topics, topic = self.client.topics, self.name
        topics.create(topic, 4)
        self.assertEqual(topics.publish_all(topic, []), [])
        events = [NewEvent(b"\xff" if i == 0 else {"i": i}, key=f"k{i % 7}") for i in range(20)]
        published = topics.publish_all(topic, events[:10])
        with self.client.transaction() as tx:
            later = tx.topics.publish_all(topic, events[10:])
        for event, place in zip(events, published + later.value, strict=True):
            stored = self.client.rooms.get(f"{topic}/{place.partition}", place.offset)
            self.assertEqual((stored.key, stored.data), (event.key, event.data))
            self.assertEqual(topics.publish(topic, "next", key=event.key).partition, place.partition)

    def test_bytes_that_are_json_come_back_exactly_from_each_read(self) -> None:
        rooms, room = self.client.rooms, self.name
        sent = [b'{ "data": 1.50, "a": "}" }', b"[ ]", b"1E5", b"null", b"text", b"\xff"]
        events, messages = rooms.follow(room, create=True), self.client.pubsub.subscribe(room)
        self.client.groups.create_shared(room, "g")
        rooms.publish_all(room, [NewEvent(each, headers={"data": "}"}) for each in sent])
        for each in sent:
            self.client.pubsub.publish(room, each)
        self.assertEqual([take(events, Event).data_bytes for _ in sent], sent)
        self.assertEqual([event.data_bytes for event in rooms.read(room).events], sent)
        self.assertEqual([each.data_bytes for each in self.client.groups.receive(room, "g", "c", 10)], sent)
        self.assertEqual([take(messages, Message).payload_bytes for _ in sent], sent)

    def test_deleted_room_ends_its_subscription_after_the_last_event(self) -> None:
        self.client.rooms.create(self.name)
        self.client.rooms.publish(self.name, 1)
        events = self.client.rooms.follow(self.name, "first")
        self.assertEqual(take(events, Event).data, 1)
        self.client.rooms.delete(self.name)
        with self.fails(RejectedError, "ROOM_NOT_FOUND"):
            events.get(LIMIT)
        with self.fails(RejectedError, "ROOM_NOT_FOUND"):
            self.client.rooms.follow(self.name)

    def test_subscriber_receives_json_and_bytes(self) -> None:
        payloads: list[object] = [{"a": 1}, "42", b"\xff", None, [1, 2], False]
        with self.client.pubsub.subscribe(f"{self.name}.>") as messages:
            for payload in payloads:
                self.assertEqual(self.client.pubsub.publish(f"{self.name}.eu", payload, metadata={"m": "v"}), 1)
            self.assertEqual(
                [messages.get(LIMIT) for _ in payloads],
                [Message(f"{self.name}.eu", each, {"m": "v"}) for each in payloads],
            )
            self.assertIsNone(messages.get(0))
        self.assertEqual(self.client.pubsub.publish(f"{self.name}.eu", 1), 0)

    def test_slow_subscriber_is_told_what_was_dropped(self) -> None:
        messages = self.client.pubsub.subscribe(self.name, policy="drop-oldest", buffer=2)
        self.client._call.each("pubsub.publish", [{"topic": self.name, "payload": "x" * 100_000}] * 120)
        self.assertLessEqual(len(messages._events), 3)
        received = dropped = 0
        while received + dropped < 120:
            item = messages.get(LIMIT)
            self.assertIsNotNone(item)
            received += isinstance(item, Message)
            dropped += (item.count or 0) if isinstance(item, Gap) else 0
        self.assertGreater(dropped, 0)

    def test_members_see_each_other(self) -> None:
        ann = self.client.rooms.follow(self.name, create=True, member="ann")
        self.distant.presence.join(self.name, "bob", {"age": 7})
        self.assertEqual([take(ann, Joined) for _ in range(2)], [Joined("ann", None, 1), Joined("bob", {"age": 7}, 2)])
        self.assertEqual([each.member for each in self.client.presence.list(self.name)], ["ann", "bob"])

    def test_log_lines_reach_a_tail(self) -> None:
        self.assertEqual([self.client.logs.create_project("python", name="Python") for _ in range(2)], [True, False])
        tail = self.client.subscribe("logs.subscribe", project="python", from_="first")
        self.assertEqual(self.client.logs.send("python", ["one", {"level": "warn", "msg": "two"}]).accepted, 2)
        self.assertEqual([take(tail, dict)["record"]["message"] for _ in range(2)], ["one", "two"])


class RequestTest(ClientTest):
    def test_only_a_chosen_request_id_becomes_data(self) -> None:
        self.client.jobs.create_type("ids")
        run = self.client.jobs.run("ids")
        self.assertEqual(run.correlation_id, run.id)
        self.assertEqual(self.client.command("jobs.run", type="ids", request_id="chosen")["correlation_id"], "chosen")

    def test_wrong_input_leaves_the_connection_open(self) -> None:
        self.client.connect()
        states: list[str] = []
        self.client.on_state(states.append)
        with self.fails(InvalidRequestError, "BODY_TOO_LARGE"):
            self.client.kv.set(self.name, "x" * 5_000_000)
        with self.fails(InvalidRequestError, "UNKNOWN_COMMAND"):
            self.client.command("kv.nothing")
        self.assertRaises(ValueError, self.client.rooms.publish, self.name, math.nan)
        self.assertRaises(ValueError, self.client.kv.set, "\ud800", "half a character")
        for unreadable in (json.loads("[" * 61 + "]" * 61), 10**400, {"é" * 33_000: 1}):
            self.assertRaises(ValueError, self.client.rooms.publish, self.name, unreadable)
        self.assertRaises(ValueError, self.client.command, "stream.publish", room=self.name, data={"7": 1, 7: 2})
        for readable in (json.loads("[" * 60 + "]" * 60), 1 - 10**400, {"a" * 65_535: 1}):
            self.assertEqual(self.client.pubsub.publish(self.name, [[readable]]), 0)
        self.assertRaises(TypeError, self.client.kv.delete_all, "one key")
        with self.assertRaisesRegex(InvalidRequestError, "max_deliverys"):
            self.client.queues.create(self.name, max_deliverys=3)
        self.assertEqual(states, [])

    def test_http_sends_and_returns_json_and_bytes(self) -> None:
        http, path = self.client.http, f"/api/v1/kv/{self.name}😀"
        self.assertTrue(http("PUT", path, body=b"\xff", query={"nx": True, "ttl": None})["created"])
        self.assertEqual(http("GET", path, query={"raw": True}), b"\xff")
        http("PUT", path, body={"value": "text"})
        self.assertEqual(self.client.kv.get(f"{self.name}😀"), "text")
        self.assertIsNone(http("DELETE", path))
        with self.assertRaises(RejectedError) as caught:
            http("GET", path)
        self.assertEqual((caught.exception.code, caught.exception.status), ("KEY_NOT_FOUND", 404))

    def test_client_numbers_the_commands_that_the_server_executes_once(self) -> None:
        names = set(self.client.command("command.list")["commands"])
        self.assertLessEqual(_commands.READS | _commands.IDEMPOTENT | _commands.TAKES, names)
        numbered = set()
        for name in names:
            envelope = {"command": name, "payload": {}, "session": "ab" * 16, "number": 1}
            if self.client.http("POST", "/api/v1/command", body=envelope)["code"] != "NOT_SUPPORTED":
                numbered.add(name)
        self.assertEqual(numbered, _commands.NUMBERED)

    def test_errors_have_the_classes_of_the_server(self) -> None:
        source = CHECKOUT / "protocol/src/main/java/io/synap/protocol/error/ErrorCode.java"
        kinds = dict(re.findall(r"(\w+)\(\s*Kind\.(\w+),", source.read_text()))
        self.assertIn("NO_LEADER", kinds)
        for code, kind in kinds.items():
            self.assertIn(kind, type(errors.server_error(code, "")).__name__.upper(), code)
