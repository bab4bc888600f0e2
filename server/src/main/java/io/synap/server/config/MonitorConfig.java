package io.synap.server.config;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** The section {@code monitor}: records of HTTP requests. */
@ConfigSection("API monitoring: records of the HTTP requests of services and of this server.")
public record MonitorConfig(
        @Setting(
                value = "[]",
                pattern = "/[^\\s*?#]*\\*?",
                form = "a list of paths that can end with *, such as [/api/v1/kv/*]",
                about = "Paths of this server whose requests are recorded; [] records none.")
        List<String> paths,

        @Setting(
                value = "synap",
                pattern = "[A-Za-z0-9][A-Za-z0-9._-]{0,63}",
                form = "the id of a project",
                about = "Project that gets the records of monitor.paths; the server creates it.")
        String project,

        @Setting(
                value = "auto",
                range = "64kb..64tb",
                about = "Request record retention of a project in bytes, at most its own retention_bytes; auto"
                        + " is 64mb without history.")
        OptionalLong retentionBytes,

        @Setting(
                value = "auto",
                pattern = "[A-Za-z0-9_-]{1,64}",
                form = "the name of a header",
                about = "Header with the country of a client, if no header of a platform has it; auto uses none.")
        Optional<String> geoHeader,

        @Setting(value = "auto", about = "MaxMind DB file for IP geolocation; auto uses none.")
        Optional<String> geoFile,

        WindowsConfig windows) {}
