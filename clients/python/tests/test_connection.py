"""Connections that break, fall silent or are refused."""

import asyncio
import json
import socket
import ssl
import subprocess
import threading
import time
import unittest
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from shutil import which
from unittest.mock import patch

from synap import (
    AsyncSynap,
    Event,
    Gap,
    IndeterminateError,
    InvalidRequestError,
    Joined,
    KeyEvent,
    Message,
    NewEvent,
    RejectedError,
    Synap,
    SynapError,
    UnavailableError,
)
from synap._calls import Call, Calls
from synap._websocket import WebSocket

from .servers import BACKOFF, LIMIT, ClientTest, Proxy, Server, take, temporary_folder, until


def refuse(calls: Calls, call: Call) -> None:
    calls.answered({"request_id": call.id, "success": False, "code": "SHARD_MOVING", "error": "retry later"}, "")


class CallTest(ClientTest):
    def test_write_whose_answer_is_lost_happens_once(self) -> None:
        self.client.queues.create(self.name)
        self.client.rooms.create(self.name)
        states: list[str] = []
        self.distant.on_state(states.append)
        self.proxy.cut_at = b"request_id"
        self.assertEqual(self.distant.kv.increment(self.name), 1)
        self.assertEqual(states, ["connecting", "connected", "reconnecting", "connected"])
        self.proxy.cut_at = b"request_id"
        self.assertEqual(self.distant.queues.publish(self.name, "a").message_id, "1")
        self.proxy.cut_at = b"request_id"
        self.assertEqual(self.distant.rooms.publish(self.name, "a").offset, 0)
        self.proxy.cut_at = b"request_id"
        self.assertEqual(self.distant.kv.get(self.name), "1")
        self.distant.close()
        self.assertEqual((states.count("reconnecting"), states[-1]), (4, "closed"))

    def test_original_that_arrives_after_its_retry_changes_nothing(self) -> None:
        def deliver(message: bytes | None) -> str | None:
            headers = {"content-type": "application/json"}
            request = urllib.request.Request(f"{self.server.url}/api/v1/command", message, headers)
            with urllib.request.urlopen(request, timeout=LIMIT) as response:
                code: str | None = json.load(response)["code"]
                return code

        self.client.queues.create(self.name)
        calls = Calls(lambda: None, BACKOFF, 1024)
        calls.add(Call("kv.del", {"key": self.name}))
        calls.add(Call("queue.pause", {"queue": self.name}))
        originals = list(iter(calls.next_message, None))
        calls.connection_lost("the test has ended it")
        self.assertEqual([deliver(retry) for retry in iter(calls.next_message, None)], [None, None])
        self.client.kv.set(self.name, "later")

        self.assertEqual([deliver(each) for each in originals], [None, "SESSION_NUMBER_PASSED"])
        self.assertEqual(self.client.kv.get(self.name), "later")

    def test_refused_write_is_not_executed_after_a_later_one(self) -> None:
        connection = self.open_websocket()
        websocket, calls = WebSocket(), Calls(lambda: None, (0, 0), 1024)

        def deliver(message: bytes | None) -> None:
            websocket.send(message or b"")
            connection.sendall(websocket.unsent)
            websocket.unsent.clear()
            while (reply := next(websocket.messages(), None)) is None:
                websocket.feed(connection.recv(4096))
            calls.answered(json.loads(reply), reply)

        first, second = (Call("kv.set", {"key": self.name, "value": value}) for value in "12")
        calls.add(first)
        calls.add(second)
        _, later = iter(calls.next_message, None)
        refuse(calls, first)
        deliver(later)
        calls.release_due()
        deliver(calls.next_message())

        self.assertEqual(self.client.kv.get(self.name), "2")
        self.assertEqual([each.error and each.error.code for each in (first, second)], ["SESSION_NUMBER_PASSED", None])

    def open_websocket(self) -> socket.socket:
        connection = socket.create_connection(("127.0.0.1", self.server.port), LIMIT)
        self.addCleanup(connection.close)
        connection.sendall(
            b"GET /ws HTTP/1.1\r\nHost: localhost\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
            b"Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\nSec-WebSocket-Version: 13\r\n\r\n"
        )
        with connection.makefile("rb") as response:
            self.assertIn(b" 101 ", b"".join(iter(response.readline, b"\r\n")))
        return connection

    def test_refused_writes_are_retried_in_order_and_before_new_ones(self) -> None:
        calls = Calls(lambda: None, (LIMIT, LIMIT), 1024)
        first, second, third = (Call("kv.set", {"key": self.name, "value": value}) for value in "123")
        calls.add(first)
        calls.add(second)
        self.assertEqual(len(list(iter(calls.next_message, None))), 2)
        with patch("synap._calls.pause", side_effect=[LIMIT, 0]):
            refuse(calls, first)
            calls.add(third)
            self.assertIsNone(calls.next_message())
            refuse(calls, second)
        calls.release_due()
        self.assertEqual([json.loads(each)["number"] for each in iter(calls.next_message, None)], [1, 2, 3])

    def test_only_job_commands_are_retried_until_their_feature_is_ready(self) -> None:
        calls = Calls(lambda: None, (0, 0), 1024)
        start, publish = Call("jobs.run", {"type": "mail"}), Call("queue.publish", {"queue": self.name})
        calls.add(start)
        calls.add(publish)
        self.assertEqual(len(list(iter(calls.next_message, None))), 2)
        for call in (start, publish):
            calls.answered({"request_id": call.id, "success": False, "code": "FEATURE_NOT_READY", "error": "wait"}, "")
        calls.release_due()
        self.assertEqual([json.loads(each)["command"] for each in iter(calls.next_message, None)], ["jobs.run"])

    def test_hook_that_refuses_a_retry_leaves_the_outcome_unknown(self) -> None:
        calls, call = Calls(lambda: None, BACKOFF, 1024), Call("stream.publish", {"room": self.name})
        calls.add(call)
        calls.next_message()
        calls.connection_lost("the test has ended it")
        calls.next_message()
        calls.answered({"request_id": call.id, "success": False, "code": "HOOK_FAILED", "error": "no answer"}, "")
        self.assertIsInstance(call.error, IndeterminateError)

    def test_write_that_the_member_could_not_repeat_is_not_repeated(self) -> None:
        self.proxy.renamed_error = (b"QUEUE_NOT_FOUND", b"LEADER_LOST")
        with self.fails(IndeterminateError, "LEADER_LOST"):
            self.distant.queues.publish(self.name, "a")

    def test_idempotent_write_is_not_repeated_after_later_writes(self) -> None:
        self.proxy.renamed_error = (b"QUEUE_NOT_FOUND", b"LEADER_LOST")
        with self.fails(IndeterminateError, "LEADER_LOST"):
            self.distant.command("queue.pause", queue=self.name)

    def test_member_without_a_leader_is_left_for_the_next_address(self) -> None:
        self.proxy.renamed_error = (b"QUEUE_NOT_FOUND", b"NO_LEADER")
        client = self.closing(Synap([self.proxy.url, self.server.url], timeout=LIMIT, backoff=BACKOFF))
        with self.fails(RejectedError, "QUEUE_NOT_FOUND"):
            client.queues.publish(self.name, "a")

    def test_command_without_a_session_has_an_unknown_outcome(self) -> None:
        messages = self.client.pubsub.subscribe(self.name)
        self.proxy.cut_at = b"request_id"
        with self.fails(IndeterminateError, "CONNECTION_LOST"):
            self.distant.pubsub.publish(self.name, 1)
        self.distant.pubsub.publish(self.name, 2)
        self.assertEqual([take(messages, Message).payload for _ in range(2)], [1, 2])
        self.proxy.cut_at = b"HTTP"
        with self.fails(IndeterminateError, "CONNECTION_LOST"):
            self.distant.http("POST", f"/api/v1/kv/{self.name}/incr")

    def test_timeout_says_whether_a_write_can_have_happened(self) -> None:
        hasty = self.distant.within(0.2)
        self.distant.connect()
        self.proxy.drops_answers = True
        with self.fails(UnavailableError, "DEADLINE_PASSED"):
            hasty.kv.get(self.name)
        with ThreadPoolExecutor(1) as pool:
            write = pool.submit(self.distant.kv.increment, self.name)
            until(lambda: self.client.kv.exists(self.name))
            with self.proxy.outage(self.distant):
                with self.fails(UnavailableError, "NOT_CONNECTED"):
                    hasty.kv.increment(self.name, 100)
                self.proxy.drops_answers = False
            self.assertEqual(write.result(), 1)
        self.assertEqual(self.distant.kv.get(self.name), "1")

    def test_writes_without_an_answer_have_an_unknown_outcome(self) -> None:
        self.distant.connect()
        self.proxy.drops_answers = True
        # The writes must be sent before the deadline, also if the process stalls.
        hasty = self.distant.within(4)
        with ThreadPoolExecutor(2) as pool:
            writes = (pool.submit(hasty.kv.increment, self.name), pool.submit(hasty.queues.create, self.name))
        for write in writes:
            with self.fails(IndeterminateError, "DEADLINE_PASSED"):
                write.result()

    def test_replica_is_left_for_the_next_address(self) -> None:
        self.proxy.renamed_error = (b"QUEUE_NOT_FOUND", b"READ_ONLY")
        with self.fails(UnavailableError, "READ_ONLY"):
            self.distant.queues.publish(self.name, "a")
        client = self.closing(Synap([self.proxy.url, self.server.url], timeout=LIMIT, connect_timeout=LIMIT))
        with self.fails(RejectedError, "QUEUE_NOT_FOUND"):
            client.queues.publish(self.name, "a")

    def test_heartbeat_leaves_a_silent_server_for_the_next(self) -> None:
        urls = [self.proxy.url, self.server.url]
        client = self.closing(Synap(urls, heartbeat=0.2, timeout=LIMIT))
        client.connect()
        self.proxy.drops_answers = True
        self.assertEqual(client.kv.increment(self.name), 1)

    def test_call_above_the_limit_of_the_server_is_not_repeated(self) -> None:
        client = self.closing(Synap(self.server.url, message_bytes_max=10_000_000, timeout=LIMIT, backoff=BACKOFF))
        with self.assertRaisesRegex(SynapError, "BODY_TOO_LARGE"):
            client.kv.set(self.name, "x" * 4_300_000)
        self.assertFalse(client.kv.exists(self.name))

    def test_address_that_refuses_is_named_or_skipped(self) -> None:
        with socket.socket() as unused:
            unused.bind(("127.0.0.1", 0))
            address = f"127.0.0.1:{unused.getsockname()[1]}"
            with self.assertRaisesRegex(UnavailableError, f"NOT_CONNECTED: .*{address}"):
                self.closing(Synap(address)).http("GET", "/health")
            client = self.closing(Synap([address, self.server.url], timeout=LIMIT))
            client.kv.set(self.name, "a")
            self.assertEqual(client.http("GET", f"/api/v1/kv/{self.name}")["value"], "a")

    def test_redirect_is_not_a_success(self) -> None:
        with socket.create_server(("127.0.0.1", 0)) as listener, ThreadPoolExecutor(1) as pool:
            client = self.closing(Synap(f"127.0.0.1:{listener.getsockname()[1]}", timeout=LIMIT))
            deleted = pool.submit(client.http, "DELETE", f"/api/v1/kv/{self.name}")
            with listener.accept()[0] as connection:
                connection.sendall(b"HTTP/1.1 308 Permanent Redirect\r\nLocation: /\r\nContent-Length: 0\r\n\r\n")
                with self.assertRaisesRegex(SynapError, "HTTP 308"):
                    deleted.result()

    def test_pop_is_not_repeated_after_the_server_has_forgotten_its_session(self) -> None:
        calls = Calls(lambda: None, BACKOFF, 4_000_000)
        pop = Call("list.blpop", {"keys": [self.name], "wait_ms": 3_600_000})
        calls.add(pop)
        for _ in range(2):
            self.assertIsNotNone(calls.next_message())
            calls.connection_lost("cut")
        with patch("synap._calls.time") as clock:
            clock.monotonic.return_value = time.monotonic() + 600
            self.assertIsNone(calls.next_message())
        self.assertIsInstance(pop.error, IndeterminateError)

    def test_calls_that_wait_do_not_block_others(self) -> None:
        self.client.queues.create(self.name)
        with ThreadPoolExecutor(70) as pool:
            waiting = [pool.submit(self.client.queues.receive, self.name, wait=30) for _ in range(70)]
            until(lambda: len(self.client._call.link.calls.open) >= 48)
            self.client.queues.publish_all(self.name, range(70))
            self.assertCountEqual([each.result()[0].json() for each in waiting], range(70))

    def test_close_ends_iteration_calls_and_threads(self) -> None:
        before = set(threading.enumerate())
        messages = self.client.pubsub.subscribe(self.name)
        with ThreadPoolExecutor(1) as pool:
            rest = pool.submit(lambda: list(messages))
            self.client.close()
            self.assertEqual(rest.result(LIMIT), [])
        with self.fails(InvalidRequestError, "CLIENT_CLOSED"):
            self.client.kv.get(self.name)
        until(lambda: set(threading.enumerate()) <= before)

    def test_listener_that_calls_the_client_is_refused(self) -> None:
        self.client.on_state(lambda _: self.client.kv.get(self.name))
        with self.assertLogs("synap", "ERROR") as logs:
            self.client.connect()
        self.assertIn("WOULD_BLOCK", logs.output[0])

    def test_wrong_options_are_refused_at_once(self) -> None:
        for url in ("redis://localhost", "http://", "http://ann:secret@localhost", "localhost:port", ()):
            self.assertRaises(ValueError, Synap, url)
        with self.assertRaises(ValueError) as caught:
            Synap("ws://localhost/ws?access_token=secret")
        self.assertNotIn("secret", str(caught.exception))
        self.assertRaises(ValueError, Synap, self.server.url, user="ann")
        self.assertRaises(ValueError, Synap, self.server.url, ssl_context=ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT))
        self.assertRaises(ValueError, self.client.within, 601)


class SubscriptionTest(ClientTest):
    def test_room_continues_without_gap_or_duplicate_in_a_bounded_buffer(self) -> None:
        events = self.distant.rooms.follow(self.name, create=True, buffer=8)
        with self.proxy.outage(self.distant):
            self.client.rooms.publish_all(self.name, map(NewEvent, range(200)))
        for number in range(200):
            if number % 45 == 0:
                until(lambda: len(events._events) >= 4)
                self.proxy.cut()
            self.assertLessEqual(len(events._events), 8)
            self.assertEqual(take(events, Event).data, number)

    def test_subscription_that_was_open_continues_after_limit_reached(self) -> None:
        self.proxy.renamed_error = (b"ROOM_NOT_FOUND", b"LIMIT_REACHED")
        with self.fails(RejectedError, "LIMIT_REACHED"):
            self.distant.rooms.follow(self.name)
        self.client.rooms.create(self.name)
        events = self.distant.rooms.follow(self.name)
        with self.assertLogs("synap", "WARNING") as logs:
            self.client.rooms.delete(self.name)
            until(lambda: events._failures >= 3 or events._ended)
        self.assertEqual(len(logs.output), 1)
        self.client.rooms.create(self.name)
        self.client.rooms.publish(self.name, "again")
        self.assertEqual(next(each for each in events if isinstance(each, Event)).data, "again")

    def test_opening_resets_the_backoff_unless_a_resource_was_exhausted(self) -> None:
        def failures_after(code: bytes) -> int:
            with self.distant.rooms.follow(self.name, create=True) as events:
                self.proxy.renamed_error = (b"ROOM_NOT_FOUND", code)
                opening = events._name
                self.client.rooms.delete(self.name)
                until(lambda: events._name != opening and events._is_open)
                return events._failures

        self.assertEqual([failures_after(code) for code in (b"NO_LEADER", b"OVERLOADED", b"DISK_FULL")], [0, 1, 1])

    def test_cursor_is_that_of_the_last_event_taken(self) -> None:
        self.client.rooms.create(self.name)
        self.client.rooms.publish_all(self.name, map(NewEvent, "abc"))
        with self.client.rooms.follow(self.name, "first") as events:
            until(lambda: len(events._events) == 3)
            next(events)
        self.assertEqual(take(self.client.rooms.follow(self.name, cursor=events.cursor), Event).data, "b")

    def test_events_removed_during_an_outage_are_a_gap(self) -> None:
        events = self.distant.rooms.follow(self.name, create=True)
        with self.proxy.outage(self.distant):
            self.client.rooms.publish_all(self.name, map(NewEvent, "abc"))
            self.client.command("stream.xtrim", room=self.name, count=1)
        self.assertEqual(events.get(LIMIT), Gap("removed"))
        self.assertEqual(take(events, Event).data, "c")

    def test_watch_repeats_no_change_of_an_operation_that_was_cut(self) -> None:
        keys = [f"{{{self.name}}}{number}" for number in range(6)]
        changes = self.distant.kv.watch(f"{{{self.name}}}*")
        # Keys of one shard that expire together are one operation, and only its last change has a cursor.
        self.proxy.cut_at = b'3","event":"expired"'
        self.client.command("kv.mset", pairs=[{"key": key, "value": "v", "ttl_ms": 20} for key in keys])
        seen = [take(changes, KeyEvent) for _ in range(12)]
        self.assertCountEqual([each.key for each in seen if each.event == "expired"], keys)
        self.assertIsNone(self.proxy.cut_at)

    def test_watch_and_topic_continue_and_channel_and_presence_report_a_gap(self) -> None:
        self.client.topics.create(self.name, 2)
        changes = self.distant.kv.watch(self.name)
        topic = self.distant.subscribe("topic.subscribe", topic=self.name)
        messages = self.distant.pubsub.subscribe(self.name)
        members = self.distant.presence.join(self.name, "ann", watch=True)
        take(members, Joined)
        for value in "abc":
            with self.proxy.outage(self.distant):
                self.client.kv.set(self.name, value)
                self.client.topics.publish(self.name, value)
            self.assertEqual(take(changes, KeyEvent).value, value)
            self.assertEqual(take(topic, dict)["data"], value)
            self.assertEqual(messages.get(LIMIT), Gap("disconnected"))
            self.assertEqual(members.get(LIMIT), Gap("presence"))
        self.client.pubsub.publish(self.name, "again")
        self.assertEqual(take(messages, Message).payload, "again")
        with self.proxy.outage(self.distant):
            self.client.topics.grow_to(self.name, 3)
            self.client.command("topic.publish", topic=self.name, partition_id=2, event="e", data="added")
        self.assertEqual(take(topic, dict)["data"], "added")


@unittest.skipUnless(which("openssl"), "openssl, which makes the certificate, is not installed")
class SecureServerTest(unittest.TestCase):
    """One server with TLS and accounts, which is also the one that is killed."""

    KEY = "a-key-for-this-test"
    server: Server
    context: ssl.SSLContext

    @classmethod
    def setUpClass(cls) -> None:
        folder = temporary_folder()
        command = """openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=localhost
            -addext subjectAltName=IP:127.0.0.1 -keyout key -out certificate"""
        subprocess.run(command.split(), cwd=folder, check=True, capture_output=True)
        tls = ("tls.http=true", f"tls.certificate={folder / 'certificate'}", f"tls.key={folder / 'key'}")
        cls.server = Server(*tls, "persistence.fsync=always", env={"SYNAP_AUTH_ADMIN_KEY": cls.KEY})
        cls.addClassCleanup(cls.server.kill)
        cls.context = ssl.create_default_context(cafile=folder / "certificate")

    def setUp(self) -> None:
        self.address = f"127.0.0.1:{self.server.port}"
        self.client = Synap(
            self.address, token=lambda: self.KEY, ssl_context=self.context, timeout=LIMIT, backoff=BACKOFF
        )
        self.addCleanup(self.client.close)

    def test_jobs_are_declared_and_cancelled_without_the_permission_to_read(self) -> None:
        grants = [{"resource": "queue:{logs}:jobs:mail", "actions": ["configure", "write"]}]
        key = self.client.command("apikey.create", name="producer", permissions=grants)["key"]["key"]
        with Synap(self.address, token=key, ssl_context=self.context, timeout=LIMIT) as producer:
            for _ in range(2):
                self.assertEqual(producer.jobs.declare_type("mail").queue, "{logs}:jobs:mail")
                self.assertFalse(producer.jobs.declare_schedule("digest", "mail", "@yearly").paused)
                self.assertEqual(producer.jobs.run("mail", key="k").id, "mail:k")
            self.assertEqual(producer.jobs.cancel("mail:k").status, "unknown")
        self.assertEqual(self.client.jobs.get_run("mail:k").status, "cancelled")

    def test_large_values_pass_in_both_directions_at_once(self) -> None:
        def echo(key: str) -> bool:
            self.client.kv.set(key, key * 500_000)
            return self.client.kv.get(key) == key * 500_000

        with ThreadPoolExecutor(4) as pool:
            self.assertTrue(all(pool.map(echo, "abcd")))

    def test_asyncio_client_uses_tls_and_an_async_token_source(self) -> None:
        async def token() -> str:
            return self.KEY

        async def main() -> None:
            async with AsyncSynap(self.address, token=token, ssl_context=self.context, timeout=LIMIT) as client:
                await client.kv.set("asyncio", "x" * 500_000)
                self.assertEqual(len((await client.http("GET", "/api/v1/kv/asyncio"))["value"]), 500_000)
            async with AsyncSynap(self.address, token="wrong", ssl_context=self.context, timeout=LIMIT) as client:
                await client.connect()

        self.assertRaisesRegex(InvalidRequestError, "WRONG_CREDENTIALS", asyncio.run, main())

    def test_token_function_may_exceed_the_connect_timeout(self) -> None:
        def token() -> str:
            time.sleep(1.2)
            return self.KEY

        with Synap(self.address, token=token, ssl_context=self.context, timeout=LIMIT, connect_timeout=1) as client:
            client.connect()

    def test_token_function_runs_on_the_thread_of_an_http_call(self) -> None:
        local = threading.local()
        local.token = self.KEY
        with Synap(self.address, token=lambda: local.token, ssl_context=self.context, timeout=LIMIT) as client:
            self.assertEqual(client.http("GET", "/api/v1/auth/me")["username"], "key:admin")

    @patch("synap._http.TOKEN_FUNCTION_SECONDS_MAX", 0.2)
    def test_token_function_that_hangs_is_called_again(self) -> None:
        hangs, released = iter([True]), threading.Event()
        self.addCleanup(released.set)

        def token() -> str:
            if next(hangs, False):
                released.wait()
            return self.KEY

        with Synap(self.address, token=token, ssl_context=self.context, timeout=LIMIT, connect_timeout=1) as client:
            client.connect()

    @patch("synap.aio._http.TOKEN_FUNCTION_SECONDS_MAX", 0.2)
    def test_async_token_function_that_hangs_is_called_again(self) -> None:
        hangs = iter([True])

        async def token() -> str:
            if next(hangs, False):
                await asyncio.Event().wait()
            return self.KEY

        async def main() -> None:
            async with AsyncSynap(
                self.address, token=token, ssl_context=self.context, timeout=LIMIT, connect_timeout=1
            ) as client:
                await client.connect()

        asyncio.run(main())

    def test_unknown_certificate_is_refused(self) -> None:
        empty = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        with Synap(self.address, ssl_context=empty, timeout=0.05, connect_timeout=LIMIT) as client:

            def reason() -> bool:
                with self.assertRaises(UnavailableError) as caught:
                    client.connect()
                return "CERTIFICATE_VERIFY_FAILED" in caught.exception.message

            until(reason)

    def test_user_logs_in_and_wrong_credentials_fail_without_waiting(self) -> None:
        self.client.http("POST", "/auth/users", body={"username": "ann", "password": "pässword:1", "roles": ["reader"]})
        with Synap(self.address, user="ann", password="pässword:1", ssl_context=self.context, timeout=LIMIT) as ann:
            self.assertIsNone(ann.kv.get("missing"))
            self.assertRaisesRegex(InvalidRequestError, "NO_PERMISSION", ann.kv.set, "k", "v")
        for token, code in (("wrong", "WRONG_CREDENTIALS"), (None, "UNAUTHENTICATED")):
            with Synap(self.address, token=token, ssl_context=self.context, timeout=LIMIT) as stranger:
                self.assertRaisesRegex(InvalidRequestError, code, stranger.connect)
                self.assertRaisesRegex(InvalidRequestError, code, stranger.queues.worker("jobs", print).wait, LIMIT)

    def test_call_that_meets_an_ended_login_is_sent_again_with_the_next_token(self) -> None:
        permissions = [{"resource": "kv:*", "actions": ["read", "write"]}]
        created = self.client.command("apikey.create", name="brief", permissions=permissions)["key"]
        tokens = [self.KEY, created["key"]]
        with Synap(
            self.address, token=tokens.pop, ssl_context=self.context, timeout=LIMIT, connect_timeout=LIMIT
        ) as client:
            client.connect()
            self.client.command("apikey.remove", id=created["id"])
            self.assertEqual(client.kv.increment("renewed"), 1)

    def test_writes_and_subscription_outlast_a_killed_server(self) -> None:
        proxy = Proxy(self.server.port)
        self.addCleanup(proxy.close)
        events = self.client.rooms.follow("numbers", create=True)
        url = proxy.url.replace("http", "https")
        with (
            Synap(url, token=self.KEY, ssl_context=self.context, timeout=2 * LIMIT, backoff=BACKOFF) as writer,
            ThreadPoolExecutor(1) as pool,
        ):
            writer.connect()
            proxy.drops_answers = True
            offsets = pool.submit(lambda: [writer.rooms.publish("numbers", number).offset for number in range(3)])
            self.assertEqual(take(events, Event).data, 0)
            self.server.kill()
            proxy.drops_answers = False
            self.server.start()
            self.assertEqual([take(events, Event).data for _ in range(2)], [1, 2])
            self.assertEqual(offsets.result(), [event.offset for event in self.client.rooms.read("numbers").events])
