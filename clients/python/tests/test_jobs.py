"""Jobs, schedules and dead letters."""

from contextlib import suppress
from datetime import datetime, timedelta, timezone
from queue import Queue

from synap import Job, NewEvent, PermanentFailure, RejectedError, TransactionAbortedError, job_queue_of

from .servers import LIMIT, ClientTest, until


class JobTest(ClientTest):
    def test_worker_reports_retries_and_gives_up(self) -> None:
        jobs, name = self.client.jobs, "mail"

        def send(job: Job) -> None:
            if job.payload["to"] is None:
                raise PermanentFailure("no address")
            if job.attempt == 1:
                raise OSError("not now")
            job.report(100, "sent", {"id": job.id})

        self.assertEqual(jobs.create_type(name, backoff_ms=10).backoff_ms, 10)
        self.assertEqual(jobs.update_type(name, attempts_max=5).attempts_max, 5)
        good, bad = jobs.run(name, {"to": "ada"}, key="welcome"), jobs.run(name, {"to": None})
        self.assertEqual(jobs.run(name, {"to": "bob"}, key="welcome").id, good.id)
        with jobs.worker(name, send):
            until(lambda: [each.status for each in jobs.list_runs(type=name)] == ["dead", "completed"])
        ended = jobs.get_run(good.id)
        self.assertEqual((ended.note, ended.result), ("sent", {"id": good.id}))
        self.assertEqual(jobs.get_run(bad.id).last_error, "PermanentFailure: no address")
        self.assertEqual(jobs.get_type(name).dead_letters, 1)
        jobs.delete_type(name)
        self.assertNotIn(name, [each.type for each in jobs.list_types()])

    def test_schedule_and_direct_messages_reach_the_worker(self) -> None:
        jobs, name = self.client.jobs, "digest"
        seen: Queue[Job] = Queue()
        queue = jobs.create_type(name).queue
        self.assertEqual(jobs.create_schedule(name, name, "0 7 29 2 *", payload=[1, 2]).payload, [1, 2])
        self.assertEqual(jobs.update_schedule(name, time_zone="Europe/Berlin").time_zone, "Europe/Berlin")
        self.assertEqual([jobs.pause_schedule(name).paused, jobs.resume_schedule(name).paused], [True, False])
        self.assertEqual(jobs.get_times(schedule=name, count=1)[0].tick_ms, jobs.get_schedule(name).next_ms)
        run = jobs.run_schedule(name)
        self.client.queues.publish_all(queue, [{"id": "mine"}, b"\xff"])
        with jobs.worker(name, seen.put):
            handled = [seen.get(timeout=LIMIT) for _ in range(3)]
        self.assertEqual(
            [(job.id, job.payload) for job in handled],
            [(run.id, [1, 2]), ("digest:message:2", {"id": "mine"}), ("digest:message:3", b"\xff")],
        )
        jobs.delete_schedule(name)
        self.assertEqual(list(jobs.list_schedules(type=name)), [])
        self.assertTrue(all(each.cron for each in jobs.list_schedules()))

    def test_job_of_a_tagged_type_has_options_is_replaced_and_says_why_it_waits(self) -> None:
        jobs, name = self.client.jobs, "{shop}index"
        created = jobs.create_type(name, fairness_in_flight_max=2, dedup_window_ms=timedelta(seconds=5))
        self.assertEqual(
            (created.queue, created.fairness_in_flight_max, created.dedup_window_ms), (job_queue_of(name), 2, 5000)
        )
        now = datetime.now(timezone(timedelta(hours=9)))
        run_at = now + timedelta(hours=1)
        id = jobs.run(name, "old", key="k", run_at=run_at, priority=8, ordering_key="o", fairness_key="acme").id
        run = jobs.get_run(id, with_payload=True)
        self.assertEqual(
            (run.priority, run.ordering_key, run.fairness_key, run.waiting_reason, run.payload),
            (8, "o", "acme", "delay", "old"),
        )
        # The server converts the time to a delay, which starts later in the same call.
        elapsed = datetime.now(timezone.utc) - now
        self.assertAlmostEqual((run.run_at_ms or 0) / 1000, run_at.timestamp(), delta=0.5 + elapsed.total_seconds())
        self.assertTrue(jobs.run(name, "new", key="k", replace=True, delay=3600, delay_max=0.001).replaced)
        others = [jobs.run(name).id for _ in range(4)]
        self.assertCountEqual([each.id for each in jobs.scan_runs(name, limit=2)], [id, *others])
        with jobs.worker(name, lambda job: job.payload, returns_result=True):
            self.assertEqual(jobs.wait_for(id, LIMIT).result, "new")

    def test_transaction_starts_cancels_and_completes_jobs_which_the_worker_does_not_settle_again(self) -> None:
        client, name = self.client, self.name
        client.jobs.create_type(name, attempts_max=2, backoff_ms=10)
        with client.transaction() as tx:
            first, second = tx.jobs.run(name, 1), tx.jobs.run(name, 2)
        with client.transaction() as tx:
            cancelled = tx.jobs.cancel(second.value.id)
        self.assertEqual(cancelled.value.status, "cancelled")

        def handle(job: Job) -> object:
            with suppress(TransactionAbortedError), client.transaction() as tx:
                tx.require_at_least(name, 2 - job.attempt)
                tx.jobs.complete(job, {"by": job.attempt})
                tx.kv.increment(name)
            return "caught" if job.attempt == 1 else {"not JSON"}

        with self.assertLogs("synap") as logs, client.jobs.worker(name, handle, returns_result=True):
            self.assertEqual(client.jobs.wait_for(first.value.id, LIMIT).result, {"by": 2})
        self.assertEqual([each.exc_info and each.exc_info[0] for each in logs.records], [TransactionAbortedError])
        self.assertEqual(client.kv.get(name), "1")


class MessageKeyTest(ClientTest):
    def test_message_has_a_message_key_and_a_fairness_key(self) -> None:
        queues, name = self.client.queues, self.name
        queues.create(name, fairness_in_flight_max=1)
        queues.publish(name, "old", message_key="k", delay=3600)
        self.assertTrue(queues.publish(name, "again", message_key="k").duplicate)
        new = queues.publish(
            name, "new", message_key="k", fairness_key="acme", replace=True, delay=3600, delay_max=0.001
        )
        self.assertTrue(new.replaced)
        [delivery] = queues.receive(name, wait=LIMIT / 4)
        self.assertEqual((delivery.text, delivery.message_key, delivery.fairness_key), ("new", "k", "acme"))
        queues.publish(name, "next", message_key="next", fairness_key="acme")
        self.assertEqual(queues.peek_by_key(name, "next").waiting_reason, "fairness_limit")


class DeadLetterTest(ClientTest):
    def test_dead_letters_of_a_queue_are_read_redriven_and_removed(self) -> None:
        queues, name = self.client.queues, self.name
        queues.create(name)
        queues.publish_all(name, [b"\xff", "b", "c", "d"])
        for delivery in queues.receive(name, 4):
            queues.reject(delivery, error=f"no {delivery.message_id}")
        letter = queues.dead_letter(name, "1")
        self.assertEqual((letter.payload, letter.reason, letter.error, letter.deaths), (b"\xff", "rejected", "no 1", 1))
        self.assertEqual(queues.discard_dead_letters(name, "1", "9"), 1)
        with self.fails(RejectedError, "MESSAGE_NOT_FOUND"):
            queues.dead_letter(name, "1")
        self.assertEqual([queues.redrive(name, ids=ids)["done"] for ids in ([], ["9"])], [0, 0])
        self.assertEqual(queues.stats(name)["ready"], 0)
        queues.redrive(name, error="no 2")
        until(lambda: not queues.redrive_state(name).active)
        self.assertFalse(queues.stop_redrive(name))
        self.assertEqual([queues.discard_dead_letters(name), queues.discard_dead_letters(name, "2", "3")], [0, 1])
        self.assertEqual((queues.purge_dead_letters(name), queues.stats(name)["ready"]), (1, 1))

    def test_dead_letters_of_a_group_are_read_redriven_and_removed(self) -> None:
        groups, room = self.client.groups, self.name
        self.client.rooms.create(room)
        self.client.rooms.publish_all(room, map(NewEvent, "abc"))
        groups.create_shared(room, "g", "first")
        for delivery in groups.receive(room, "g", "c", 3):
            groups.reject(delivery, error=f"no {delivery.data}")
        letter = groups.dead_letter(room, "g", 1)
        self.assertEqual((letter.offset, letter.reason, letter.last_error), (1, "rejected", "no b"))
        self.assertEqual([groups.redrive(room, "g", offsets=offsets)["done"] for offsets in ([], [9])], [0, 0])
        self.assertEqual(len(list(groups.dead_letters(room, "g"))), 3)
        groups.redrive(room, "g", error="no b")
        until(lambda: groups.redrive_state(room, "g").redriven == 1)
        groups.stop_redrive(room, "g")
        self.assertEqual([groups.remove_dead_letters(room, "g"), groups.remove_dead_letters(room, "g", 0)], [0, 1])
        with self.assertRaises(TypeError):
            groups.purge_dead_letters(room, "g", reasons="expired")  # type: ignore[call-arg]
        self.assertEqual(groups.purge_dead_letters(room, "g", reason="expired"), 0)
        self.assertEqual(groups.purge_dead_letters(room, "g"), 1)
