package io.synap.engine.queue;

import io.synap.engine.EngineOptions;
import io.synap.engine.Shard;
import io.synap.engine.StorageEngine;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.kv.LruLfuMode;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.DeathReason;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.OperationCodec;
import io.synap.protocol.oplog.QueueOperation;
import io.synap.protocol.oplog.QueueOperation.ConfigureMode;
import io.synap.protocol.oplog.QueueOperation.PurgeScope;
import io.synap.protocol.oplog.QueueOperation.Receipt;
import io.synap.protocol.oplog.QueueSetting;
import io.synap.protocol.oplog.ShardControlOperation;
import io.synap.protocol.state.ShardImage;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/** An engine with a manual clock and a test interface for queues that uses strings. Confined to one thread. */
final class QueueEngineFixture implements AutoCloseable {
    /** All queues of the tests belong to the same shard. */
    static final String QUEUE = "{q}jobs";

    /** One applied operation. */
    record Logged(Operation operation, long time) {}

    /** A delivered message. */
    record Received(long id, int delivery, int count, int priority, String payload) {
        Receipt receipt() {
            return new Receipt(id, delivery);
        }
    }

    /** A dead letter. */
    record Letter(long id, @Nullable DeathReason reason, int deaths, String error, List<String> history) {}

    final StorageEngine engine;
    final Shard shard;
    final OperationOutcome outcome = new OperationOutcome();
    final List<Logged> log = new ArrayList<>();
    final List<String> ready = new ArrayList<>();
    long now = 1_000_000;

    QueueEngineFixture() {
        this(42);
    }

    QueueEngineFixture(long hashSeed) {
        engine = new StorageEngine(new EngineOptions(hashSeed, LruLfuMode.NONE, 1 << 20));
        shard = engine.shard(withEncoded(
                new QueueOperation.Delete(name()),
                address ->
                        HashSlots.shardOf(EncodedOperation.keyAddress(address), EncodedOperation.keyLength(address))));
        engine.setReadinessListener((_, _, name) -> ready.add(new String(name, StandardCharsets.UTF_8)));
    }

    static Bytes name() {
        return Bytes.utf8(QUEUE);
    }

    static <T> T withEncoded(Operation operation, LongFunction<T> use) {
        try (Arena memory = Arena.ofConfined()) {
            int most = OperationCodec.encodedLengthMax(operation);
            long address = memory.allocate(most).address();
            int length = OperationCodec.encode(operation, address);
            if (length > most) {
                throw new AssertionError("encoded longer than promised: " + operation);
            }
            return use.apply(address);
        }
    }

    OperationOutcome apply(Operation operation) {
        return apply(operation, new ArrayList<>());
    }

    OperationOutcome apply(Operation operation, List<Received> received) {
        return withEncoded(operation, address -> {
            apply(address, message -> received.add(received(message)));
            if (outcome.applied()) {
                log.add(new Logged(operation, now));
            }
            return outcome;
        });
    }

    /** Applies an operation in the format of earlier versions: with some bits in the first byte of its body cleared. */
    OperationOutcome applyWithout(long bits, Operation operation) {
        return withEncoded(operation, address -> {
            long body = EncodedOperation.valueAddress(address);
            RawMemory.putLong(body, RawMemory.getLong(body) & ~bits);
            apply(address, _ -> {});
            return outcome;
        });
    }

    private void apply(long operation, OperationResultSink sink) {
        shard.lock();
        try {
            shard.apply(operation, now, outcome, sink);
        } finally {
            shard.unlock();
        }
    }

    static Received received(long message) {
        return new Received(
                QueueMessageBlock.id(message),
                QueueMessageBlock.deliveryNumber(message),
                QueueMessageBlock.deliveryCount(message),
                QueueMessageBlock.priority(message),
                payload(message));
    }

    static String payload(long message) {
        int length = QueueMessageBlock.payloadLength(message);
        try (Arena memory = Arena.ofConfined()) {
            long copy = memory.allocate(Math.max(1, length)).address();
            QueueMessageBlock.copyPayload(message, 0, length, copy);
            return new String(RawMemory.toArray(copy, length), StandardCharsets.ISO_8859_1);
        }
    }

    OperationOutcome configure(QueueSetting setting, long value) {
        return configure(Map.of(setting, value));
    }

    OperationOutcome configure(Map<QueueSetting, Long> settings) {
        return apply(new QueueOperation.Configure(name(), ConfigureMode.EITHER, settings));
    }

    /** Publishes one message and returns its id; negative for a duplicate. */
    long publish(String payload) {
        return publish(message(payload));
    }

    long publish(QueueOperation.Message message) {
        OperationOutcome published = apply(new QueueOperation.Publish(name(), List.of(message)));
        if (published.rejection() != null) {
            throw new AssertionError(published.rejection());
        }
        return published.itemNumber(0);
    }

    static QueueOperation.Message message(String payload) {
        return new MessageBuilder(payload).build();
    }

    /** Publishes messages, a multiple of 10,000, and leases them to a consumer. */
    void holdMany(int messages) {
        for (int i = 0; i < messages; i += 10_000) {
            apply(new QueueOperation.Publish(name(), Collections.nCopies(10_000, message("m"))));
            receive("c", 10_000);
        }
    }

    List<Received> receive(String consumer, int most) {
        return receive(consumer, most, 0, false);
    }

    List<Received> receive(String consumer, int most, long leaseMillis, boolean noAck) {
        List<Received> received = new ArrayList<>();
        OperationOutcome result =
                apply(new QueueOperation.Receive(name(), Bytes.utf8(consumer), most, leaseMillis, noAck), received);
        if (result.rejection() != null) {
            throw new AssertionError(result.rejection());
        }
        if (result.number() != received.size()) {
            throw new AssertionError(result.number() + " reported, delivered " + received);
        }
        return received;
    }

    /** Receives one message, which must exist. */
    Received receiveOne(String consumer) {
        return receive(consumer, 1).getFirst();
    }

    List<Long> receiveIds(String consumer, int most) {
        return receive(consumer, most).stream().map(Received::id).toList();
    }

    @Nullable
    ErrorCode ack(Receipt receipt) {
        return apply(new QueueOperation.Ack(name(), List.of(receipt))).itemError(0);
    }

    @Nullable
    ErrorCode nack(Receipt receipt, long delayMillis, String error) {
        return apply(new QueueOperation.Nack(name(), delayMillis, Bytes.utf8(error), List.of(receipt)))
                .itemError(0);
    }

    @Nullable
    ErrorCode reject(Receipt receipt, String error) {
        return apply(new QueueOperation.Reject(name(), Bytes.utf8(error), List.of(receipt)))
                .itemError(0);
    }

    @Nullable
    ErrorCode extend(Receipt receipt, long leaseMillis) {
        return apply(new QueueOperation.Extend(name(), leaseMillis, List.of(receipt)))
                .itemError(0);
    }

    long purge(PurgeScope scope) {
        return apply(new QueueOperation.Purge(name(), scope)).number();
    }

    /** Processes everything that is due. */
    long advance() {
        long done = 0;
        while (apply(new ShardControlOperation.ExpireDueItems(7)).applied()) {
            done += outcome.number();
        }
        return done;
    }

    Queue queue() {
        return withEncoded(new QueueOperation.Delete(name()), address -> {
            Queue queue =
                    shard.queues().find(EncodedOperation.keyAddress(address), EncodedOperation.keyLength(address));
            if (queue == null) {
                throw new AssertionError("there is no queue");
            }
            return queue;
        });
    }

    long count(QueueMessageState state) {
        return queue().count(state);
    }

    List<Letter> letters() {
        List<Letter> letters = new ArrayList<>();
        long cursor = 0;
        do {
            cursor = queue().scanDeadLetters(cursor, 3, message -> letters.add(letter(message)));
        } while (cursor != 0);
        return letters;
    }

    static Letter letter(long message) {
        List<String> history = new ArrayList<>();
        QueueMessageBlock.visitHistory(message, (event, _, delivery) -> history.add(event.text() + "@" + delivery));
        String error = new String(
                RawMemory.toArray(QueueMessageBlock.lastError(message), QueueMessageBlock.lastErrorLength(message)),
                StandardCharsets.UTF_8);
        return new Letter(
                QueueMessageBlock.id(message),
                QueueMessageBlock.deadLetterReason(message),
                QueueMessageBlock.deadLetterCount(message),
                error,
                history);
    }

    void tidy() {
        while (shard.reclaimMemory()) {
            // repeated in small steps
        }
    }

    /** Splits a slice of an image into its items. */
    static void append(List<byte[]> items, long address, long length) {
        long at = address;
        while (at < address + length) {
            int item = 8 + EncodedOperation.length(at + 8);
            items.add(RawMemory.toArray(at, item));
            at += item;
        }
    }

    List<byte[]> image() throws IOException {
        List<byte[]> items = new ArrayList<>();
        try (ShardImage image = engine.openImage(shard.index())) {
            while (image.next((address, length) -> append(items, address, length))) {
                // one slice after another
            }
        }
        return items;
    }

    /** Restores an image's items in a random order. */
    void restore(List<byte[]> items, SplittableRandom random, long sequence, long time) {
        List<byte[]> shuffled = new ArrayList<>(items);
        Collections.shuffle(shuffled, new java.util.Random(random.nextLong()));
        restoreInOrder(shuffled, sequence, time);
    }

    void restoreInOrder(List<byte[]> items, long sequence, long time) {
        for (byte[] item : items) {
            try (Arena arena = Arena.ofConfined()) {
                long address = arena.allocate(item.length).address();
                RawMemory.copy(item, 0, address, item.length);
                engine.restoreItems(shard.index(), address, item.length);
            }
        }
        engine.completeRestore(shard.index(), sequence, time);
    }

    /** Replays the log of another store, from one entry on. */
    void replay(List<Logged> entries, int from, long firstSequence) {
        long sequence = firstSequence;
        for (Logged each : entries.subList(from, entries.size())) {
            long at = sequence++;
            var _ = withEncoded(each.operation(), address -> {
                engine.replay(shard.index(), at, each.time(), address);
                return true;
            });
        }
    }

    @Override
    public void close() {
        engine.close();
    }
}
