"""The errors of calls. The class of an error says whether the request was executed."""

import math
from dataclasses import dataclass
from typing import TYPE_CHECKING

from ._values import Duration, seconds

if TYPE_CHECKING:
    from .jobs import JobRun


@dataclass(frozen=True)
class FailedStep:
    """The step that has failed a transaction. Indexes count from 0, and conditions are steps too."""

    index: int
    command: str
    item: int | None
    """The element of its batch, if the server knows it."""


@dataclass(frozen=True)
class FailedCondition:
    """The condition or watch that has aborted a transaction. Fields that its type lacks are None."""

    type: str
    """`absent`, `equals`, `at_least`, `at_most`, `committed_offset`, `watch`, `watch_rooms` or `watch_receipts`."""
    step: int | None = None
    key: str | None = None
    field: str | None = None
    version: int | None = None
    """The current version of the watched key."""
    room: str | None = None
    next_offset: int | None = None
    queue: str | None = None
    receipt: str | None = None
    group_id: str | None = None
    partition_id: int | None = None
    committed_offset: int | None = None
    """The offset that the group has."""


class SynapError(Exception):
    """A call failed. `code` is a stable name, of the server or of the client."""

    retry_is_safe = False
    """Whether nothing has happened, and the same request can succeed later."""
    failed_step: FailedStep | None = None
    """For a transaction that one of its steps has failed."""
    refused: "dict[str, SynapError] | None" = None
    """For `ack_all`: the error of each receipt that the server has refused. It has acknowledged the others."""

    def __init__(self, code: str, message: str, status: int | None = None) -> None:
        super().__init__(code, message, status)
        self.code = code
        self.message = message
        self.status = status
        """The status of the answer to an HTTP request."""

    def __str__(self) -> str:
        return f"{self.code}: {self.message}"


class InvalidRequestError(SynapError):
    """The request is wrong, or the client may not send it. Nothing was executed."""


class RejectedError(SynapError):
    """The present state does not allow the request: a queue is missing, or a lease has ended."""


class TransactionAbortedError(RejectedError):
    """A condition of a transaction does not hold, so nothing was changed. The code is `TRANSACTION_ABORTED`."""

    def __init__(self, message: str, condition: FailedCondition) -> None:
        super().__init__("TRANSACTION_ABORTED", message)
        self.args, self.condition = (message, condition), condition


class UnavailableError(SynapError):
    """No server was reached, or it is at a limit. The request has changed nothing."""

    retry_is_safe = True


class IndeterminateError(SynapError):
    """The outcome is unknown: the request may have been executed."""


class ServerFaultError(SynapError):
    """The server failed, or is not a Synap server."""


class JobFailedError(SynapError):
    """An awaited job has ended as `dead`, `cancelled` or `unknown`. The code is `JOB_FAILED`."""

    def __init__(self, run: "JobRun") -> None:
        reason = f": {run.last_error}" if run.last_error else ""
        super().__init__("JOB_FAILED", f"the job {run.id} has ended as {run.status}{reason}")
        self.args, self.run = (run,), run


class JobTimeoutError(SynapError):
    """An awaited job has not ended in time, and is not cancelled. The code is `JOB_TIMEOUT`."""

    def __init__(self, id: str, timeout: float) -> None:
        super().__init__("JOB_TIMEOUT", f"the job {id} has not ended within {timeout:g} s")
        self.args, self.id = (id, timeout), id


class Postpone(Exception):
    """The handler of a queue or a job raises this to get the message again in `delay` seconds. It uses no attempt."""

    def __init__(self, delay: Duration) -> None:
        delay = seconds(delay)
        if not 0 <= delay < math.inf:
            raise ValueError(f"delay must be a number of seconds from 0, not {delay}")
        super().__init__(delay)
        self.delay = delay


class PermanentFailure(Exception):
    """A handler raises this if another attempt cannot succeed. The message becomes a dead letter at once."""


class DecodeError(ValueError):
    """A codec cannot read an item. `items` has the bytes of all items of the reply, which a pop has removed."""

    def __init__(self, message: str, items: list[bytes]) -> None:
        super().__init__(message, items)
        self.items = items

    def __str__(self) -> str:
        return str(self.args[0])


_CODES: dict[type[SynapError], str] = {
    InvalidRequestError: """
        BODY_TOO_LARGE CHANNEL_TOO_LONG CROSS_SLOT DB_OUT_OF_RANGE EVENT_ID_ZERO HEADERS_TOO_LARGE INVALID_ARGUMENT
        INVALID_CURSOR INVALID_EVENT_ID INVALID_EXPIRE KEY_TOO_LARGE MALFORMED MESSAGE_TOO_LARGE METHOD_NOT_ALLOWED
        NOT_SUPPORTED NO_PERMISSION ORIGIN_REFUSED REPLY_TOO_LARGE REQUEST_TIMEOUT ROUTE_NOT_FOUND SYNTAX
        UNAUTHENTICATED UNKNOWN_COMMAND UNSUPPORTED_MEDIA_TYPE UPGRADE_REQUIRED URI_TOO_LONG VALUE_TOO_LARGE
        WRONG_ARITY WRONG_CREDENTIALS WRONG_PROTOCOL""",
    UnavailableError: """
        DISK_FULL FEATURE_NOT_READY HISTORY_UNAVAILABLE HOOK_FAILED ISSUER_UNAVAILABLE MOVED NO_LEADER OUT_OF_MEMORY
        OVERLOADED READ_ONLY SHARD_MOVING SHUTTING_DOWN STARTING TOO_MANY_CONNECTIONS TOO_MANY_REQUESTS
        TOO_MANY_SESSIONS""",
    IndeterminateError: "DURABILITY_UNKNOWN LEADER_LOST RESULT_FORGOTTEN SESSION_NUMBER_PASSED",
    ServerFaultError: "HISTORY_UNREADABLE INTERNAL STORAGE_FAILED",
}
_CLASSES = {code: kind for kind, codes in _CODES.items() for code in codes.split()}


def server_error(code: str, message: str, status: int | None = None) -> SynapError:
    """Returns the error for a code that the server sent."""
    return _CLASSES.get(code, RejectedError)(code, message, status)
