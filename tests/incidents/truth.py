"""The ground truth of a recording, which the recorder writes beside its logs."""

import json
import re
from dataclasses import asdict, dataclass
from pathlib import Path


@dataclass(frozen=True)
class Incident:
    service: str
    onset_ms: int
    cause: str

    def is_named_by(self, text: str) -> bool:
        return re.search(self.cause, text, re.IGNORECASE) is not None


@dataclass(frozen=True)
class Truth:
    seed: int
    start_ms: int
    end_ms: int
    restarts_ms: dict[str, int]
    incident: Incident | None

    def write(self, recording: Path) -> None:
        (recording / "truth.json").write_text(json.dumps(asdict(self), indent=2) + "\n")

    @staticmethod
    def read(recording: Path) -> "Truth":
        fields = json.loads((recording / "truth.json").read_text())
        incident = fields.pop("incident")
        return Truth(**fields, incident=Incident(**incident) if incident else None)
