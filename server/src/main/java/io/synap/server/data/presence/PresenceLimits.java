package io.synap.server.data.presence;

/**
 * Limits of presence.
 *
 * @param graceMillis how long a member stays without a connection
 * @param membersMax members of one room
 * @param roomsMax rooms with members or watchers
 */
public record PresenceLimits(long graceMillis, int membersMax, int roomsMax) {
    public static final PresenceLimits DEFAULTS =
            new PresenceLimits(/* graceMillis= */ 5_000, /* membersMax= */ 10_000, /* roomsMax= */ 10_000);

    /** Maximum length of a member's ID in characters. */
    public static final int MEMBER_CHARS_MAX = 256;

    /** Maximum length of a member's info in bytes. */
    public static final int INFO_BYTES_MAX = 1024;
}
