package io.synap.engine;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.kv.LruLfuMode;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.IdempotencyHeader;
import io.synap.protocol.oplog.IdempotencySessionId;
import io.synap.protocol.oplog.OperationType;
import java.lang.foreign.Arena;

/**
 * Measures the time that an idempotency session adds to a SET (16-byte key, 64-byte value) in one shard, and the memory
 * per session. Arguments: the number of keys (100,000), and the number of sessions (50).
 */
public final class SessionSpeedMain {
    private static final int OPERATIONS = 5_000_000;
    private static final int ROUNDS = 5;
    private static final int KEY_BYTES = 16;
    private static final int VALUE_BYTES = 64;
    /** The number of in-flight requests. */
    private static final int IN_FLIGHT = 64;

    private final StorageEngine engine = new StorageEngine(new EngineOptions(42, LruLfuMode.NONE, 1 << 20));
    private final Shard shard = engine.shard(0);
    private final OperationOutcome outcome = new OperationOutcome();
    private final int keys;
    private final int sessions;

    /** The native address of the encoded SET operation. */
    private final long plainOperation;

    /** The native address of the key inside that operation. The value follows the key. */
    private final long key;

    /** The native address of a copy of the SET that has an idempotency header (session id and sequence number). */
    private final long idempotentOperation;

    private long lastSequence;

    private SessionSpeedMain(Arena arena, int keys, int sessions) {
        this.keys = keys;
        this.sessions = sessions;
        plainOperation = arena.allocate(256).address();
        idempotentOperation = arena.allocate(256).address();
        key = EncodedOperation.putPrefix(
                plainOperation,
                OperationType.SET,
                /* flags= */ 0,
                KEY_BYTES,
                VALUE_BYTES,
                /* deadline= */ 0,
                /* argument= */ 0);
        RawMemory.fill(key, KEY_BYTES + VALUE_BYTES, (byte) 'x');
    }

    public static void main(String[] arguments) {
        int keys = arguments.length > 0 ? Integer.parseInt(arguments[0]) : 100_000;
        int sessions = arguments.length > 1 ? Integer.parseInt(arguments[1]) : 50;
        try (Arena arena = Arena.ofConfined()) {
            new SessionSpeedMain(arena, keys, sessions).run();
        }
    }

    private void run() {
        for (int round = 0; round < ROUNDS; round++) {
            long plainNanos = timeSets(false);
            long sessionNanos = timeSets(true);
            System.out.printf(
                    "SET %d ns, with a stamp and in a session %d ns%n",
                    plainNanos / OPERATIONS, sessionNanos / OPERATIONS);
        }
        long before = usedHeapBytes();
        long accounted = shard.sessions().usedBytes();
        for (int i = 1; i <= 5_000; i++) {
            set(i, new IdempotencySessionId(1, i), ++lastSequence);
        }
        System.out.printf(
                "5000 more sessions: %d B of heap each, %d B accounted, %d in all%n",
                (usedHeapBytes() - before) / 5_000,
                (shard.sessions().usedBytes() - accounted) / 5_000,
                shard.sessions().count());
        engine.close();
    }

    private static long usedHeapBytes() {
        long minBytes = Long.MAX_VALUE;
        for (int i = 0; i < 5; i++) {
            System.gc();
            Runtime runtime = Runtime.getRuntime();
            minBytes = Math.min(minBytes, runtime.totalMemory() - runtime.freeMemory());
        }
        return minBytes;
    }

    private long timeSets(boolean inSession) {
        long begin = System.nanoTime();
        for (int i = 0; i < OPERATIONS; i++) {
            // Multiplicative hashing scatters consecutive operations over the keys.
            RawMemory.putLong(key, (i * 0x9e3779b9L) % keys);
            if (inSession) {
                set(i, new IdempotencySessionId(0, 1 + i % sessions), ++lastSequence);
            } else {
                apply(plainOperation);
            }
        }
        return System.nanoTime() - begin;
    }

    private void set(int value, IdempotencySessionId session, long sequence) {
        RawMemory.putLong(key + KEY_BYTES, value);
        // Simulates a client that has received the replies to all but its last IN_FLIGHT requests.
        long answeredBelow = Math.max(1, sequence - (long) IN_FLIGHT * sessions);
        IdempotencyHeader.copyWithHeader(
                plainOperation, idempotentOperation, session.high(), session.low(), sequence, answeredBelow, 0);
        apply(idempotentOperation);
    }

    private void apply(long operation) {
        shard.lock();
        try {
            shard.apply(operation, 1_000_000, outcome, OperationResultSink.NONE);
        } finally {
            shard.unlock();
        }
    }
}
