package io.synap.engine;

import static io.synap.engine.CollectionReferenceModel.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.CollectionReferenceModel.Row;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.kv.CollectionCursor;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.engine.kv.LruLfuMode;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.CollectionOperation;
import io.synap.protocol.oplog.CollectionOperationWriter;
import io.synap.protocol.oplog.CollectionVerb;
import io.synap.protocol.oplog.KvOperation;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.OperationCodec;
import io.synap.protocol.oplog.ShardControlOperation;
import io.synap.protocol.oplog.ValueType;
import io.synap.protocol.state.ShardDigestRange;
import io.synap.protocol.state.ShardImage;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks collections against a reference model, after log replay, and in shard images taken during writes. */
class CollectionModelTest {
    private static final ShardDigestRange PART = new ShardDigestRange(7, 1, 3);

    private record Retained(CollectionCursor items, List<Row> rows) {}

    private record Copy(ShardImage image, StorageEngine target, long digest, long partDigest, long usedBytes) {}

    private final long seed = Long.getLong("synap.seed", System.nanoTime());
    private final Random random = new Random(seed);
    private final RandomCollectionOperations history = new RandomCollectionOperations(random);
    private final EngineFixture store = new EngineFixture();
    private final StorageEngine replica = engine(43);
    private final Shard shard = store.shardOf(RandomCollectionOperations.key(0));
    private final Map<String, CollectionReferenceModel> model = new HashMap<>();
    private final CollectionCursor items = new CollectionCursor();
    private final NativeBuffer text = new NativeBuffer(1 << 17);
    private @Nullable Retained retained;
    private @Nullable Copy copy;

    private static StorageEngine engine(long hashSeed) {
        return new StorageEngine(new EngineOptions(hashSeed, LruLfuMode.NONE, 1 << 20));
    }

    @AfterEach
    void close() {
        store.close();
        replica.close();
    }

    @Test
    void shortRandomOperationSequenceMatchesReferenceModel() throws IOException {
        run(600);
    }

    @Test
    @Tag("ci")
    void longRandomOperationSequenceMatchesReferenceModel() throws IOException {
        run(Integer.getInteger("synap.steps", 4_000));
    }

    private void run(int steps) throws IOException {
        try {
            play(steps);
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError("with -Dsynap.seed=" + seed, e);
        }
    }

    private void play(int steps) throws IOException {
        for (int step = 0; step < steps; step++) {
            store.now += random.nextInt(3);
            model.values().forEach(each -> each.expire(store.now));
            model.values().removeIf(each -> each.size() == 0 || (each.deadline != 0 && each.deadline <= store.now));
            int key = random.nextInt(RandomCollectionOperations.KEYS);
            change(key);
            if (random.nextInt(8) == 0) {
                check(RandomCollectionOperations.key(key));
            }
            if (random.nextInt(4) == 0) {
                var _ = store.engine.reclaimMemory();
            }
            copySlice();
        }
        while (copy != null) {
            copySlice();
        }
        checkRetained();
        Shard other = replica.shard(shard.index());
        assertThat(other.digest()).isEqualTo(shard.digest());
        assertThat(other.usedBytes()).isEqualTo(shard.usedBytes());
        var _ = apply(new KvOperation.Flush());
        for (StorageEngine engine : List.of(store.engine, replica)) {
            while (engine.reclaimMemory()) {}
            assertThat(engine.shard(shard.index()).pages().slabBytes()).isZero();
        }
    }

    private OperationOutcome apply(Operation operation) {
        return EngineFixture.withEncoded(operation, encoded -> {
            assertThat(OperationCodec.decode(encoded)).isEqualTo(operation);
            long before = shard.sequence();
            shard.apply(encoded, store.now, store.outcome, entry -> {});
            if (shard.sequence() > before) {
                replica.replay(shard.index(), shard.sequence(), shard.time(), encoded);
            }
            return store.outcome;
        });
    }

    private void change(int number) {
        String key = RandomCollectionOperations.key(number);
        CollectionReferenceModel present = model.get(key);
        int choice = random.nextInt(1000);
        if (choice < 60) {
            var _ = apply(new ShardControlOperation.ExpireDueItems(1 + random.nextInt(100), List.of()));
        } else if (choice < 64) {
            assertThat(apply(new KvOperation.Delete(bytes(key), EngineFixture.ALWAYS, false, false))
                            .applied())
                    .isEqualTo(present != null);
            model.remove(key);
        } else if (choice < 80 && present != null) {
            present.deadline = choice < 72 ? 0 : store.now + 2000;
            var _ = apply(
                    choice < 72
                            ? new KvOperation.Persist(bytes(key))
                            : new KvOperation.Expire(bytes(key), present.deadline, KvOperation.ExpireRule.ALWAYS));
        } else if (choice == 80) {
            var _ = apply(new KvOperation.Flush());
            model.clear();
        } else {
            ValueType type = present == null || choice < 110 ? ValueType.ofCode(1 + random.nextInt(4)) : present.type;
            change(key, present, history.next(number, type, present == null ? 0 : present.size(), store.now));
        }
    }

    private void change(String key, @Nullable CollectionReferenceModel present, CollectionOperation operation) {
        OperationOutcome outcome = apply(operation);
        boolean replaces = (operation.options() & CollectionOperationWriter.REPLACE) != 0;
        if (present != null && present.type != operation.type() && !replaces) {
            assertThat(outcome.rejection()).isEqualTo(ErrorCode.WRONG_TYPE);
            return;
        }
        if (operation.verb() == CollectionVerb.COPY) {
            String name = CollectionReferenceModel.text(
                    ((CollectionOperation.Member) operation.items().getFirst()).member());
            CollectionReferenceModel source = model.get(name);
            boolean copies = source != null && source.type == operation.type() && !name.equals(key);
            assertThat(outcome.applied()).isEqualTo(copies);
            if (copies) {
                model.put(key, Objects.requireNonNull(source).copy());
            }
            return;
        }
        CollectionReferenceModel next =
                present == null || replaces ? new CollectionReferenceModel(operation.type()) : present;
        next.deadline = replaces ? operation.deadline() : next.deadline;
        next.apply(operation, store.now);
        model.put(key, next);
        assertThat(List.of(
                        outcome.number(),
                        outcome.itemNumber(CollectionOperationWriter.CHANGED),
                        outcome.itemNumber(CollectionOperationWriter.SIZE)))
                .isEqualTo(List.of(next.number, next.changed, (long) next.size()));
        assertThat(outcome.applied()).isEqualTo(next.number + next.changed > 0 || (replaces && present != null));
    }

    private void check(String key) {
        CollectionReferenceModel expected = model.get(key);
        Long entry = store.withEntry(key, address -> address);
        assertThat(entry != null).isEqualTo(expected != null && expected.size() > 0);
        if (entry == null || expected == null) {
            return;
        }
        List<Row> rows = expected.rows();
        items.open(shard, entry, store.now);
        assertThat(KeyValueEntry.deadline(entry)).isEqualTo(expected.deadline);
        List<Row> read = checkRows(items, rows);
        if (KeyValueEntry.hasAnyFlag(entry, KeyValueEntry.INTEGERS)) {
            assertThat(read).isSortedAccordingTo(Comparator.comparingLong(row -> Long.parseLong(row.member())));
        } else if (items.isPacked() && expected.type == ValueType.HASH) {
            assertThat(read).isEqualTo(rows);
        }
        if (expected.type != ValueType.LIST) {
            checkMembers(expected, rows);
        }
        if (random.nextInt(3) == 0) {
            checkRetained();
            retained = new Retained(items.retain(), rows);
        }
    }

    private static List<Row> checkRows(CollectionCursor reader, List<Row> rows) {
        List<Row> read = new ArrayList<>();
        for (boolean more = reader.seek(0); more; more = reader.next()) {
            read.add(row(reader));
        }
        assertThat(reader.size()).isEqualTo(rows.size());
        assertThat(read.size()).isEqualTo(rows.size());
        if (reader.type() == ValueType.HASH || reader.type() == ValueType.SET) {
            assertThat(Set.copyOf(read).equals(Set.copyOf(rows))).isTrue();
            return read;
        }
        assertThat(read.equals(rows)).isTrue();
        int rank = rows.size() - 1;
        for (boolean more = reader.seek(rank); more; more = reader.previous()) {
            assertThat(reader.memberLength() == rows.get(rank--).member().length())
                    .isTrue();
        }
        assertThat(rank).isEqualTo(-1);
        return read;
    }

    private void checkMembers(CollectionReferenceModel expected, List<Row> rows) {
        for (int i = 0; i < 10; i++) {
            String member = i % 2 == 0
                    ? rows.get(random.nextInt(rows.size())).member()
                    : CollectionReferenceModel.text(history.text());
            RawMemory.copy(member.getBytes(StandardCharsets.ISO_8859_1), 0, text.address(), member.length());
            Row row = expected.members.get(member);
            assertThat(items.find(text.address(), member.length()) ? row(items) : null)
                    .isEqualTo(row);
            if (expected.type == ValueType.SORTED_SET) {
                assertThat(items.seekToMember(text.address(), member.length())).isEqualTo(rows.indexOf(row));
                double score = row == null ? history.score() : row.score();
                assertThat(items.countBelowScore(score, false))
                        .isEqualTo(rows.stream()
                                .filter(each -> each.score() < score)
                                .count());
                assertThat(items.countBelowScore(score, true))
                        .isEqualTo(rows.stream()
                                .filter(each -> each.score() <= score)
                                .count());
            }
        }
        List<Row> scanned = new ArrayList<>();
        long cursor = 0;
        do {
            cursor = items.scan(cursor, 1 + random.nextInt(300), () -> scanned.add(row(items)));
        } while (cursor != 0);
        assertThat(scanned.size()).isEqualTo(rows.size());
        assertThat(Set.copyOf(scanned).equals(Set.copyOf(rows))).isTrue();
    }

    private void checkRetained() {
        if (retained != null) {
            var _ = checkRows(retained.items, retained.rows);
            retained.items.close();
            retained = null;
        }
    }

    private static Row row(CollectionCursor reader) {
        ValueType type = reader.type();
        return new Row(
                text(reader.member(), reader.memberLength()),
                type == ValueType.HASH ? text(reader.value(), reader.valueLength()) : "",
                type == ValueType.SORTED_SET ? reader.score() : 0,
                reader.deadline());
    }

    private static String text(long address, int length) {
        return new String(RawMemory.toArray(address, length), StandardCharsets.ISO_8859_1);
    }

    /** Reads an image so slowly that most collections change before they are written. */
    private void copySlice() throws IOException {
        Copy open = copy;
        int index = shard.index();
        if (open == null) {
            if (random.nextInt(40) == 0) {
                copy = new Copy(
                        store.engine.openImage(index),
                        engine(44),
                        shard.digest(),
                        shard.digest(PART),
                        shard.usedBytes());
            }
        } else if (random.nextInt(3) == 0
                && !open.image.next((address, length) -> open.target.restoreItems(index, address, length))) {
            open.target.completeRestore(index, open.image.sequence(), open.image.time());
            Shard restored = open.target.shard(index);
            assertThat(List.of(restored.digest(), restored.digest(PART), restored.usedBytes()))
                    .isEqualTo(List.of(open.digest, open.partDigest, open.usedBytes));
            open.image.close();
            open.target.close();
            copy = null;
        }
    }
}
