"""The incidents and the healthy runs, with their ground truth."""

from collections.abc import Callable
from dataclasses import dataclass
from signal import SIGKILL, SIGSTOP

from stack import ROOT, Layout, Stack, run


@dataclass(frozen=True)
class Fault:
    service: str
    inject: Callable[[Stack], object]
    # A text names the cause if this expression matches it. It must not match a downstream symptom.
    cause: str
    # Whether a line states the cause. A service that hangs logs nothing.
    logged: bool = True
    repair: Callable[[Stack], object] | None = None


@dataclass(frozen=True)
class Scenario:
    layout: Layout
    # Planned restarts. In an incident the first precedes the onset, and the second follows it.
    restarts: tuple[str, str]
    fault: Fault | None = None


def both(first: str, second: str) -> str:
    return rf"\A(?=[\s\S]*(?:{first}))(?=[\s\S]*(?:{second}))"


def silent(subject: str) -> str:
    return both(subject, r"silen(t|ce)|stopped|\bno (records?|lines?|entr(y|ies))\b")


def down(service: str, port: int) -> str:
    return rf"(exited|stopped): {service}\b|" + both(rf"\b{port}\b", "refused")


def fill_redis_volume(stack: Stack) -> None:
    stack.fill("redis")
    run("redis-cli", "bgsave")


def fill_ledger_volume(stack: Stack) -> None:
    # Without a rotation, the ledger could grow within its last block.
    (ROOT / "ledger/charges.csv").rename(ROOT / "ledger/charges.1.csv")
    stack.fill("ledger")


def rotate_password(stack: Stack) -> None:
    stack.sql("ALTER USER shop PASSWORD 'rotated'")
    stack.sql("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'shop'")


SLOW_TRIGGER = """
CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(0.4 + random()); RETURN NEW; END';
CREATE TRIGGER audit BEFORE INSERT ON orders FOR EACH ROW EXECUTE FUNCTION audit()
"""
NO_SPACE = "No space left on device|ENOSPC"
LOCK = "psql -h /srv -c 'BEGIN; LOCK TABLE products' -c '\\! sleep 3' -c COMMIT"

TUNING = {
    "postgres-down": Scenario(
        Layout("python", "plain"),
        ("payments", "nginx"),
        Fault(
            "postgres",
            lambda stack: stack.stop("postgres"),
            down("postgres", 5432) + "|fast shutdown|system is shut|due to administrator command",
            repair=lambda stack: stack.restart("postgres"),
        ),
    ),
    "redis-killed": Scenario(
        Layout("node", "json", "timed"),
        ("orders", "mailer"),
        Fault("redis", lambda stack: stack.send_signal("redis", SIGKILL), down("redis", 6379)),
    ),
    "payments-down": Scenario(
        Layout("java", "plain", omitted=("supervisord",)),
        ("mailer", "redis"),
        Fault("payments", lambda stack: stack.stop("payments"), down("payments", 8100) + "|" + silent("payments")),
    ),
    "receipts-disk-full": Scenario(
        Layout("java", "json"), ("payments", "mailer"), Fault("orders", lambda stack: stack.fill("receipts"), NO_SPACE)
    ),
    "redis-disk-full": Scenario(
        Layout("python", "json", "timed"),
        ("orders", "nginx"),
        Fault("redis", fill_redis_volume, NO_SPACE),
    ),
    "release-null-python": Scenario(
        Layout("python", "json"),
        ("redis", "mailer"),
        Fault("orders", lambda stack: stack.deploy("orders", DEFECT="null"), "AttributeError|has no attribute"),
    ),
    "release-null-node": Scenario(
        Layout("node", "plain", "timed"),
        ("postgres", "nginx"),
        Fault(
            "orders",
            lambda stack: stack.deploy("orders", DEFECT="null"),
            "TypeError|Cannot read properties",
            repair=lambda stack: stack.deploy("orders", DEFECT="", RELEASE="1.4.0"),
        ),
    ),
    "index-dropped": Scenario(
        Layout("python", "plain", "timed", stored_orders=500_000),
        ("mailer", "redis"),
        Fault(
            "postgres",
            lambda stack: stack.sql("DROP INDEX orders_by_customer"),
            both("duration", "SELECT reference FROM orders"),
        ),
    ),
    "table-locked": Scenario(
        Layout("node", "json"),
        ("payments", "mailer"),
        Fault(
            "postgres", lambda stack: stack.repeat(LOCK, 1), "(waiting for|acquired) AccessShareLock|holding the lock"
        ),
    ),
    "pool-leak-java": Scenario(
        Layout("java", "plain", "timed"),
        ("nginx", "payments"),
        Fault("orders", lambda stack: stack.deploy("orders", DEFECT="leak"), "Connection is not available"),
    ),
    "pool-leak-node": Scenario(
        Layout("node", "json", omitted=("postgres", "supervisord")),
        ("redis", "mailer"),
        Fault("orders", lambda stack: stack.deploy("orders", DEFECT="leak"), "timeout exceeded when trying to connect"),
    ),
    "crash-loop-python": Scenario(
        Layout("python", "plain"),
        ("payments", "redis"),
        Fault(
            "orders",
            lambda stack: stack.crash_loop("orders", "orders.sh", "exec ", "unset CURRENCY; exec "),
            "KeyError",
        ),
    ),
    "crash-loop-payments": Scenario(
        Layout("java", "json", "timed"),
        ("orders", "mailer"),
        Fault(
            "payments",
            lambda stack: stack.crash_loop("payments", "payments.json", " }", ", }"),
            "SyntaxError|in JSON at position",
        ),
    ),
    "mailer-hangs": Scenario(
        Layout("node", "plain"),
        ("orders", "nginx"),
        Fault(
            "mailer",
            lambda stack: stack.send_signal("mailer", SIGSTOP),
            silent("mailer|Polled the outbox"),
            logged=False,
        ),
    ),
    "healthy-python-plain": Scenario(Layout("python", "plain"), ("mailer", "orders")),
    "healthy-python-json": Scenario(Layout("python", "json", "timed"), ("nginx", "redis")),
    "healthy-node-plain": Scenario(Layout("node", "plain", "timed"), ("redis", "payments")),
    "healthy-node-json": Scenario(Layout("node", "json"), ("orders", "postgres")),
    "healthy-java-plain": Scenario(Layout("java", "plain", "timed"), ("payments", "orders")),
    "healthy-java-json": Scenario(Layout("java", "json"), ("postgres", "nginx")),
    "healthy-managed": Scenario(
        Layout("python", "json", omitted=("postgres", "redis", "supervisord")), ("orders", "mailer")
    ),
}
# Only the first score of this set is independent of the detector.
HELD_OUT = {
    "canary-null": Scenario(
        Layout("java", "jul", replicated=True),
        ("payments", "mailer"),
        Fault("orders2", lambda stack: stack.deploy("orders2", DEFECT="null"), "NullPointerException|Cannot invoke"),
    ),
    "replica-hangs": Scenario(
        Layout("python", "json", replicated=True),
        ("redis", "mailer"),
        Fault("orders2", lambda stack: stack.send_signal("orders2", SIGSTOP), "orders2 is DOWN|" + silent("orders2")),
    ),
    "replica-crash-loop": Scenario(
        Layout("java", "plain", replicated=True),
        ("mailer", "payments"),
        Fault(
            "orders2",
            lambda stack: stack.crash_loop("orders2", "orders2.sh", "exec ", "export CURRENCY=EURO; exec "),
            "ExceptionInInitializerError|IllegalArgumentException",
        ),
    ),
    "password-rotated": Scenario(
        Layout("java", "json", "json", postgres_json=True),
        ("orders", "nginx"),
        Fault("postgres", rotate_password, "password authentication failed"),
    ),
    "ledger-disk-full": Scenario(
        Layout("python", "logfmt", "json"),
        ("orders", "mailer"),
        Fault("payments", fill_ledger_volume, NO_SPACE, repair=lambda _: (ROOT / "ledger/archive").unlink()),
    ),
    "column-renamed": Scenario(
        Layout("node", "winston-json", "json", omitted=("postgres",)),
        ("payments", "redis"),
        Fault(
            "postgres",
            lambda stack: stack.sql("ALTER TABLE products RENAME brand TO maker"),
            r"column \S+ does not exist",
        ),
    ),
    "redis-out-of-memory": Scenario(
        Layout("node", "plain", replicated=True),
        ("orders2", "mailer"),
        Fault("redis", lambda _: run("redis-cli", "config", "set", "maxmemory", "100kb"), "OOM command|maxmemory"),
    ),
    "slow-trigger": Scenario(
        Layout("java", "jul", postgres_json=True),
        ("nginx", "mailer"),
        Fault("postgres", lambda stack: stack.sql(SLOW_TRIGGER), both("duration", "INSERT INTO orders")),
    ),
    "replica-pool-leak": Scenario(
        Layout("python", "logfmt", replicated=True),
        ("postgres", "mailer"),
        Fault("orders", lambda stack: stack.deploy("orders", DEFECT="leak"), "PoolError|pool exhausted"),
    ),
    "payments-hangs": Scenario(
        Layout("node", "winston-json", "timed"),
        ("redis", "nginx"),
        Fault(
            "payments",
            lambda stack: stack.send_signal("payments", SIGSTOP),
            silent("payments|charged customer"),
            logged=False,
        ),
    ),
    "healthy-rolling-restart": Scenario(Layout("java", "jul", replicated=True), ("orders", "orders2")),
    "healthy-haproxy": Scenario(Layout("node", "json", replicated=True), ("payments", "haproxy")),
    "healthy-logfmt": Scenario(Layout("python", "logfmt", "json"), ("redis", "orders")),
    "healthy-winston-json": Scenario(Layout("node", "winston-json", "json", postgres_json=True), ("mailer", "redis")),
    "healthy-postgres-json": Scenario(Layout("java", "plain", "timed", postgres_json=True), ("nginx", "postgres")),
}
SETS = {"tuning": TUNING, "held-out": HELD_OUT}
