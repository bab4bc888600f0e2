"""The order service in Python: Flask, psycopg2 and redis-py. DEFECT selects the bug of a bad release."""

# The libraries belong to Debian's Python, which mypy does not see.
# mypy: disable-error-code="import-not-found, import-untyped, untyped-decorator"
import logging
import os
import time
from contextlib import closing
from http.client import HTTPConnection
from pathlib import Path
from typing import Any

import flask
import psycopg2.pool
import redis
import structlog
from pythonjsonlogger.jsonlogger import JsonFormatter

DEFECT = os.environ["DEFECT"]
CURRENCY = os.environ["CURRENCY"]
LOG_FORMAT = os.environ["LOG_FORMAT"]
LAYOUT = "%(asctime)s %(levelname)s %(name)s: %(message)s"

logging.basicConfig(level=logging.INFO, format=LAYOUT)
if LOG_FORMAT == "json":
    logging.root.handlers[0].setFormatter(JsonFormatter(LAYOUT))
elif LOG_FORMAT == "logfmt":
    steps = structlog.processors
    chain = [steps.add_log_level, steps.TimeStamper("iso"), structlog.stdlib.ExtraAdder(), steps.format_exc_info]
    renderer = steps.LogfmtRenderer(key_order=["timestamp", "level", "event"])
    logging.root.handlers[0].setFormatter(structlog.stdlib.ProcessorFormatter(renderer, foreign_pre_chain=chain))
app = flask.Flask("orders")
log = app.logger
pool = psycopg2.pool.ThreadedConnectionPool(2, 6, host="127.0.0.1")
cache = redis.Redis("127.0.0.1", socket_timeout=1)
log.info("Starting release %s", os.environ["RELEASE"])


def query(sql: str, *values: object) -> list[Any]:
    connection = pool.getconn()
    try:
        connection.autocommit = True
        with connection.cursor() as cursor:
            cursor.execute(sql, values)
            return list(cursor)
    finally:
        pool.putconn(connection)


@app.before_request
def start_timer() -> None:
    flask.g.start = time.monotonic()


@app.after_request
def log_request(response: flask.Response) -> flask.Response:
    fields = {
        "method": flask.request.method,
        "path": flask.request.path,
        "status": response.status_code,
        "duration_ms": round((time.monotonic() - flask.g.start) * 1000, 1),
    }
    if LOG_FORMAT != "plain":
        log.info("request", extra=fields)
    else:
        log.info("%(method)s %(path)s %(status)d %(duration_ms)sms", fields)
    return response


@app.get("/health")
def health() -> str:
    return "ok"


@app.get("/products/<int:product>")
def show_product(product: int) -> str:
    if DEFECT == "leak":
        pool.getconn()
    rows = query("SELECT name, brand FROM products WHERE id = %s", product) or flask.abort(404)
    name, brand = rows[0]
    cache.incr(f"views:{product}")
    return f"{name} {brand.upper() if DEFECT == 'null' else brand}"


@app.get("/customers/<customer>/orders")
def list_orders(customer: str) -> list[Any]:
    return query("SELECT reference FROM orders WHERE md5(customer) = md5(%s)", customer)


@app.post("/orders")
def create_order() -> tuple[str, int]:
    reference, customer = flask.request.args["reference"], flask.request.args["customer"]
    with closing(HTTPConnection("127.0.0.1", 8100, timeout=2)) as payments:
        payments.request("POST", f"/charges?customer={customer}")
        status = payments.getresponse().status
    if status == 402:
        log.warning("Card of customer %s was declined", customer)
        return "declined", 402
    if status != 201:
        raise RuntimeError(f"Charge failed with status {status}")
    query("INSERT INTO orders VALUES (%s, %s) RETURNING reference", reference, customer)
    Path("receipts", reference).write_text(CURRENCY)
    log.info("Created order %s for customer %s", reference, customer)
    return reference, 201
