package io.synap.server.config;

/** The section {@code sse}: server-sent events. */
@ConfigSection("Server-sent events.")
public record SseConfig(
        @Setting(
                value = "1mb",
                range = "64kb..64mb",
                about = "Output buffer size of a client above which backpressure pauses its subscription.")
        long outputBytesMax,

        @Setting(
                value = "120",
                range = "0..86400",
                about = "Seconds after which a client that reads none of its events is disconnected; 0: never.")
        int stallSeconds,

        @Setting(
                value = "15",
                range = "1..3600",
                about = "Seconds without an event after which a comment is sent to keep the connection alive.")
        int pingSeconds) {}
