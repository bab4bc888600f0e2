package io.synap.server.transport.resp.limit;

/**
 * The settings of the Redis protocol that can change while the server runs.
 *
 * @param connectionsMax maximum number of connections of all event loops
 * @param idleTimeoutMillis time after which an idle connection is closed; 0: never
 * @param slowMicros duration from which a command is added to the slow log; 0: every command, -1: none
 * @param slowEntriesMax maximum number of entries in the slow log
 */
public record RespDynamicSettings(int connectionsMax, long idleTimeoutMillis, int slowMicros, int slowEntriesMax) {
    /** The defaults. */
    public static final RespDynamicSettings DEFAULTS = new RespDynamicSettings(
            /* connectionsMax= */ 10_000,
            /* idleTimeoutMillis= */ 0,
            /* slowMicros= */ 10_000,
            /* slowEntriesMax= */ 128);
}
