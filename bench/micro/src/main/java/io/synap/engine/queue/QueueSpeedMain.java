package io.synap.engine.queue;

import io.synap.engine.EngineOptions;
import io.synap.engine.Shard;
import io.synap.engine.StorageEngine;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.kv.LruLfuMode;
import io.synap.protocol.HashSlots;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.OperationWriter;
import java.lang.foreign.Arena;
import java.nio.charset.StandardCharsets;

/**
 * Measures publish, receive and ack in one shard, with batches of 32 messages of 100 B.
 * Argument: the number of other messages in the queue (0).
 */
public final class QueueSpeedMain {
    private static final int BATCH = 32;
    private static final int PAYLOAD_BYTES = 100;

    private final StorageEngine engine = new StorageEngine(new EngineOptions(42, LruLfuMode.NONE, 1 << 20));
    private final OperationWriter writer = new OperationWriter();
    private final OperationOutcome outcome = new OperationOutcome();
    private final long nameAddress;
    private final int nameLength;
    private final long payloadAddress;
    private final Shard shard;
    private final long[] ids = new long[BATCH];
    private final int[] deliveries = new int[BATCH];
    private int received;
    private long nowMillis = 1_000_000;

    /** Records the id and delivery number of each received message, which the ack needs. */
    private final OperationResultSink sink = message -> {
        ids[received] = QueueMessageBlock.id(message);
        deliveries[received++] = QueueMessageBlock.deliveryNumber(message);
    };

    private QueueSpeedMain(Arena arena) {
        byte[] bytes = "jobs".getBytes(StandardCharsets.UTF_8);
        nameLength = bytes.length;
        nameAddress = arena.allocate(nameLength).address();
        RawMemory.copy(bytes, 0, nameAddress, nameLength);
        payloadAddress = arena.allocate(PAYLOAD_BYTES).address();
        shard = engine.shard(HashSlots.shardOf(nameAddress, nameLength));
        writer.begin(OperationType.QUEUE_CONFIGURE, nameAddress, nameLength).putByte(0);
        apply();
    }

    public static void main(String[] arguments) {
        long queueDepth = arguments.length > 0 ? Long.parseLong(arguments[0]) : 0;
        try (Arena arena = Arena.ofConfined()) {
            new QueueSpeedMain(arena).run(queueDepth);
        }
    }

    private void run(long queueDepth) {
        long begin = System.nanoTime();
        for (long i = 0; i < queueDepth; i += BATCH) {
            publish();
        }
        long perMessage = queueDepth == 0 ? 0 : (System.nanoTime() - begin) / queueDepth;
        ShardQueueStore queues = shard.queues();
        System.out.printf(
                "filled with %d: %d ns a message, %.1f B a message (%.1f B accounted)%n",
                queueDepth,
                perMessage,
                queueDepth == 0 ? 0 : (double) queues.slabBytes() / queueDepth,
                queueDepth == 0 ? 0 : (double) queues.usedBytes() / queueDepth);
        for (int round = 0; round < 6; round++) {
            begin = System.nanoTime();
            int cycles = 40_000;
            for (int i = 0; i < cycles; i++) {
                publish();
                receive();
                ack();
                nowMillis++;
            }
            long nanos = System.nanoTime() - begin;
            System.out.printf(
                    "publish + receive + ack: %.0f ns a message, %.2f M messages/s%n",
                    (double) nanos / cycles / BATCH, 1e3 * cycles * BATCH / nanos);
        }
        begin = System.nanoTime();
        for (long i = 0; i < queueDepth; i += BATCH) {
            receive();
            ack();
        }
        System.out.printf(
                "drained: %d ns a message, %d B left%n",
                queueDepth == 0 ? 0 : (System.nanoTime() - begin) / queueDepth, queues.slabBytes());
        engine.close();
    }

    private void publish() {
        writer.begin(OperationType.QUEUE_PUBLISH, nameAddress, nameLength);
        for (int i = 0; i < BATCH; i++) {
            writer.putByte(0).putBytes(payloadAddress, PAYLOAD_BYTES);
        }
        apply();
    }

    private void receive() {
        received = 0;
        writer.begin(OperationType.QUEUE_RECEIVE, nameAddress, nameLength)
                .putByte(0)
                .putInt(BATCH)
                .putLong(0)
                .putBytes(nameAddress, nameLength);
        apply();
    }

    private void ack() {
        writer.begin(OperationType.QUEUE_ACK, nameAddress, nameLength);
        for (int i = 0; i < received; i++) {
            writer.putLong(ids[i]).putInt(deliveries[i]);
        }
        apply();
    }

    private void apply() {
        shard.lock();
        try {
            shard.apply(writer.end(), nowMillis, outcome, sink);
        } finally {
            shard.unlock();
        }
        if (outcome.rejection() != null) {
            throw new IllegalStateException(String.valueOf(outcome.rejection()));
        }
    }
}
