"""Installs a client and a program into a folder outside the checkout. Each function returns the program's command."""

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path
from typing import NamedTuple

from scenario import Failure
from servers import CHECKOUT

_NPM_OPTIONS = ("--prefer-offline", "--no-audit", "--no-fund")


class Program(NamedTuple):
    """Its class or file among the tests of each client."""

    java: str
    typescript: str
    python: str


ADAPTER = Program("ConformanceAdapter", "conformance-adapter.ts", "conformance_adapter.py")
JOB_TRIAL_WORKER = Program("JobTrialWorker", "job-trial-worker.ts", "job_trial_worker.py")


def call(*command: str | Path, folder: Path, **environment: str) -> str:
    ended = subprocess.run(
        command, cwd=folder, env={**os.environ, **environment}, capture_output=True, text=True, timeout=600, check=False
    )
    if ended.returncode != 0:
        raise Failure(f"{' '.join(map(str, command))} has failed:\n{ended.stdout}{ended.stderr}")
    return ended.stdout or ended.stderr


def _copy_sources(project: Path, folder: Path) -> Path:
    """Packaging writes into its sources, which other tests use at the same time."""
    built = shutil.ignore_patterns("node_modules", "dist", "build", "*.egg-info", "__pycache__")
    return Path(shutil.copytree(project, folder / "sources", ignore=built))


def _jdk() -> Path:
    """The JDK of the Java adapter. The default is 17, the oldest that the client supports."""
    if home := os.environ.get("ADAPTER_JAVA_HOME") or os.environ.get("JAVA17_HOME"):
        return Path(home)
    for release in sorted(Path("/usr/lib/jvm").glob("*/release")):
        if re.search(r'JAVA_VERSION="17\b', release.read_text()) and (release.parent / "bin/javac").exists():
            return release.parent
    raise Failure("found no JDK 17; set ADAPTER_JAVA_HOME to a JDK 17 or later")


def java(folder: Path, origin: str, program: Program = ADAPTER) -> list[str]:
    """Maven installs nothing from Git, so that origin uses the jars too."""
    home = _jdk()
    libraries = CHECKOUT / "server/target/lib"
    jars = [*libraries.glob("jackson-[acd]*.jar"), *libraries.glob("jspecify-*.jar")]
    if origin == "build":
        path = [CHECKOUT / "client-java/target/classes", CHECKOUT / "protocol/target/classes", *jars]
    else:
        jars += [*libraries.glob("synap-client-*.jar"), *libraries.glob("synap-protocol-*.jar")]
        path = [Path(shutil.copy(jar, folder)) for jar in jars]
    class_path = os.pathsep.join(map(str, [folder, *path]))
    sources = (CHECKOUT / "client-java/src/test/java/io/synap/conformance").glob("*.java")
    quick = "-XX:TieredStopAtLevel=1"
    options = (f"-J{quick}", "-proc:none", "-encoding", "UTF-8")
    call(f"{home}/bin/javac", *options, "-cp", class_path, "-d", folder, *sources, folder=folder)
    return [f"{home}/bin/java", quick, "-XX:+UseSerialGC", "-cp", class_path, f"io.synap.conformance.{program.java}"]


def typescript(folder: Path, origin: str, program: Program = ADAPTER) -> list[str]:
    """npm cannot install a subfolder of a Git repository, so that origin uses the tarball too."""
    project = CHECKOUT / "clients/typescript"
    (folder / "package.json").write_text('{"type": "module"}')
    if origin == "build":
        (folder / "node_modules").mkdir()
        (folder / "node_modules/synap-client").symlink_to(project)
    else:
        call("npm", "pack", *_NPM_OPTIONS, "--pack-destination", folder, folder=_copy_sources(project, folder))
        shutil.rmtree(folder / "sources")
        call("npm", "install", *_NPM_OPTIONS, *folder.glob("*.tgz"), folder=folder)
    return ["node", str(shutil.copy(project / "test" / program.typescript, folder))]


def python(folder: Path, origin: str, program: Program = ADAPTER) -> list[str]:
    project = CHECKOUT / "clients/python"
    pip = (sys.executable, "-m", "pip", "--disable-pip-version-check", "--no-cache-dir")
    offline = ("--no-index", "--no-build-isolation")
    if origin == "build":
        (folder / "synap").symlink_to(project / "synap")
    elif origin == "packages":
        call(*pip, "wheel", *offline, _copy_sources(project, folder), folder=folder)
        shutil.rmtree(folder / "sources")
        call(*pip, "install", *offline, "--target", folder, *folder.glob("*.whl"), folder=folder)
    else:
        address = f"git+{CHECKOUT.as_uri()}#subdirectory=clients/python"
        call(*pip, "install", *offline, "--target", folder, address, folder=folder)
    # Without site-packages, the client can import only the standard library.
    return [sys.executable, "-B", "-S", "-E", str(shutil.copy(project / "tests" / program.python, folder))]
