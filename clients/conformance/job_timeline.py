"""What the times at which handlers have run prove about the server's limits."""

from bisect import bisect_left, bisect_right
from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass
from itertools import pairwise
from pathlib import Path

_WINDOW_SECONDS = 0.998
"""The server counts in whole milliseconds, so its second can be shorter by one at each end."""


@dataclass(frozen=True)
class HandlerRun:
    """The times are seconds of the machine's monotonic clock, read within the handler."""

    worker: str
    job: int
    start: float
    end: float


class Timeline:
    def __init__(self, runs: Iterable[HandlerRun] = ()) -> None:
        self._runs = list(runs)
        self._runs_of_job = Counter(run.job for run in self._runs)

    def add(self, run: HandlerRun) -> None:
        self._runs.append(run)
        self._runs_of_job[run.job] += 1

    @property
    def finished(self) -> int:
        return len(self._runs_of_job)

    def count_of(self, worker: str) -> int:
        return sum(run.worker == worker for run in self._runs)

    def without_repeated_jobs(self) -> "Timeline":
        """A handler that has lost its lease runs on, but its job is not in flight. Such a job runs again."""
        return Timeline(run for run in self._runs if self._runs_of_job[run.job] == 1)

    def _at_each_start(self) -> list[tuple[int, int]]:
        """For the moment after each start: the running handlers, and the starts within the next second."""
        starts, ends = sorted(run.start for run in self._runs), sorted(run.end for run in self._runs)
        counts = []
        for moment in starts:
            begun = bisect_right(starts, moment)
            counts.append((begun - bisect_right(ends, moment), bisect_left(starts, moment + _WINDOW_SECONDS) - begun))
        return counts

    def running_max(self) -> int:
        """A job is in flight for at least as long as its handler runs."""
        return max(running for running, _ in self._at_each_start())

    def starts_max(self) -> int:
        """This can exceed the rate limit, because a handler starts some time after its delivery."""
        return 1 + max(starts for _, starts in self._at_each_start())

    def deliveries_proven(self, in_flight_max: int) -> int:
        """The most deliveries that some second must have had.

        A job that starts within a second was delivered within it, or was in flight at its beginning. The jobs in flight
        that have not started are at most the limit minus the running handlers. So the bound is exact for a second that
        begins with all of them running.
        """
        return max(starts - max(0, in_flight_max - running) for running, starts in self._at_each_start())

    def _first_starts(self) -> list[float]:
        return sorted({run.job: run.start for run in sorted(self._runs, key=lambda run: -run.start)}.values())

    def rate(self, burst: int, excluded: list[tuple[float, float]]) -> float:
        """Jobs per second, without these periods. The last burst does not count, because its second is not over."""
        starts = self._first_starts()
        first, last = starts[0], starts[-burst]
        jobs = sum(not any(begin <= start < end for begin, end in excluded) for start in starts[:-burst])
        return jobs / (last - first - sum(max(0, min(end, last) - max(begin, first)) for begin, end in excluded))

    def pauses(self) -> list[float]:
        """The times between two starts, the longest first."""
        return sorted((later - earlier for earlier, later in pairwise(self._first_starts())), reverse=True)

    def write(self, file: Path) -> None:
        runs = sorted(self._runs, key=lambda run: run.start)
        file.write_text("".join(f"{run.start:.4f} {run.end:.4f} {run.job} {run.worker}\n" for run in runs))
