#!/usr/bin/env python3
"""Runs the install commands of all Markdown pages as they are written, on a clone of the last commit."""

import argparse
import os
import re
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

from install import call
from scenario import Failure
from servers import CHECKOUT

# It matches more package managers than have a runner, so that a command for another one fails the test.
INSTALL = re.compile(
    r"(?:^|[\s/])(npm|pnpm|yarn|bun|deno|pip[3x]?|uv|poetry|pdm|mvn|gradlew?)(?:@\S+)?\s(?:.*\s)?(?:install|add|i)(?:\s|$)"
)
CODE = re.compile(r"^ *```[^\n]*\n(.*?)^ *```|`([^`]+)`", re.MULTILINE | re.DOTALL)
EXEMPT = {"pip install protobuf grpcio-tools websocket-client": "it installs no client, and the tests do not use PyPI"}
# These are not pinned, because a release of pnpm can break a command.
PNPM_VERSIONS = ("10", "latest")
# Debian's wheels of setuptools and wheel replace PyPI in pip's isolated build. They need Debian's Python.
PYTHON = "/usr/bin/python3"
WHEELS = "/usr/share/python-wheels"


def commands_in(page: str) -> Iterator[tuple[str, str]]:
    """Yields the package manager and the text of each install command in a code block or a code span."""
    for block, span in CODE.findall(page):
        for line in block.replace("\\\n", "").splitlines() or [" ".join(span.split())]:
            command = re.sub(r"^\$ |(^|\s+)#.*", "", line.strip())
            if found := INSTALL.search(command):
                yield found[1], command


def shell(command: str, folder: Path, clone: Path, **environment: str) -> None:
    variables = {"CHECKOUT": str(clone), "REPOSITORY_URL": clone.as_uri(), "GIT_ALLOW_PROTOCOL": "file", **environment}
    call("bash", "-euc", command, folder=folder, **variables)


def npm(command: str, clone: Path) -> None:
    project = Path(tempfile.mkdtemp(dir=clone.parent))
    (project / "package.json").write_text('{"name": "shop", "version": "1.0.0"}')
    shell(command, project, clone, npm_config_audit="false")
    if "synap" in command or "clients/typescript" in command:
        program = "assert(require('synap-client').Synap); import('synap-client').then(({ Synap }) => assert(Synap))"
        call("node", "-e", program, folder=project)


def pnpm(command: str, clone: Path) -> None:
    for version in PNPM_VERSIONS:
        npm(f'pnpm() {{ npx --yes pnpm@{version} "$@"; }}; {command}', clone)


def pip(command: str, clone: Path) -> None:
    venv = Path(tempfile.mkdtemp(dir=clone.parent))
    call(PYTHON, "-m", "venv", venv, folder=venv)
    path = f"{venv}/bin{os.pathsep}{os.environ['PATH']}"
    shell(command, clone, clone, PATH=path, PIP_NO_INDEX="1", PIP_FIND_LINKS=WHEELS, PIP_NO_CACHE_DIR="1")
    call(venv / "bin/python", "-I", "-c", "from synap import AsyncSynap, Synap", folder=venv)


def mvn(command: str, clone: Path) -> None:
    """Uses a local repository that shares everything with the user's, except Synap's artifacts."""
    repository, shared = Path(tempfile.mkdtemp(dir=clone.parent)), Path.home() / ".m2/repository"
    (repository / "io").mkdir()
    for group in {*shared.glob("*"), *shared.glob("io/*")} - {shared / "io", shared / "io/synap"}:
        (repository / group.relative_to(shared)).symlink_to(group)
    shell(command, clone, clone, MAVEN_OPTS=f"{os.environ.get('MAVEN_OPTS', '')} -Dmaven.repo.local={repository}")
    if not any(repository.glob("io/synap/*/*/*.jar")):
        raise Failure("it has installed no jar")


RUNNERS = {"npm": npm, "pnpm": pnpm, "pip": pip, "mvn": mvn}


def check(manager: str, command: str) -> None:
    if manager not in RUNNERS:
        raise Failure(f"add a runner for {manager} to {Path(__file__).name}")
    # Each command has its own clone, so that it cannot depend on what another has built.
    with tempfile.TemporaryDirectory(prefix="synap-install-") as folder:
        call("git", "clone", "--quiet", "--shared", CHECKOUT, "synap", folder=Path(folder))
        RUNNERS[manager](command, Path(folder, "synap"))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("-k", default="", metavar="REGEX", help="only the commands that match")
    options = parser.parse_args()
    pages = {
        found: page
        for page in call("git", "ls-files", "*.md", folder=CHECKOUT).splitlines()
        for found in commands_in((CHECKOUT / page).read_text("utf-8"))
        if re.search(options.k, found[1])
    }
    if not pages:
        parser.error("there is no such command")

    passed = failed = 0
    for (manager, command), page in pages.items():
        if command in EXEMPT:
            print(f"exempt {page}: {command}\n  {EXEMPT[command]}", flush=True)
            continue
        try:
            check(manager, command)
            passed += 1
            print(f"ok     {page}: {command}", flush=True)
        except Failure as failure:
            failed += 1
            print(f"FAILED {page}: {command}\n  {failure}", flush=True)
    print(f"{passed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
