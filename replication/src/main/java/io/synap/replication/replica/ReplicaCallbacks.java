package io.synap.replication.replica;

import io.synap.replication.clock.PersistedClock;
import io.synap.replication.log.WalRecordBuilder;
import java.util.OptionalLong;

/** The callbacks through which a replica applies its primary's data. Called by one thread. */
public interface ReplicaCallbacks {
    /**
     * Applies the operations of a record and appends it to the log, under the locks of its shards, so that no snapshot has
     * one without the other.
     *
     * @throws IllegalStateException if an operation does not follow the state, or changes nothing
     */
    void replay(WalRecordBuilder record);

    /** The primary has accepted this server, and clients reach it at these ports. */
    void accepted(ClientPorts ports);

    /** The data is being replaced, and must not be shown any more. */
    void copying();

    /** The data is the state of the primary at one moment, and can be shown. */
    void complete();

    /** The server must open its data again, because a copy has replaced it. */
    void reopen();

    /** The replica's data does not match the primary's log. */
    void failed(Throwable reason);

    /** The clock to persist, so that a restart continues from this state time. */
    PersistedClock timeOf(long stateMillis, OptionalLong offsetMillis);

    /** The primary has sent its {@link ReplicationClocks#offsetMillis}. */
    default void clockOffset(long offsetMillis) {}
}
