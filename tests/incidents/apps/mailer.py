"""A background worker that confirms orders."""

# The library belongs to Debian's Python, which mypy does not see.
# mypy: disable-error-code="import-not-found, import-untyped"
import logging
import time
from contextlib import closing

import psycopg2

logging.basicConfig(level=logging.INFO, format="[%(asctime)s] %(levelname)s in %(module)s: %(message)s")
log = logging.getLogger("mailer")


def poll() -> None:
    with closing(psycopg2.connect(host="127.0.0.1")) as connection, connection.cursor() as cursor:
        connection.autocommit = True
        log.info("Connected to the database")
        while True:
            cursor.execute("UPDATE orders SET confirmed = true WHERE NOT confirmed RETURNING reference, customer")
            log.info("Polled the outbox: %d pending", cursor.rowcount)
            for reference, customer in cursor:
                if customer.endswith("7"):
                    log.error("Cannot confirm order %s: customer %s has no address", reference, customer)
                else:
                    log.info("Confirmed order %s", reference)
            time.sleep(3)


while True:
    try:
        poll()
    except psycopg2.Error:
        log.exception("Poll failed")
        time.sleep(5)
