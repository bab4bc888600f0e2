"""Builds the request of a transaction, and reads its reply. It does no I/O."""

import re
from collections.abc import Callable
from decimal import Decimal
from typing import TypeAlias

from ._family_steps import (
    GroupSteps,
    HashSteps,
    JobSteps,
    KvSteps,
    LimitSteps,
    ListSteps,
    PubSubSteps,
    QueueSteps,
    RoomSteps,
    SetSteps,
    SortedSetSteps,
    TopicSteps,
)
from ._steps import Pending, StepCaller, StepJobs, StepKv, Steps
from ._values import Binary, Fields, Json, arguments, json_text, record
from .aio.groups import AsyncGroups
from .aio.hashes import AsyncHashes
from .aio.kv import AsyncLimits
from .aio.lists import AsyncLists
from .aio.pubsub import AsyncPubSub
from .aio.queues import AsyncQueues, Delivery
from .aio.rooms import AsyncRooms
from .aio.sets import AsyncSets
from .aio.sorted_sets import AsyncSortedSets
from .aio.topics import AsyncTopics
from .codec import BYTES, TEXT
from .errors import FailedCondition, FailedStep, SynapError, TransactionAbortedError

Bound: TypeAlias = int | float | Decimal

_REQUIRE = "transaction.require"
_FAILED_STEP = re.compile(r"step (\d+) \(([^)]+)\)(?:, item (\d+))?: ")


class TransactionBuilder:
    """A condition sees the writes of earlier steps. With `field`, it is about that field of a hash."""

    def __init__(self, exact_values: bool, on_step: Callable[[Fields], None]) -> None:
        self._steps = steps = Steps(on_step)
        self._step_call = call = StepCaller(exact_values=exact_values)
        self._watches: dict[str, Fields] = {}
        self.kv = KvSteps(steps, StepKv(call))
        self.hashes = HashSteps(steps, AsyncHashes(call, TEXT))
        self.lists = ListSteps(steps, AsyncLists(call, TEXT))
        self.sets = SetSteps(steps, AsyncSets(call, TEXT))
        self.sorted_sets = SortedSetSteps(steps, AsyncSortedSets(call, TEXT))
        self.limits = LimitSteps(steps, AsyncLimits(call))
        self.queues = QueueSteps(steps, AsyncQueues(call))
        self.jobs = JobSteps(steps, StepJobs(call))
        self.rooms = RoomSteps(steps, AsyncRooms(call))
        self.topics = TopicSteps(steps, AsyncTopics(call))
        self.groups = GroupSteps(steps, AsyncGroups(call))
        self.pubsub = PubSubSteps(steps, AsyncPubSub(call))

    def command(self, name: str, /, **args: object) -> Pending[Json]:
        """Adds any command that can be a step."""
        return self._steps.start(lambda: self._step_call(name, **args))

    def require_absent(self, key: str, *, field: str | None = None) -> None:
        self._require(key, field, absent=True)

    def require_present(self, key: str, *, field: str | None = None) -> None:
        self._require(key, field, absent=False)

    def require_equals(self, key: str, value: object, *, field: str | None = None) -> None:
        """The stored bytes must be those that `kv.set` would store for the value."""
        if isinstance(value, Binary):
            self._require(key, field, equals=BYTES._write(bytes(value)))
        else:
            text = value if isinstance(value, str) else json_text(value, self._step_call.exact_values)
            self._require(key, field, equals=text)

    def require_at_least(self, key: str, bound: Bound, *, field: str | None = None) -> None:
        """A missing key or field counts as 0."""
        self._require(key, field, at_least=str(bound))

    def require_at_most(self, key: str, bound: Bound, *, field: str | None = None) -> None:
        """A missing key or field counts as 0."""
        self._require(key, field, at_most=str(bound))

    def require_committed_offset(self, group: str, partition: int, offset: int | None) -> None:
        """An exclusive group must have committed exactly this offset; None means that it has committed none."""
        self._steps.append(_REQUIRE, {"group_id": group, "partition_id": partition, "committed_offset": offset})

    def watch(self, key: str, version: int) -> None:
        """The key must have this version before the first step; 0 means absent."""
        self._watch("watch")[key] = version

    def watch_room(self, room: str, next_offset: int) -> None:
        """The next event of the room must have this offset before the first step."""
        self._watch("watch_rooms")[room] = next_offset

    def watch_delivery(self, delivery: Delivery) -> None:
        """The message must still be leased with this receipt."""
        self._watch("watch_receipts").setdefault(delivery.queue, []).append(delivery.receipt)

    def _require(self, key: str, field: str | None, **test: object) -> None:
        self._steps.append(_REQUIRE, {"key": key, **arguments({"field": field}), **test})

    def _watch(self, kind: str) -> Fields:
        self._steps.check_open()
        return self._watches.setdefault(kind, {})

    def _payload(self, last_steps: list[Fields]) -> Fields:
        """A server without rollback knows no condition, so it refuses a transaction that has one."""
        commands = self._steps.commands + last_steps
        if all(each["command"] != _REQUIRE for each in commands):
            commands.append({"command": _REQUIRE, "payload": {}})
        return {**self._watches, "commands": commands}


def results_of(reply: Fields) -> list[Json]:
    if not reply["success"]:
        raise TransactionAbortedError(reply["message"], record(FailedCondition, reply["failed_condition"]))
    return list(reply["results"])


def explain(error: SynapError) -> None:
    """Adds the failed step to the error of a transaction, or says that the server is too old."""
    if named := _FAILED_STEP.match(error.message):
        error.failed_step = FailedStep(int(named[1]), named[2], None if named[3] is None else int(named[3]))
    elif error.code == "UNKNOWN_COMMAND" or (error.code == "NOT_SUPPORTED" and "part of a transaction" in str(error)):
        error.message = f"a transaction needs a server newer than 1.2, which can roll it back ({error.message})"
        error.args = (error.code, error.message, error.status)
