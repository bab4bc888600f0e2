"""Python's libraries for Redis, against the server at REDIS_URL."""

import os
import unittest

import redis
import rq
from celery import Celery, chord
from celery.contrib.testing.worker import start_worker

URL = os.environ["REDIS_URL"]
app = Celery("libraries", broker=URL + "/1", backend=URL + "/2")


@app.task
def total(numbers: list[int]) -> int:
    return sum(numbers)


class Libraries(unittest.TestCase):
    def test_pipeline_is_a_transaction_and_a_lock_has_one_holder(self) -> None:
        client = redis.from_url(URL)
        replies = client.pipeline().set("foo", 5).hset("bar", "a", 1).get("foo").execute()
        self.assertEqual(replies, [True, 1, b"5"])
        with client.lock("guard", timeout=60):
            self.assertFalse(client.lock("guard").acquire(blocking=False))
        self.assertFalse(client.exists("guard"))

    def test_celery_runs_a_task_and_a_chord(self) -> None:
        with start_worker(app, perform_ping_check=False):
            self.assertEqual(total.delay([4, 4]).get(timeout=30), 8)
            self.assertEqual(chord(total.s([i, i]) for i in range(5))(total.s()).get(timeout=30), 20)

    def test_rq_runs_a_job(self) -> None:
        client = redis.from_url(URL)
        queue = rq.Queue(connection=client)
        job = queue.enqueue(sum, [1, 2])
        rq.SimpleWorker([queue], connection=client).work(burst=True)
        self.assertEqual(job.result, 3)
