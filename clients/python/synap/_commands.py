"""What the client knows about commands: which can be repeated, and how to undo those that take items."""

from collections.abc import Iterator

from ._job_names import job_queue_of
from ._values import Fields, Json, to_json

_ITEMS_PER_CALL = 500


def _names(**families: str) -> frozenset[str]:
    return frozenset(f"{family}.{verb}" for family, verbs in families.items() for verb in verbs.split())


NUMBERED = _names(
    kv="""append decr decrby del expire expireat getdel getset incr incrby incrbyfloat mdel mset msetnx persist pexpire
        pexpireat psetex set setex setnx setrange unlink""",
    limit="take",
    queue="ack extend mpublish nack publish reject",
    stream="ack extend mpublish nack publish reject",
    group="commit",
    jobs="cancel report run",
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
    topic="publish",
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
    jobs="get_run get_schedule get_times get_type list list_runs list_schedules scan_runs",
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


TAKES = _names(
    list="blpop brpop lpop rpop",
    queue="consume receive",
    set="pop",
    sortedset="bzpopmax bzpopmin zpopmax zpopmin",
    stream="receive",
)
"""The commands whose reply has items that no other client can get afterwards."""


def restoring_calls(name: str, request: Fields, result: Fields, bytes_max: int) -> Iterator[tuple[str, Fields]]:
    """Yields the commands that put back what one of TAKES has taken. Only a single item can exceed `bytes_max`."""
    items: list[Json]
    target = {"key": result.get("key", request.get("key"))}
    family, _, verb = name.partition(".")
    match family:
        case "list":
            command, field = "list.lpush" if verb.endswith("lpop") else "list.rpush", "values"
            items = [result["value"]] if result.get("found") else result.get("values", [])[::-1]
        case "set":
            command, field, items = "set.add", "members", result["members"]
        case "sortedset":
            command, field, target = "sortedset.zadd", "members", {**target, "nx": True}
            one = {"member": result.get("member"), "score": result.get("score")}
            items = [one] if result.get("found") else result.get("members", [])
        case _:
            command, field = f"{family}.nack", "receipts"
            target = {each: request[each] for each in ("queue", "room", "group") if each in request} | {"release": True}
            deliveries = result.get("messages") or result.get("data") or [result.get("message")]
            items = [each["receipt"] for each in deliveries if each and each.get("receipt")]
    empty = to_json({"command": command, "payload": {**target, field: []}})
    for batch in _batches(items, bytes_max - len(empty)):
        yield command, {**target, field: batch}


def _batches(items: list[Json], bytes_max: int) -> Iterator[list[Json]]:
    batch: list[Json] = []
    size = 0
    for item in items:
        item_size = len(to_json(item)) + len(",")
        if batch and (len(batch) == _ITEMS_PER_CALL or size + item_size > bytes_max):
            yield batch
            batch, size = [], 0
        batch.append(item)
        size += item_size
    if batch:
        yield batch


def settled_receipts(steps: list[Fields], family: str, source: Fields) -> set[str]:
    """Returns the receipts of one queue or shared group that the steps of a transaction ack, nack or reject."""
    settling = _names(**{family: "ack nack reject"})
    payloads = [each["payload"] for each in steps if each["command"] in settling]
    if family == "queue":  # The completion of a job acknowledges its message.
        reports = [each["payload"] for each in steps if each["command"] == "jobs.report"]
        payloads += [{**each, "queue": job_queue_of(str(each.get("type")))} for each in reports if each.get("complete")]
    own = [each for each in payloads if source.items() <= each.items()]
    return {receipt for each in own for receipt in each.get("receipts") or [each.get("receipt")]}
