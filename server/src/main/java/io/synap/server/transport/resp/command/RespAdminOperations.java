package io.synap.server.transport.resp.command;

import io.synap.server.cluster.replica.ReplicationAdmin;
import io.synap.server.control.account.AccountAuthenticator;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;

/** The operations of the whole server that administrative commands need. Thread-safe. */
public interface RespAdminOperations {
    /** The settings whose names in Redis match the glob, which is in lower case, with their values. */
    Map<String, String> configGet(String glob);

    /**
     * Changes settings by their Redis names, all or none.
     *
     * @param pairs alternating names and values
     * @return the error line without its leading minus, or empty on success; already complete unless a setting is
     *     replicated
     */
    CompletableFuture<Optional<String>> configSet(List<String> pairs);

    /** Whether CONFIG SET of this parameter changes only the node that executes it. */
    default boolean isNodeSetting(String parameter) {
        return true;
    }

    /** Whether CONFIG SET of this parameter waits for a commit in the cluster. */
    default boolean isReplicatedSetting(String parameter) {
        return false;
    }

    /** Adds lines to a section of INFO, whose name is in lower case. */
    default void info(String section, BiConsumer<String, Object> line) {}

    /** The master name that Sentinel clients ask for. */
    String sentinelName();

    /** Takes a snapshot; completes when it is on disk. */
    Future<Void> snapshotNow();

    /** When the last snapshot was complete, milliseconds since 1970; 0 if there is none. */
    long lastSnapshotMillis();

    /** Users, API keys and roles. */
    AccountAuthenticator accounts();

    ReplicationAdmin replication();

    /** Starts a clean shutdown, optionally after a snapshot. */
    void shutdown(boolean snapshot);
}
