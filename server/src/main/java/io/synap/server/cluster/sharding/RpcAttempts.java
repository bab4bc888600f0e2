package io.synap.server.cluster.sharding;

import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * Detects an attempt of an RPC that has timed out, and arrives after its retry. It must not undo what was written since. Not thread-safe:
 * the handler checks an attempt and executes it under one lock.
 */
public final class RpcAttempts {
    private static final int REQUESTS_MAX = 1024;

    /** The latest attempt of the recent requests, by their id. */
    private final SequencedMap<Long, Integer> attempts = new LinkedHashMap<>();

    /** For one request. Supplies the last bytes of each attempt: a random id, and the number of the attempt. */
    public static Supplier<byte[]> newRequest() {
        long id = UUID.randomUUID().getLeastSignificantBits();
        AtomicInteger attempt = new AtomicInteger();
        return () -> ByteBuffer.allocate(Long.BYTES + Integer.BYTES)
                .putLong(id)
                .putInt(attempt.incrementAndGet())
                .array();
    }

    /** Reads the last bytes of an attempt, and tells whether a later one has arrived before. */
    public boolean isSuperseded(DataInputStream rest) throws IOException {
        // Earlier versions send no id.
        if (rest.available() == 0) {
            return false;
        }
        long id = rest.readLong();
        int attempt = rest.readInt();
        int latest = attempts.merge(id, attempt, Math::max);
        if (attempts.size() > REQUESTS_MAX) {
            attempts.pollFirstEntry();
        }
        return attempt < latest;
    }
}
