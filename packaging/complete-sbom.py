#!/usr/bin/env python3
"""complete-sbom.py BOM ARCHIVE: prints the CycloneDX document of an archive.

BOM is the document that Maven makes for the server's jar. It lacks the Java runtime, Lua, the libraries of the web pages and
those that are shaded into other jars, and its hashes are those of the jars before they were packed.
"""

import hashlib
import io
import json
import re
import sys
import tarfile
import zipfile
from pathlib import Path
from typing import Any, NamedTuple

CONSOLE_LICENCES = "io/synap/server/transport/http/console/licenses.txt"
SWAGGER_UI = "io/synap/server/transport/http/reference/swagger-ui-bundle.js"
# Hazelcast's THIRD-PARTY.txt gives only a title and a version, and these libraries have no POM in its jar.
COORDINATES_BY_TITLE = {
    "Jackson-annotations": ("com.fasterxml.jackson.core", "jackson-annotations"),
    "Java Concurrency Tools Core Library": ("org.jctools", "jctools-core"),
    "Objenesis": ("org.objenesis", "objenesis"),
}
# The jars with these packages do not record the version of the library.
COORDINATES_BY_PACKAGE = {
    "/internal/shaded/fdp/": ("ch.randelshofer", "fastdoubleparser"),
    "/internal/shaded/jctools/": ("org.jctools", "jctools-core"),
}
# Maven's plugin takes the name "The BSD License" for the one with four clauses.
LICENCE_CORRECTIONS = {"jline": "BSD-3-Clause"}


class Artifact(NamedTuple):
    """Maven coordinates. The version is empty if it is unknown."""

    group: str
    name: str
    version: str

    def component(self) -> dict[str, Any]:
        purl = f"pkg:maven/{self.group}/{self.name}{self.version and '@'}{self.version}?type=jar"
        known = {key: value for key, value in self._asdict().items() if value}
        return {"type": "library", "bom-ref": purl, **known, "purl": purl}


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


def read_texts(jar: zipfile.ZipFile, pattern: str) -> list[str]:
    return [jar.read(name).decode(errors="replace") for name in jar.namelist() if re.fullmatch(pattern, name)]


def artifacts_with_pom(jar: zipfile.ZipFile) -> set[Artifact]:
    """The jar's own artifact and the shaded ones, as far as Maven has built them."""
    files = read_texts(jar, r"META-INF/maven/.*/pom\.properties")
    properties = [dict(re.findall(r"^(\w+)=(\S+)", each, re.MULTILINE)) for each in files]
    return {Artifact(each["groupId"], each["artifactId"], each["version"]) for each in properties}


def shaded_apache_dependencies(jar: zipfile.ZipFile, name: str) -> set[Artifact]:
    """An Apache jar lists its dependencies. If it shades them, it contains those that its POM does not exclude."""
    pom = "".join(read_texts(jar, rf"META-INF/maven/[^/]+/{re.escape(name)}/pom\.xml"))
    if "maven-shade-plugin" not in pom:
        return set()
    listed = re.findall(r" ([\w.-]+):([\w.-]+):\w+:(\S+)$", "".join(read_texts(jar, "META-INF/DEPENDENCIES")), re.MULTILINE)
    return {each for each in map(Artifact._make, listed) if f"<exclude>{each.group}:{each.name}</exclude>" not in pom}


def third_party_without_pom(jar: zipfile.ZipFile) -> set[Artifact]:
    """The libraries in THIRD-PARTY.txt that have no POM in the jar."""
    summary = "".join(read_texts(jar, r"THIRD-PARTY\.txt")).partition("Third-party license texts")[0]
    poms = "".join(read_texts(jar, r"META-INF/maven/.*/pom\.xml"))
    titles = set(re.findall(r"<(?:name|artifactId)>(.+?)</", poms))
    versions = {title: version for title, version in re.findall(r"^  (.+):(\S+)$", summary, re.MULTILINE) if title not in titles}
    if unknown := versions.keys() - COORDINATES_BY_TITLE.keys():
        sys.exit(f"COORDINATES_BY_TITLE lacks {', '.join(sorted(unknown))}")
    return {Artifact(*COORDINATES_BY_TITLE[title], version) for title, version in versions.items()}


def shaded_components(content: bytes, name: str) -> list[dict[str, Any]]:
    """The other libraries in the jar of the artifact with this name."""
    with zipfile.ZipFile(io.BytesIO(content)) as jar:
        found = artifacts_with_pom(jar) | shaded_apache_dependencies(jar, name) | third_party_without_pom(jar)
        paths = "\n".join(jar.namelist())
    found |= {Artifact(*coordinates, "") for package, coordinates in COORDINATES_BY_PACKAGE.items() if package in paths}
    return [each.component() for each in sorted(found) if each.name != name]


def add_dependencies(bom: dict[str, Any], owner: dict[str, Any], components: list[dict[str, Any]]) -> None:
    """Lists the components at the top level, each once, and as dependencies of their owner."""
    listed = {each["bom-ref"] for each in bom["components"]}
    bom["components"] += [each for each in components if each["bom-ref"] not in listed]
    [entry] = [each for each in bom["dependencies"] if each["ref"] == owner["bom-ref"]]
    entry["dependsOn"] = list(dict.fromkeys(entry.get("dependsOn", []) + [each["bom-ref"] for each in components]))


def other_components(files: dict[str, bytes]) -> list[dict[str, Any]]:
    java = re.findall(r'^JAVA_VERSION="(.+)"', files["runtime/release"].decode(), re.MULTILINE)[0]
    with zipfile.ZipFile(io.BytesIO(files["synap-server.jar"])) as jar:
        console = re.findall(r"^## (\S+) - (\S+) \((.+)\)$", jar.read(CONSOLE_LICENCES).decode(), re.MULTILINE)
        [swagger] = re.findall(r'PACKAGE_VERSION:"(.+?)"', jar.read(SWAGGER_UI).decode())
    return [
        component(
            "platform", "openjdk", java, "GPL-2.0-only WITH Classpath-exception-2.0", f"pkg:generic/openjdk@{java}"
        ),
        component("library", "lua", "5.1", "MIT", "pkg:generic/lua@5.1"),
        component("library", "swagger-ui-dist", swagger, "Apache-2.0", f"pkg:npm/swagger-ui-dist@{swagger}"),
        *(
            component("library", name, version, licence, f"pkg:npm/{name}@{version}")
            for name, version, licence in console
        ),
    ]


def main() -> None:
    bom = json.loads(Path(sys.argv[1]).read_text("utf-8"))
    files = read_archive(sys.argv[2])
    unlisted = {name for name in files if name.startswith("lib/")}
    for library in bom["components"].copy():
        classifier = "".join(f"-{each}" for each in re.findall(r"[?&]classifier=([^&]+)", library["purl"]))
        jar = f"lib/{library['name']}-{library['version']}{classifier}.jar"
        library["hashes"] = [{"alg": "SHA-256", "content": hashlib.sha256(files[jar]).hexdigest()}]
        unlisted.remove(jar)
        add_dependencies(bom, library, shaded_components(files[jar], library["name"]))
        if library["name"] in LICENCE_CORRECTIONS:
            library["licenses"] = [{"license": {"id": LICENCE_CORRECTIONS[library["name"]]}}]
    if unlisted:
        sys.exit(f"Maven's document lacks {', '.join(sorted(unlisted))}")
    add_dependencies(bom, bom["metadata"]["component"], other_components(files))
    json.dump(bom, sys.stdout, indent=2)


main()
