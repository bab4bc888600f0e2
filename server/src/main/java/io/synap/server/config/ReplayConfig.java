package io.synap.server.config;

import java.util.List;

/** The section {@code replay}: snapshots of requests, and their replay. */
@ConfigSection("Request snapshots and their replay; see docs/guides/api-monitoring/replay.md.")
public record ReplayConfig(
        @Setting(
                value = "[]",
                pattern = "[^\\s/@]+",
                form = "a list of hosts, such as [staging.example.com, 10.0.0.7:8080]",
                about = "Hosts to which snapshots may be sent; [] allows none.")
        List<String> allowedHosts,

        @Setting(
                value = "[]",
                pattern = "/(?!.*\\.\\.)[^\\s%;?#]*",
                form = "a list of paths, such as [/admin, /users/*/password]",
                about = "Paths that are never replayed, with all below them; * is a part of a segment, ** any text.")
        List<String> blockedPaths,

        @Setting(value = "10000", range = "1..120000", about = "Timeout for the whole response of a replay.")
        int timeoutMillis,

        @Setting(value = "8", range = "1..16", about = "Maximum number of concurrent replays; more get 429.")
        int concurrentMax,

        @Setting(
                value = "secrets",
                pattern = "secrets|personal",
                form = "secrets or personal",
                about = "What is redacted in snapshots: secrets, or personal for secrets and personal data.")
        String redaction,

        @Setting(
                value = "64kb",
                range = "1kb..256kb",
                about = "Bytes that are kept of each body; the rest is truncated.")
        long bodyBytesMax,

        @Setting(
                value = "100",
                range = "0..100000",
                about = "Snapshots that a project stores in a second, on average over ten seconds; 0 stores none.")
        int snapshotsPerSecond,

        @Setting(
                value = "72",
                range = "1..87600",
                about = "Snapshot retention in hours, unless the retention of their project is shorter.")
        int retentionHours,

        @Setting(
                value = "32mb",
                range = "1mb..1gb",
                about = "Bytes of snapshots that a project keeps, at most an eighth of memory.max.")
        long retentionBytes) {}
