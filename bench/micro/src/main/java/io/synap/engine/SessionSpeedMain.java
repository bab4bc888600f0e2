package io.synap.engine;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.kv.LruLfuMode;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.IdempotencyHeader;
import io.synap.protocol.operation.IdempotencySessionId;
import io.synap.protocol.operation.OperationType;
import java.lang.foreign.Arena;

/**
 * Measures the time that a session adds to a SET of 16 and 64 bytes in one shard, and the memory of sessions.
 * Arguments: the number of keys (100,000), and the number of sessions (50).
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
    private final long plain;
    private final long key;
    private final long stamped;
    private long number;

    private SessionSpeedMain(Arena arena, int keys, int sessions) {
        this.keys = keys;
        this.sessions = sessions;
        plain = arena.allocate(256).address();
        stamped = arena.allocate(256).address();
        key = EncodedOperation.putPrefix(plain, OperationType.SET, 0, KEY_BYTES, VALUE_BYTES, 0, 0);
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
            long without = sets(false);
            long within = sets(true);
            System.out.printf(
                    "SET %d ns, with a stamp and in a session %d ns%n", without / OPERATIONS, within / OPERATIONS);
        }
        long before = heap();
        long accounted = shard.sessions().usedBytes();
        for (int i = 1; i <= 5_000; i++) {
            set(i, new IdempotencySessionId(1, i), ++number);
        }
        System.out.printf(
                "5000 more sessions: %d B of heap each, %d B accounted, %d in all%n",
                (heap() - before) / 5_000,
                (shard.sessions().usedBytes() - accounted) / 5_000,
                shard.sessions().count());
        engine.close();
    }

    private static long heap() {
        long least = Long.MAX_VALUE;
        for (int i = 0; i < 5; i++) {
            System.gc();
            Runtime runtime = Runtime.getRuntime();
            least = Math.min(least, runtime.totalMemory() - runtime.freeMemory());
        }
        return least;
    }

    private long sets(boolean inSession) {
        long begin = System.nanoTime();
        for (int i = 0; i < OPERATIONS; i++) {
            RawMemory.putLong(key, (i * 0x9e3779b9L) % keys);
            if (inSession) {
                set(i, new IdempotencySessionId(0, 1 + i % sessions), ++number);
            } else {
                apply(plain);
            }
        }
        return System.nanoTime() - begin;
    }

    private void set(int value, IdempotencySessionId session, long at) {
        RawMemory.putLong(key + KEY_BYTES, value);
        long answeredBelow = Math.max(1, at - (long) IN_FLIGHT * sessions);
        IdempotencyHeader.copy(plain, stamped, session.high(), session.low(), at, answeredBelow, 0);
        apply(stamped);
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
