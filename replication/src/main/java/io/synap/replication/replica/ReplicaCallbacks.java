package io.synap.replication.replica;

import io.synap.replication.clock.PersistedClock;
import io.synap.replication.log.WalRecordBuilder;

/** The callbacks through which a replica applies its primary's data. Called by one thread. */
public interface ReplicaCallbacks {
    /**
     * Applies the operations of a record and appends it to the log, under the locks of its shards, so that no snapshot has
     * one without the other.
     *
     * @throws IllegalStateException if an operation does not follow the state, or changes nothing
     */
    void replay(WalRecordBuilder record);

    /** Called when the primary has accepted this server. The ports are the primary's client ports. */
    void onAccepted(ClientPorts ports);

    /** Whether the data may be replaced. If not, the connection ends when the primary cannot continue it from its log. */
    default boolean acceptsFullSync() {
        return true;
    }

    /** Called when a full sync starts. The data is being replaced, and must no longer be served. */
    void onFullSyncStarted();

    /** Called when the data equals a point-in-time state of the primary, and may be served. */
    void onDataConsistent();

    /** Requests that the server reopens its data, because a full sync has replaced it or the hash seed has changed. */
    void reopen();

    /** Called when the replica's data does not match the primary's log. */
    void onFailure(Throwable reason);

    /** The clock to persist, so that a restart continues from this state time. */
    PersistedClock timeOf(long stateMillis, long offsetMillis);

    /** Called when the primary has sent its {@link ReplicationClocks#offsetMillis}. */
    default void onClockOffset(long offsetMillis) {}
}
