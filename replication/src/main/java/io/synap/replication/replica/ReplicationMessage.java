package io.synap.replication.replica;

import io.synap.protocol.tiering.HistoryFileId;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.WalPosition;
import io.synap.replication.snapshot.StorageManifest;
import java.util.List;

/**
 * The messages of the replication protocol, in the order in which they are used.
 *
 * <p>A <em>proof</em> is computed from the shared secret and both nonces, and authenticates its sender.
 * <em>Sequences</em> are the last operation number of each shard, like a Redis replication offset. <em>State time</em>
 * is the monotonic time that operations carry. A <em>feature level</em> is a version of the data format.
 */
@SuppressWarnings("ArrayRecordComponent") // Messages are never compared, and their arrays belong to one reader.
sealed interface ReplicationMessage {
    /** The primary's first message. The replica must prove that it knows the secret. */
    record Challenge(int version, byte[] nonce) implements ReplicationMessage {}

    /**
     * The replica's handshake, which describes its data.
     *
     * @param name the replica's name in the primary's list of replicas
     * @param times the execution time of the last operation of each shard
     * @param replaces whether it discards data that has nothing in common with the primary's
     * @param clientPorts the ports at which clients reach the replica
     * @param isProbe whether it only checks that it would be accepted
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
            boolean isProbe,
            int levelMax)
            implements ReplicationMessage {}

    /**
     * The primary accepts the replica.
     *
     * @param manifest the primary's histories, and the snapshot that follows if the replica needs one
     * @param completeAt the sequences that the replica must reach before the snapshot's data is consistent
     * @param common the last position that the replica's data has in common with the primary's
     * @param stateMillis the primary's current state time
     * @param path the random ids of the servers in the replication chain, from the first primary to the sender
     * @param offsetMillis see {@link ReplicationClocks}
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
            long offsetMillis)
            implements ReplicationMessage {}

    /** The primary refuses the replica. After a permanent refusal, the replica retries only after a long backoff. */
    record Refusal(boolean isPermanent, String reason) implements ReplicationMessage {}

    /** The next bytes of the snapshot. */
    record SnapshotBytes(byte[] bytes) implements ReplicationMessage {}

    /** The next bytes of the log's records; a record can continue in the next message. */
    record LogBytes(byte[] bytes) implements ReplicationMessage {}

    /**
     * Everything before this position of the primary's log was sent. The message also serves as a heartbeat.
     *
     * @param isCaughtUp whether the primary had nothing more to send, so that both have the same state
     * @param offsetMillis see {@link ReplicationClocks}
     */
    record Sent(WalPosition end, boolean isCaughtUp, long offsetMillis) implements ReplicationMessage {}

    /** Asks the replica to fsync what it has received, because clients are waiting for that. */
    record SyncRequest() implements ReplicationMessage {}

    /** The replica has applied, and stored durably, everything before these positions of the primary's log. */
    record Acknowledged(WalPosition applied, WalPosition synced) implements ReplicationMessage {}

    /** The messages that transfer history files, the immutable files of older stream events. */
    sealed interface HistoryFileMessage extends ReplicationMessage {}

    /** The handshake of a server that only fetches history files; it replaces {@link Hello}. */
    record HistoryFileHello(byte[] nonce, byte[] proof) implements HistoryFileMessage {}

    /**
     * The primary accepts history file requests. This is the response to {@link HistoryFileHello}, and the first
     * message of a full sync.
     *
     * @param requestsMax the most requests that may await their responses
     */
    record HistoryFilesOffered(byte[] proof, int requestsMax) implements HistoryFileMessage {}

    /**
     * The replica has fetched the history files, so the full sync continues with {@link Welcome}. After the snapshot,
     * it requests the remaining files.
     */
    record SnapshotRequest() implements HistoryFileMessage {}

    sealed interface HistoryFileRequest extends HistoryFileMessage {}

    /** Requests the list of history files that a full sync needs. */
    record ListHistoryFiles() implements HistoryFileRequest {}

    record FetchHistoryFile(HistoryFileId fileId) implements HistoryFileRequest {}

    sealed interface HistoryFileResponse extends HistoryFileMessage {}

    /**
     * One page of the list of history files.
     *
     * @param last whether this is the final page
     */
    record HistoryFileList(List<HistoryFileId> fileIds, boolean last) implements HistoryFileResponse {}

    /**
     * The next bytes of a history file.
     *
     * @param fileBytes the size of the whole file
     */
    record HistoryFileBytes(HistoryFileId fileId, long fileBytes, byte[] bytes) implements HistoryFileResponse {}

    /** The file is missing or damaged. */
    record HistoryFileUnavailable(HistoryFileId fileId) implements HistoryFileResponse {}
}
