package io.synap.server.cluster.sharding;

import io.synap.engine.record.SystemRecordState;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.Bytes;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.SystemRecordService;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * Detects an attempt of an RPC that has timed out, and arrives after its retry. It must not undo what was written since. Thread-safe, but the
 * handler must check an attempt and execute it under one lock.
 *
 * <p>The recent retries are committed in a system record, so a member that leads again after a failover knows them too. A first attempt
 * supersedes nothing, and is not stored.
 */
public final class RpcAttempts {
    private static final int REQUESTS_MAX = 1024;
    private static final int ATTEMPT_BYTES = Long.BYTES + Integer.BYTES;

    private final SystemRecordService records;

    /** Its value has the id and the latest attempt of each request, the oldest first. */
    private final String recordName;

    /** @param subject names the RPCs; each has one instance on a member */
    public RpcAttempts(DataNode node, String subject) {
        this.records = node.records();
        this.recordName = "rpc-attempts/" + subject;
    }

    /** For one request. Supplies the last bytes of each attempt: a random id, and the number of the attempt. */
    public static Supplier<byte[]> newRequest() {
        long id = UUID.randomUUID().getLeastSignificantBits();
        AtomicInteger attempt = new AtomicInteger();
        return () -> ByteBuffer.allocate(ATTEMPT_BYTES)
                .putLong(id)
                .putInt(attempt.incrementAndGet())
                .array();
    }

    /** Reads the last bytes of an attempt, and tells whether a later one has arrived before. */
    public synchronized boolean isSuperseded(DataInputStream rest) throws IOException, InterruptedException {
        // Earlier versions send no id.
        if (rest.available() == 0) {
            return false;
        }
        long id = rest.readLong();
        int attempt = rest.readInt();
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
        } catch (SynapException refused) {
            // The sender must not take this for a definite reply, because an earlier attempt can still be executed.
            throw new IOException("the attempt cannot be stored: " + refused.getMessage(), refused);
        }
    }
}
