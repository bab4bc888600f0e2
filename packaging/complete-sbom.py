#!/usr/bin/env python3
"""complete-sbom.py BOM ARCHIVE: prints the CycloneDX document of an archive.

BOM is the document that Maven makes for the server's jar. It lacks the Java runtime, Lua and the console's libraries,
and its hashes are those of the jars before they were packed.
"""

import hashlib
import io
import json
import re
import sys
import tarfile
import zipfile
from pathlib import Path
from typing import Any

CONSOLE_LICENCES = "io/synap/server/transport/http/console/licenses.txt"
# Maven's plugin takes the name "The BSD License" for the one with four clauses.
LICENCE_CORRECTIONS = {"jline": "BSD-3-Clause"}


def read_archive(path: str) -> dict[str, bytes]:
    """The jars and the description of the runtime, by their paths below the archive's folder."""
    with tarfile.open(path) as archive:
        return {
            member.name.split("/", 1)[1]: content.read()
            for member in archive
            if member.name.endswith((".jar", "/runtime/release")) and (content := archive.extractfile(member))
        }


def component(kind: str, name: str, version: str, licence: str, purl: str) -> dict[str, Any]:
    return {
        "type": kind,
        "bom-ref": purl,
        "name": name,
        "version": version,
        "licenses": [{"expression": licence}],
        "purl": purl,
    }


def other_components(files: dict[str, bytes]) -> list[dict[str, Any]]:
    java = re.findall(r'^JAVA_VERSION="(.+)"', files["runtime/release"].decode(), re.MULTILINE)[0]
    with zipfile.ZipFile(io.BytesIO(files["synap-server.jar"])) as jar:
        console = re.findall(r"^## (\S+) - (\S+) \((.+)\)$", jar.read(CONSOLE_LICENCES).decode(), re.MULTILINE)
    return [
        component(
            "platform", "openjdk", java, "GPL-2.0-only WITH Classpath-exception-2.0", f"pkg:generic/openjdk@{java}"
        ),
        component("library", "lua", "5.1", "MIT", "pkg:generic/lua@5.1"),
        *(
            component("library", name, version, licence, f"pkg:npm/{name}@{version}")
            for name, version, licence in console
        ),
    ]


def main() -> None:
    bom = json.loads(Path(sys.argv[1]).read_text("utf-8"))
    files = read_archive(sys.argv[2])
    unlisted = {name for name in files if name.startswith("lib/")}
    for library in bom["components"]:
        classifier = "".join(f"-{each}" for each in re.findall(r"[?&]classifier=([^&]+)", library["purl"]))
        jar = f"lib/{library['name']}-{library['version']}{classifier}.jar"
        library["hashes"] = [{"alg": "SHA-256", "content": hashlib.sha256(files[jar]).hexdigest()}]
        unlisted.remove(jar)
        if library["name"] in LICENCE_CORRECTIONS:
            library["licenses"] = [{"license": {"id": LICENCE_CORRECTIONS[library["name"]]}}]
    if unlisted:
        sys.exit(f"Maven's document lacks {', '.join(sorted(unlisted))}")
    others = other_components(files)
    bom["components"] += others
    server = next(each for each in bom["dependencies"] if each["ref"] == bom["metadata"]["component"]["bom-ref"])
    server["dependsOn"] += [each["bom-ref"] for each in others]
    json.dump(bom, sys.stdout, indent=2)


main()
