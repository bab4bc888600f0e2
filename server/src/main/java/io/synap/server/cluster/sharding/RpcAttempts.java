package io.synap.server.cluster.sharding;

import io.synap.engine.record.SystemRecordState;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.SystemRecordService;
import io.synap.server.core.rpc.RpcAttempt;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.SequencedMap;

/**
 * Detects a timed-out RPC attempt that arrives after its own retry, so that it cannot undo later writes. Thread-safe,
 * but the handler must check and execute an attempt under one lock.
 *
 * <p>Recent retries are committed in a system record, so they are still known after a failover. A first attempt
 * supersedes nothing, and is not stored.
 */
public final class RpcAttempts {
    private static final int REQUESTS_MAX = 1024;
    private static final int ATTEMPT_BYTES = Long.BYTES + Integer.BYTES;

    private final SystemRecordService records;

    /** The name of the record that holds the ID and the latest attempt number of each request, oldest first. */
    private final String recordName;

    /**
     * Creates the detector for one family of RPCs.
     *
     * @param subject names the family; a member must have only one instance per subject
     */
    public RpcAttempts(DataNode node, String subject) {
        this.records = node.records();
        this.recordName = "rpc-attempts/" + subject;
    }

    /** Records an attempt, and returns whether a later attempt of the same request has already arrived. */
    public synchronized boolean isSuperseded(RpcAttempt arrived) throws IOException, InterruptedException {
        long id = arrived.requestId();
        int attempt = arrived.number();
        SequencedMap<Long, Integer> attempts = read();
        int latest = attempts.getOrDefault(id, 1);
        if (attempt > latest) {
            attempts.putLast(id, attempt);
            commit(attempts);
        }
        return attempt < latest;
    }

    private SequencedMap<Long, Integer> read() {
        SequencedMap<Long, Integer> attempts = new LinkedHashMap<>();
        SystemRecordState record = records.get(recordName);
        ByteBuffer stored =
                ByteBuffer.wrap(record == null ? new byte[0] : record.value().toArray());
        while (stored.hasRemaining()) {
            attempts.put(stored.getLong(), stored.getInt());
        }
        return attempts;
    }

    private void commit(SequencedMap<Long, Integer> attempts) throws IOException, InterruptedException {
        if (attempts.size() > REQUESTS_MAX) {
            attempts.pollFirstEntry();
        }
        ByteBuffer encoded = ByteBuffer.allocate(ATTEMPT_BYTES * attempts.size());
        attempts.forEach((id, attempt) -> encoded.putLong(id).putInt(attempt));
        try {
            GlobalStateSync.await(records.put(recordName, Bytes.of(encoded.array()), SystemRecordService.ANY_VERSION));
        } catch (SynapException e) {
            // Report an unknown outcome, not a refusal, because an earlier attempt may still be executed.
            throw new IOException("the attempt cannot be stored: " + e.getMessage(), e);
        }
    }
}
