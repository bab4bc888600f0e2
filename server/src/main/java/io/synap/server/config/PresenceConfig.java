package io.synap.server.config;

/** The section {@code presence}: members of rooms. */
@ConfigSection("Presence of members in rooms. It is kept in memory only.")
public record PresenceConfig(
        @Setting(
                value = "5000",
                range = "0..600000",
                about = "Grace period in milliseconds after a member's last connection closes; it leaves unless "
                        + "it reconnects.")
        int graceMillis,

        @Setting(value = "10000", range = "1..1000000", about = "Maximum number of members of a room.")
        int membersMax,

        @Setting(value = "10000", range = "1..1000000", about = "Maximum number of rooms with members.")
        int roomsMax) {}
