package io.synap.replication.replica;

import io.synap.protocol.tiering.RunId;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.WalPosition;
import io.synap.replication.snapshot.StorageManifest;
import java.util.List;
import java.util.OptionalLong;

/** The messages of the replication protocol, in this order. */
@SuppressWarnings("ArrayRecordComponent") // Messages are never compared, and their arrays belong to one reader.
sealed interface ReplicationMessage {
    /** The primary begins; the replica must prove that it knows the secret. */
    record Challenge(int version, byte[] nonce) implements ReplicationMessage {}

    /**
     * The replica describes its data.
     *
     * @param name names the replica in the primary's list
     * @param times when the last operation of each shard was executed
     * @param replaces whether it discards data that has nothing in common with the primary's
     * @param clientPorts where clients reach the replica
     * @param asks whether it only asks if it would be accepted
     * @param levelMax the highest feature level that it understands
     */
    record Hello(
            byte[] nonce,
            byte[] proof,
            String name,
            StorageManifest manifest,
            ShardSequenceVector sequences,
            long[] times,
            boolean replaces,
            ClientPorts clientPorts,
            boolean asks,
            int levelMax)
            implements ReplicationMessage {
        /** The feature level from which servers send {@link #levelMax}, and the messages about runs. */
        static final int RUNS_LEVEL = 7;
    }

    /**
     * The primary accepts the replica.
     *
     * @param manifest its histories; with the snapshot that it sends, if the replica needs one
     * @param completeAt before these sequences, the snapshot is not the state of any moment
     * @param common the last position that the replica's data has in common with the primary's
     * @param stateMillis the time of the state now
     * @param path the servers from the first primary to the sender, by random numbers
     * @param offsetMillis see {@link ReplicationClocks}; empty if the frame ends before it
     */
    record Welcome(
            byte[] proof,
            StorageManifest manifest,
            long hashSeed,
            ShardSequenceVector completeAt,
            ShardSequenceVector common,
            long stateMillis,
            String path,
            ClientPorts clientPorts,
            OptionalLong offsetMillis)
            implements ReplicationMessage {}

    /** The primary refuses the replica; with a lasting reason, it tries again only after a long pause. */
    record Refusal(boolean lasting, String reason) implements ReplicationMessage {}

    /** The next bytes of the snapshot. */
    record SnapshotBytes(byte[] bytes) implements ReplicationMessage {}

    /** The next bytes of the log's records; a record can continue in the next message. */
    record LogBytes(byte[] bytes) implements ReplicationMessage {}

    /**
     * Everything before this position of the primary's log was sent.
     *
     * @param current whether the primary had nothing more, so that its state at that moment is the same
     * @param offsetMillis see {@link ReplicationClocks}; empty if the frame ends before it
     */
    record Sent(WalPosition end, boolean current, OptionalLong offsetMillis) implements ReplicationMessage {}

    /** Clients wait until the replica has on its disk what it has received. */
    record SyncWanted() implements ReplicationMessage {}

    /** The replica has applied, and stored durably, everything before these positions of the primary's log. */
    record Acknowledged(WalPosition applied, WalPosition synced) implements ReplicationMessage {}

    /** The messages that transfer the files of runs. */
    sealed interface RunMessage extends ReplicationMessage {}

    /** In place of {@link Hello}: the server only fetches files. */
    record RunHello(byte[] nonce, byte[] proof) implements RunMessage {}

    /** Requests may follow. It answers {@link RunHello}, and begins a full sync. */
    record RunsOffered(byte[] proof) implements RunMessage {}

    /** The replica has the files, so the full sync continues with {@link Welcome}. After the snapshot it requests the remaining ones. */
    record SnapshotWanted() implements RunMessage {}

    sealed interface RunRequest extends RunMessage {}

    /** Asks for the runs that a full sync needs. */
    record ListRuns() implements RunRequest {}

    record FetchRun(RunId run) implements RunRequest {}

    sealed interface RunResponse extends RunMessage {}

    record RunList(List<RunId> runs, boolean last) implements RunResponse {}

    /** The next bytes of a file. */
    record RunBytes(RunId run, long fileBytes, byte[] bytes) implements RunResponse {}

    /** The file is missing or damaged. */
    record RunUnavailable(RunId run) implements RunResponse {}
}
