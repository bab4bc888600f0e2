package io.synap.server.control.admin;

import io.synap.server.cluster.backup.BackupCoordinator;
import io.synap.server.cluster.erasure.ErasureReport;
import io.synap.server.cluster.membership.ClusterAdmin;
import io.synap.server.cluster.promotion.ReplicaPromotion;
import io.synap.server.cluster.replica.ReplicationAdmin;
import io.synap.server.core.security.OperationRequester;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** The administrative interface of the server, for commands and routes. Implementations are thread-safe. */
public interface ServerAdmin {
    /** Whether the server can execute requests, and the reason if it cannot. */
    record Readiness(boolean ready, String reason) {
        public static final Readiness READY = new Readiness(/* ready= */ true, "");
    }

    /** Counters of key-value commands of all transports since the start. */
    record KvCounts(long gets, long sets, long dels, long hits, long misses) {}

    /** A response body with its content type. */
    record Page(String contentType, String text) {}

    String version();

    long uptimeMillis();

    Readiness readiness();

    /** A section of the server's description, or all sections; the values are text, numbers, booleans, maps and lists. */
    Map<String, Object> info(String section);

    KvCounts kvCounts();

    /**
     * Collects all metrics outside the event loops.
     *
     * @param accept the request's Accept header; empty if there is none
     */
    CompletionStage<Page> scrape(String accept);

    /** Takes a snapshot; completes when it is in the manifest. The requester then receives an event. */
    CompletionStage<Void> snapshotNow(OperationRequester requester);

    /**
     * Makes a backup in a folder; completes with a line that describes it. The requester then receives an event.
     *
     * @throws io.synap.protocol.error.SynapException INVALID_ARGUMENT if the name cannot be a folder's name
     */
    CompletionStage<String> backup(String name, OperationRequester requester);

    /** Starts a backup of all shard groups; see {@link BackupCoordinator#start}. */
    <T> CompletionStage<T> sendClusterBackup(Function<BackupCoordinator.Writer, T> transport);

    /** Removes all deleted data from the disks of this server or of its cluster. The requester then receives an event. */
    CompletionStage<ErasureReport> erase(OperationRequester requester);

    /** The effective settings, each with name, value, source, live, default, allowed and description. */
    List<Map<String, Object>> settings();

    /**
     * Reads the configuration file again. Completes with the settings that have changed, each with name, value and applied.
     */
    CompletionStage<List<Map<String, Object>>> reloadSettings();

    /**
     * Changes a setting until the server stops or reads its file again. In a cluster, a replicated setting is committed for all members.
     *
     * @throws io.synap.protocol.error.SynapException INVALID_ARGUMENT if it is unknown, needs a restart or refuses the value
     */
    CompletionStage<Void> changeSetting(String name, String value);

    /** The slow commands, newest first. */
    List<Map<String, Object>> slowLog();

    void resetSlowLog();

    ReplicationAdmin replication();

    ReplicaPromotion promotion();

    /**
     * Returns the cluster's admin operations.
     *
     * @throws io.synap.protocol.error.SynapException NOT_SUPPORTED if the server is not a cluster member
     */
    ClusterAdmin cluster();

    /** The HTTP addresses of the members of this server's shard group; empty outside a cluster. */
    List<String> memberAddresses();

    /** The connections that are not in the {@link HttpConnectionRegistry}, each with at least protocol, id and addr. */
    List<Map<String, Object>> clients();
}
