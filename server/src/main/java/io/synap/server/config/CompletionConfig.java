package io.synap.server.config;

/** The section {@code completion}: the rooms with the results of long operations. */
@ConfigSection("The rooms request_ID and user_ID, to which the completion of long operations is published.")
public record CompletionConfig(
        @Setting(value = "1000", range = "1..1000000", about = "Maximum number of events in one of these rooms.")
        int eventsMax,

        @Setting(value = "86400", range = "1..31536000", about = "Event retention in seconds.")
        int ageSeconds,

        @Setting(
                value = "3600",
                range = "1..31536000",
                about = "Seconds without events and subscribers after which a room is deleted.")
        int idleSeconds) {}
