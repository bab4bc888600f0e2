"""Converts between Python's values and the fields of the protocol."""

import base64
import json
import math
import re
from collections.abc import Mapping
from datetime import timedelta
from typing import TYPE_CHECKING, Any, TypeAlias, TypeVar

if TYPE_CHECKING:
    from _typeshed import DataclassInstance

Json: TypeAlias = Any
"""A value as `json.loads` returns it. Only the program that stored it knows its form."""

Fields: TypeAlias = dict[str, Json]

Binary: TypeAlias = bytes | bytearray | memoryview

Duration: TypeAlias = float | timedelta
"""A number counts as seconds."""

T = TypeVar("T")
R = TypeVar("R", bound="DataclassInstance")

_DEPTH_MAX = 64
_DEPTH_OF_DATA = 5
_NAME_BYTES_MAX = 65_535
_INTEGER_MAX = 10**400 - 1
_NEGATIVE_ZERO = re.compile(r"-0\.0(?![0-9])")
_CONTAINERS = (dict, list, tuple)
_WITH_DURATIONS = (timedelta, dict)
_NESTED_SETTINGS = ("retention", "config")

_encode = json.JSONEncoder(ensure_ascii=False, allow_nan=False, separators=(",", ":")).encode


def to_json(value: object) -> bytes:
    return _encode(value).encode()


def check_readable(value: object, depth: int) -> None:
    """Refuses JSON that the server does not parse. Its error would not say which request it has refused."""
    if isinstance(value, _CONTAINERS):
        if depth > _DEPTH_MAX:
            raise ValueError(f"a request is nested deeper than {_DEPTH_MAX} levels")
        if isinstance(value, dict):
            _check_names(value)
        for each in value.values() if isinstance(value, dict) else value:
            if type(each) is not str:
                check_readable(each, depth + 1)
    elif isinstance(value, int) and abs(value) > _INTEGER_MAX:
        raise ValueError("a number has more than 400 digits")


def _check_names(members: dict[object, object]) -> None:
    for name in members:
        if type(name) is not str or 4 * len(name) > _NAME_BYTES_MAX:
            break
    else:
        return
    names = json.loads(_encode(dict.fromkeys(members)))
    if len(names) < len(members):
        raise ValueError("two keys of a dictionary have the same name in JSON")
    if any(len(name.encode()) > _NAME_BYTES_MAX for name in names):
        raise ValueError(f"a name in an object has more than {_NAME_BYTES_MAX} bytes")


def json_text(value: object, exact: bool) -> str:
    """Returns the JSON of a user's value. With `exact`, it refuses a value that would be read back as another one."""
    try:
        text = _encode(value)
    except RecursionError:
        raise ValueError("the value is nested too deeply") from None
    unchecked = [value] if exact else []
    while unchecked:
        each = unchecked.pop()
        if isinstance(each, dict):
            for name in each:
                if not isinstance(name, str):
                    raise TypeError(f"with exact_values, keys of a dictionary must be str, not {type(name).__name__}")
            unchecked += each.values()
        elif isinstance(each, list):
            unchecked += each
        elif isinstance(each, tuple):
            raise TypeError("with exact_values, a tuple is refused, because it would come back as a list")
    return text


def checked(value: T, exact: bool) -> T:
    """Returns a value that `json_text` accepts."""
    json_text(value, exact)
    return value


def arguments(named: Mapping[str, object]) -> Fields:
    """Leaves out what is None, turns `from_` into `from`, and gives a timedelta the unit of its name."""
    return {
        name.removesuffix("_"): _in_unit(name, value) if isinstance(value, _WITH_DURATIONS) else value
        for name, value in named.items()
        if value is not None
    }


def _in_unit(name: str, value: object) -> object:
    if isinstance(value, dict) and name in _NESTED_SETTINGS:
        return {inner: _in_unit(str(inner), each) for inner, each in value.items()}
    if not isinstance(value, timedelta):
        return value
    if name.endswith("_ms"):
        return millis(value)
    if name.endswith(("_secs", "_seconds")):
        return math.ceil(value.total_seconds())
    raise TypeError(f"{name} takes no timedelta, because its name has no unit such as _ms")


def seconds(duration: Duration) -> float:
    return duration.total_seconds() if isinstance(duration, timedelta) else duration


def millis(duration: Duration | None) -> int | None:
    """Rounds up, because 0 has a meaning of its own in many fields."""
    return None if duration is None else math.ceil(round(seconds(duration) * 1000, 6))


def field(name: str, value: object, exact: bool) -> Fields:
    """Returns the field for the data of an event or a message, which is bytes or JSON."""
    if isinstance(value, str | Binary):
        return stored_field(name, value, exact)
    if not exact:
        return {name: value}
    text = json_text(value, exact)
    if (isinstance(value, float) and "e" in text) or _NEGATIVE_ZERO.search(text):
        # The server's parser drops the sign of zero, and expands exponents. It sends bytes that are JSON as JSON.
        check_readable(value, _DEPTH_OF_DATA)
        return stored_field(name, text.encode(), exact)
    return {name: value}


def stored_field(name: str, value: object, exact: bool) -> Fields:
    """Returns the field for a value stored as bytes. JSON is sent as text: the server takes [1, 2] for bytes."""
    if isinstance(value, str):
        return {name: value}
    if isinstance(value, Binary):
        return {f"{name}_base64": base64.b64encode(bytes(value)).decode()}
    return {name: json_text(value, exact)}


def value_of(fields: Fields, name: str) -> Json:
    """The opposite of `field`."""
    encoded = fields.get(f"{name}_base64")
    return fields.get(name) if encoded is None else base64.b64decode(encoded)


def bytes_of(fields: Fields, name: str) -> bytes:
    """The opposite of `stored_field`."""
    value: str | bytes = value_of(fields, name)
    return value.encode() if isinstance(value, str) else value


def several(name: str, values: object) -> None:
    """Refuses one string in the place of a list, which would be read as its characters."""
    if isinstance(values, str | bytes):
        raise TypeError(f"{name} must be a list, not a single {type(values).__name__}")


def record(kind: type[R], sent: Fields) -> R:
    """Returns a dataclass with the fields of a reply. It omits those that a later server adds."""
    return kind(**{name: value for name, value in sent.items() if name in kind.__dataclass_fields__})
