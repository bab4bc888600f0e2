package io.synap.server.core.security;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Receives logins, refusals, account changes and <em>acts</em>, which are the executions of destructive and
 * administrative commands. Thread-safe; never blocks.
 *
 * <p>The constants name details of an act. They are texts like all details, so that members of every release can
 * forward them.
 */
public interface AuditLog {
    /** Discards all events. */
    AuditLog NONE = (type, user, address, details) -> {};

    /** The wall time at which the act began. */
    String TIME_MS = "time_ms";

    /** The latest wall time until which a restore excludes the act. Every act has it, and no other event. */
    String RESTORE_UNTIL_MS = "restore_until_ms";

    /** It is {@code true} if the act has removed data, and otherwise absent. */
    String DESTRUCTIVE = "destructive";

    /** The shard group that has executed the act, if the cluster has several. */
    String SHARD_GROUP = "shard_group";

    /** The number of keys that a bulk deletion has named. */
    String KEYS = "keys";

    /** The common prefix of those keys; absent if they have none. */
    String PREFIX = "prefix";

    /** Returns the longest common prefix that splits no code point. */
    static String commonPrefix(String first, String second) {
        String prefix = first;
        while (!second.startsWith(prefix)) {
            prefix = prefix.substring(0, prefix.offsetByCodePoints(prefix.length(), -1));
        }
        return prefix;
    }

    /**
     * Records an event.
     *
     * @param type such as {@code login.failed}
     * @param user the name of the client's user; empty if it has none
     * @param details further fields; they never hold secrets
     */
    void record(String type, String user, String address, Map<String, String> details);

    /** Completes when the acts that this node has recorded are readable, or after a short time if they are delayed. */
    default CompletionStage<Void> flush() {
        return CompletableFuture.completedStage(null);
    }
}
