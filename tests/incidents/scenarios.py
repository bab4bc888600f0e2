"""The incidents and the healthy runs, with their ground truth."""

from collections.abc import Callable
from dataclasses import dataclass
from signal import SIGKILL, SIGSTOP

from stack import Layout, Stack, run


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
SETS = {"tuning": TUNING}
