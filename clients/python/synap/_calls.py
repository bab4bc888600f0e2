"""Calls that have no answer yet, and the rules for sending one again."""

import secrets
import threading
import time
from collections import deque
from collections.abc import Callable

from ._options import pause
from ._values import Fields, Json, check_readable, to_json
from .errors import IndeterminateError, InvalidRequestError, SynapError, UnavailableError, server_error


def _names(**families: str) -> frozenset[str]:
    return frozenset(f"{family}.{verb}" for family, verbs in families.items() for verb in verbs.split())


NUMBERED = _names(
    kv="""append decr decrby del expire expireat getdel getset incr incrby incrbyfloat mdel mset msetnx persist pexpire
        pexpireat psetex set setex setnx setrange unlink""",
    limit="take",
    queue="ack extend mpublish nack publish reject",
    stream="ack extend mpublish nack publish reject",
    group="commit",
    hash="del expire expireat incrby incrbyfloat mset persist pexpire pexpireat set setnx",
    list="""blpop bmove brpop insert linsert lpop lpush lpushx lrem lset ltrim move rem rpop rpoplpush rpush rpushx set
        trim""",
    set="add diffstore interstore move pop rem unionstore",
    sortedset="""bzpopmax bzpopmin zadd zdiffstore zincrby zinterstore zpopmax zpopmin zrem zremrangebyrank
        zremrangebyscore zunionstore""",
    bitmap="bitfield bitop setbit",
    geospatial="geoadd",
    hyperloglog="pfadd pfmerge",
    redis="call",
    script="eval evalsha",
    transaction="run",
)
"""The commands that the server executes once for each number of a session."""

READS = {"info"} | _names(
    apikey="list",
    auth="me",
    bitmap="bitcount bitpos getbit stats",
    changes="read",
    client="list",
    cluster="groups status",
    command="list",
    config="show",
    geospatial="geodist geohash geopos georadius georadiusbymember geosearch stats",
    group="assignment list offset offsets stats",
    hash="exists get getall keys len mget pttl randfield scan stats ttl vals values",
    hyperloglog="pfcount stats",
    key="exists randomkey type",
    kv="dbsize exists expiretime get getrange keys mget pexpiretime pttl scan stats strlen substr touch ttl",
    list="index len lindex llen lpos lrange pos range stats",
    logs="""get_file get_pattern get_project get_source list_all_records list_files list_patterns list_projects
        list_records list_sources stats""",
    memory="usage",
    presence="list",
    pubsub="info stats topics",
    queue="dead deadget len list messages peek redrivestate stats",
    redis="call_ro",
    replication="info",
    role="list",
    script="eval_ro exists",
    set="card diff inter ismember members mismember randmember scan size stats union",
    slowlog="list",
    sortedset="""stats zcard zcount zmscore zrandmember zrange zrangebylex zrangebyscore zrank zrevrange
        zrevrangebyscore zrevrank zscan zscore""",
    stream="""consume correlated dead deadget descendants get group groups info list pending read redrive_state
        rooms stats""",
    subscription="list",
    topic="consume list stats",
    user="get list",
)
"""The commands that change nothing."""

IDEMPOTENT = _names(
    group="heartbeat join",
    queue="create pause redrivestop resume",
    stream="get_or_create group_create redrive_stop",
)
"""The writes that leave the same state when they are repeated."""

_TEMPORARY = ("NO_LEADER", "SHARD_MOVING", "SHUTTING_DOWN", "STARTING")
_SESSION_WINDOW = 4096
_CALLS_MAX = 4096
# The server stops reading from a connection that has 64 commands without an answer.
_WAITING_MAX = 48


class Call:
    """One command. With `on_done` it belongs to a subscription, and is dropped with its connection."""

    def __init__(
        self,
        name: str,
        payload: Fields,
        envelope: Fields | None = None,
        on_done: Callable[["Call"], None] | None = None,
    ) -> None:
        self.name = name
        request = {"command": name, "payload": payload, **(envelope or {})}
        check_readable(request)
        self.text = to_json(request)
        self.waits = bool(payload.get("wait_ms"))
        self.on_done = on_done
        self.id = 0
        self.number = 0
        self.due = 0.0
        self.refusals = 0
        self.last_refusal: SynapError | None = None
        self.in_flight = False
        self.in_doubt = False
        """Whether an earlier attempt may have been executed."""
        self.done = threading.Event()
        self.result: Json = None
        self.ignored: list[str] = []
        self.error: SynapError | None = None

    @property
    def can_be_repeated(self) -> bool:
        return self.name in NUMBERED or self.name in READS or self.name in IDEMPOTENT


class Calls:
    """The calls of one session. All methods need the lock of `changed`, which is notified when a call ends."""

    def __init__(self, changed: threading.Condition, backoff: tuple[float, float]) -> None:
        self._changed = changed
        self._backoff = backoff
        self._session = secrets.token_hex(16).encode()
        self._last_id = 0
        self._last_number = 0
        self._numbers: dict[int, None] = {}
        self._waiting = 0
        self._unsent: deque[Call] = deque()
        self._delayed: list[Call] = []
        self.open: dict[int, Call] = {}

    def has_room_for(self, call: Call) -> bool:
        return len(self.open) < _CALLS_MAX and not (call.waits and self._waiting >= _WAITING_MAX)

    def add(self, call: Call) -> None:
        call.id = self._last_id = self._last_id + 1
        self.open[call.id] = call
        self._waiting += call.waits
        (self._delayed if call.due else self._unsent).append(call)

    def release_due(self) -> float:
        """Lets calls be sent whose pause is over. Returns the seconds until the next one is due."""
        now = time.monotonic()
        # They go first, because a later call can be waiting for their numbers to be answered.
        self._unsent.extendleft(call for call in reversed(self._delayed) if call.due <= now)
        self._delayed = [call for call in self._delayed if call.due > now]
        return min((call.due - now for call in self._delayed), default=float("inf"))

    def next_message(self) -> bytes | None:
        """Returns the next message to send, and counts its call as sent."""
        if not self._unsent:
            return None
        call = self._unsent[0]
        lowest = next(iter(self._numbers), self._last_number + 1)
        if call.name in NUMBERED and not call.number:
            if self._last_number + 1 - lowest >= _SESSION_WINDOW:
                return None
            call.number = self._last_number = self._last_number + 1
            self._numbers[call.number] = None
        self._unsent.popleft()
        call.in_flight = True
        head = b'{"request_id":"%d",' % call.id
        if call.number:
            head += b'"session":"%s","number":%d,"answered_below":%d,' % (self._session, call.number, lowest)
        return head + call.text[1:]

    def answered(self, answer: Fields) -> None:
        if answer["request_id"] is None:
            raise ConnectionError(f"the server cannot read a request: {answer['error']}")
        call = self.open.get(int(answer["request_id"]))
        if call is None:
            return
        call.in_flight = False
        if answer["success"]:
            call.result, call.ignored = answer["payload"], answer.get("ignored", [])
            self._finish(call)
            return
        error = server_error(answer["code"], answer["error"])
        call.in_doubt |= error.code == "LEADER_LOST"
        if self._tries_again(call, error):
            call.due = time.monotonic() + pause(call.refusals, self._backoff)
            call.refusals += 1
            call.last_refusal = error
            self._delayed.append(call)
        else:
            self.fail(call, error)

    def take_back(self, answer: Fields) -> None:
        """Counts a refused call as not sent, so that it goes to the next connection."""
        if call := self.open.get(int(answer["request_id"])):
            call.in_flight = False
            call.last_refusal = server_error(answer["code"], answer["error"])

    @staticmethod
    def _tries_again(call: Call, error: SynapError) -> bool:
        if error.code == "LEADER_LOST":
            # The server has repeated what it could. A write would be executed after later ones.
            # A group membership that is renewed too late expires again.
            return call.name in READS or call.name in ("group.heartbeat", "group.join")
        if call.in_doubt or call.name.startswith("subscription."):
            return error.retry_is_safe
        return error.code in _TEMPORARY

    def too_large(self, reason: str) -> None:
        """The server has refused a message for its size. The largest one would end each later connection too."""
        if call := max(
            (each for each in self.open.values() if each.in_flight), key=lambda each: len(each.text), default=None
        ):
            call.in_flight = False
            self.fail(call, InvalidRequestError("BODY_TOO_LARGE", reason))

    def refused(self, reason: str) -> None:
        """The server has executed nothing on this connection. A call that an earlier one has left in doubt stays."""
        for call in list(self.open.values()):
            if not call.in_doubt:
                self.fail(call, server_error("HOOK_REFUSED", reason))

    def connection_lost(self, reason: str) -> None:
        """Fails the calls that cannot be repeated. The others are sent again, in order and before newer ones."""
        for call in list(self.open.values()):
            if call.on_done:
                self._remove(call)
            elif call.in_flight and not call.can_be_repeated:
                self.fail(call, UnavailableError("CONNECTION_LOST", reason))
            elif call.in_flight:
                call.in_flight, call.in_doubt = False, True
        self._unsent = deque(self.open.values())
        self._delayed = []

    def fail(self, call: Call, error: SynapError) -> None:
        """Ends a call. An error that says "nothing has happened" is replaced if an attempt may have been executed."""
        if call.id not in self.open:
            return
        says_unexecuted = error.retry_is_safe or isinstance(error, InvalidRequestError)
        if says_unexecuted and (call.in_flight or call.in_doubt) and call.name not in READS:
            error = IndeterminateError(error.code, f"{error.message}; {call.name} may have been executed")
        call.error = error
        self._finish(call)

    def _finish(self, call: Call) -> None:
        self._remove(call)
        call.done.set()
        if call.on_done:
            call.on_done(call)

    def _remove(self, call: Call) -> None:
        del self.open[call.id]
        self._numbers.pop(call.number, None)
        self._waiting -= call.waits
        if call.result is None and not call.in_flight:
            for unsent in (self._unsent, self._delayed):
                if call in unsent:
                    unsent.remove(call)
        self._changed.notify_all()
