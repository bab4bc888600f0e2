"""The baseline "most frequent new error", and the test for a trace in the log. Neither uses Synap's parser or miner."""

import json
import re
from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass

ERROR_LEVELS = ("error", "err", "fail", "severe", "crit", "critical", "fatal", "panic")
WARNING_LEVELS = ("warn", "warning")
LEVEL = re.compile(rf"(?<![\w./-])({'|'.join(ERROR_LEVELS + WARNING_LEVELS)}|info|note|notice|debug|trace)(?![\w./-])")
HEADER_CHARS_MAX = 80
TEMPLATE_WORDS_MAX = 40
SIMILARITY_MIN = 0.8
RISE_FACTOR_MIN = 3
RISE_COUNT_MIN = 3


@dataclass(frozen=True)
class Cause:
    service: str
    evidence: str

    def points_to(self, service: str) -> bool:
        named = re.search(rf"(?<![\w-]){re.escape(service)}(?!\w)", self.evidence, re.IGNORECASE)
        return self.service == service or named is not None


@dataclass(frozen=True)
class Problem:
    """The warnings or errors of one template. The expected count is the healthy run's, scaled by the log's length."""

    first: Cause
    is_error: bool
    count: int
    expected: float


def unwrap(line: str) -> str:
    """Reduces a JSON line, also inside Docker's envelope or after a timestamp, to its level and message."""
    start = re.match(r'(\S+ )?(?=\{")', line)
    if not start:
        return line
    try:
        fields = json.loads(line[start.end() :])
    except json.JSONDecodeError:
        return line
    if isinstance(fields.get("log"), str):
        return unwrap(fields["log"])
    return " ".join(
        str(fields[key]) for key in ("level", "severity", "message", "msg", "error", "err") if key in fields
    )


class Templates:
    """Groups the warnings and errors of one service by their words without digits (Jaccard similarity)."""

    def __init__(self) -> None:
        self.templates: list[tuple[bool, set[str], str]] = []

    def count(self, lines: Iterable[str]) -> Counter[int]:
        counts: Counter[int] = Counter()
        for line in lines:
            text = re.sub(r"\x1b\[[\d;]*m", "", unwrap(line))
            level = LEVEL.search(text[:HEADER_CHARS_MAX].lower())
            if level and level[1] in ERROR_LEVELS + WARNING_LEVELS:
                counts[self.index(level[1] in ERROR_LEVELS, text)] += 1
        return counts

    def index(self, is_error: bool, text: str) -> int:
        words = set([word for word in re.findall(r"\w[\w-]*", text) if not re.search(r"\d", word)][:TEMPLATE_WORDS_MAX])
        for index, (known_is_error, known, _) in enumerate(self.templates):
            if is_error == known_is_error and len(words & known) >= SIMILARITY_MIN * len(words | known):
                return index
        self.templates.append((is_error, words, text))
        return len(self.templates) - 1


def compare(service: str, lines: list[str], healthy: list[str]) -> list[Problem]:
    templates = Templates()
    before = templates.count(healthy)
    problems = []
    for index, count in templates.count(lines).items():
        is_error, _, text = templates.templates[index]
        expected = before[index] * len(lines) / max(len(healthy), 1)
        problems.append(Problem(Cause(service, text), is_error, count, expected))
    return problems


def new_errors_by_count(problems: list[Problem]) -> list[Cause]:
    return [
        each.first for each in sorted(problems, key=lambda each: -each.count) if each.is_error and not each.expected
    ]


def leaves_trace(problems: list[Problem], service: str) -> bool:
    """Whether the service logs, or is named by, a new or rising warning or error."""
    return any(
        not each.expected or each.count >= max(RISE_COUNT_MIN, RISE_FACTOR_MIN * each.expected)
        for each in problems
        if each.first.points_to(service)
    )
