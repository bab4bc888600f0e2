package io.synap.server.config;

/** The section {@code feed}: the change feed and watched keys. */
@ConfigSection("The change feed (change data capture) and key watches, which read the write-ahead log.")
public record FeedConfig(
        @Setting(
                value = "10000",
                range = "1..1000000",
                about = "Maximum number of subscribers, including waiting requests; more are refused.")
        int subscribersMax,

        @Setting(
                value = "8",
                range = "1..256",
                about = "Maximum number of subscribers that read older parts of the log at the same time; others wait.")
        int catchUpsMax,

        @Setting(
                value = "1mb",
                range = "64kb..64mb",
                about = "Maximum unsent changes of a subscriber; above it the server reads the log again later.")
        long pendingBytesMax) {}
