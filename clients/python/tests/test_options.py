"""Durations as timedelta, and options that have no effect."""

from datetime import timedelta

from synap import Postpone, Synap

from .servers import LIMIT, ClientTest

MINUTE, LONG = timedelta(minutes=1), timedelta(seconds=LIMIT)


class OptionsTest(ClientTest):
    def test_durations_of_calls_can_be_timedeltas(self) -> None:
        backoff = timedelta(milliseconds=5), MINUTE
        client = self.closing(
            Synap(self.server.url, timeout=LONG, connect_timeout=LONG, heartbeat=LONG, backoff=backoff)
        )
        client.within(LONG).kv.set(self.name, "v", ttl=timedelta(days=1, seconds=30))
        self.assertAlmostEqual(client.kv.ttl(self.name) or 0, 86_430, delta=20)
        self.assertEqual(Postpone(timedelta(milliseconds=1500)).delay, 1.5)
        with client.pubsub.subscribe(self.name) as messages:
            self.assertIsNone(messages.get(timedelta(milliseconds=1)))

    def test_a_timedelta_gets_the_unit_of_a_setting(self) -> None:
        self.client.queues.create(self.name, lease_ms=MINUTE)
        self.assertEqual(self.client.http("GET", f"/api/v1/queues/{self.name}")["settings"]["lease_ms"], 60_000)
        self.client.rooms.create(self.name, retention={"age_ms": MINUTE})
        self.assertEqual(self.client.http("GET", f"/api/v1/streams/{self.name}")["retention"]["age_ms"], 60_000)
        self.client.jobs.create_type(self.name)
        schedule = self.client.jobs.create_schedule(self.name, self.name, "0 0 1 1 *", jitter_ms=MINUTE)
        self.assertEqual(schedule.jitter_ms, 60_000)
        with self.assertRaisesRegex(TypeError, "max_depth takes no timedelta"):
            self.client.queues.create(self.name, max_depth=MINUTE)

    def test_durations_of_workers_can_be_timedeltas(self) -> None:
        jobs = self.client.jobs
        jobs.create_type(self.name)
        with jobs.worker(self.name, lambda _: 7, lease=LONG, lease_max=LONG, grace=LONG, returns_result=True) as worker:
            self.assertEqual(jobs.run_and_wait(self.name, timeout=LONG, delay=timedelta(milliseconds=1)).result, 7)
            self.assertFalse(worker.wait(timedelta(milliseconds=1)))

    def test_an_option_without_the_one_that_it_needs_warns(self) -> None:
        with self.assertWarnsRegex(UserWarning, "timeout without replicas") as warning:
            self.client.durable(timeout=5)
        self.assertEqual(warning.filename, __file__)
        with self.assertWarnsRegex(UserWarning, "info without member"):
            self.client.rooms.follow(self.name, create=True, info="ann").close()
