package io.synap.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.kv.LruLfuMode;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.KvOperation;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.SharedGroupOperation;
import io.synap.protocol.oplog.SystemRecordOperation;
import io.synap.protocol.oplog.TopicOperation;
import io.synap.protocol.state.ShardDigestRange;
import io.synap.protocol.state.ShardImage;
import io.synap.testoutput.TestEffort;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/**
 * Mixes operations on all data types with several open shard images. Execution, log replay and image restore must give
 * the same state.
 */
final class MixedDeterminismTest {
    private static final int ROUNDS = TestEffort.of(1, 4);
    private static final int OPERATIONS = 3_000;
    private static final int IMAGES_MAX = 3;
    private static final int PART_BITS = 3;

    private record Logged(Operation operation, long time) {}

    /** An image that is read while the shard changes, and the shard's state when it was opened. */
    private static final class Reading {
        final ShardImage image;
        final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        final long digest;
        final long usedBytes;
        final int logged;

        Reading(StorageEngine engine, Shard shard, int logged) {
            this.image = engine.openImage(shard.index());
            this.digest = shard.digest();
            this.usedBytes = shard.usedBytes();
            this.logged = logged;
        }
    }

    private final SplittableRandom random = RandomTestSeed.random();
    private final List<Logged> log = new ArrayList<>();
    private final List<Reading> readings = new ArrayList<>();

    private static EngineFixture store(long hashSeed) {
        return new EngineFixture(new EngineOptions(hashSeed, LruLfuMode.LRU, 1 << 20));
    }

    @Test
    void logReplayAndSnapshotRestoreReproduceTheLiveStateOfAllDataTypes() throws IOException {
        for (int round = 0; round < ROUNDS; round++) {
            assertSameByEveryWay(OPERATIONS);
        }
    }

    private void assertSameByEveryWay(int operations) throws IOException {
        log.clear();
        List<Reading> done = new ArrayList<>();
        RandomMixedOperations history = new RandomMixedOperations(random);
        try (EngineFixture store = store(random.nextLong())) {
            Shard shard = store.shardOf(RandomKeyOperations.shardKey());
            for (int i = 0; i < operations; i++) {
                apply(store, shard, history, random.nextInt(100) == 0);
                if (random.nextInt(300) == 0 && readings.size() < IMAGES_MAX) {
                    readings.add(new Reading(store.engine, shard, log.size()));
                }
                if (random.nextInt(20) == 0 && !readings.isEmpty()) {
                    readSome(random.nextInt(readings.size()), done);
                }
            }
            while (!readings.isEmpty()) {
                readSome(0, done);
            }
            assertReplayed(shard, new Reading(store.engine, shard, 0), false);
            for (Reading reading : done.subList(Math.max(0, done.size() - IMAGES_MAX), done.size())) {
                assertReplayed(shard, reading, true);
            }
        }
    }

    private void readSome(int at, List<Reading> done) throws IOException {
        Reading reading = readings.get(at);
        if (!reading.image.next((address, length) -> KeyDeterminismTest.append(reading.bytes, address, length))) {
            reading.image.close();
            readings.remove(at);
            done.add(reading);
        }
    }

    /** If an operation is not applied, the state must not change. */
    private void apply(EngineFixture store, Shard shard, RandomMixedOperations history, boolean checksRefused) {
        Operation operation = history.next();
        store.now = history.now();
        long digest = checksRefused ? shard.digest() : 0;
        long usedBytes = shard.usedBytes();
        long[] growth = new long[1];
        OperationOutcome outcome = EngineFixture.withEncoded(operation, address -> {
            growth[0] = isAdmitted(operation) ? shard.growth(address, store.now) : Integer.MAX_VALUE;
            // Not all returned values are entries.
            shard.apply(address, store.now, store.outcome, OperationResultSink.NONE);
            return store.outcome;
        });
        assertThat(shard.usedBytes() - usedBytes)
                .as("no more than it asks for: %s", operation)
                .isLessThanOrEqualTo(growth[0]);
        if (outcome.applied()) {
            assertThat(outcome.rejection())
                    .as("applied, so not refused: %s", operation)
                    .isNull();
            log.add(new Logged(operation, store.now));
        } else if (checksRefused) {
            assertThat(shard.digest()).as("not applied: %s", operation).isEqualTo(digest);
        }
        var _ = shard.reclaimMemory();
    }

    /** Whether the maximum growth of an operation is known exactly. */
    private static boolean isAdmitted(Operation operation) {
        return operation instanceof KvOperation.Set
                || operation instanceof KvOperation.Append
                || operation instanceof KvOperation.SetRange
                || operation instanceof SharedGroupOperation.Create
                || operation instanceof TopicOperation.CreateTopic
                || operation instanceof TopicOperation.CreateGroup
                || operation instanceof TopicOperation.Join
                || operation instanceof SystemRecordOperation;
    }

    private void assertReplayed(Shard live, Reading from, boolean restores) {
        try (EngineFixture copy = store(random.nextLong())) {
            Shard shard = copy.engine.shard(live.index());
            if (restores) {
                KeyDeterminismTest.restore(copy.engine, live.index(), from.bytes, from.image);
                assertThat(shard.digest()).as("restored").isEqualTo(from.digest);
                assertThat(shard.usedBytes()).as("restored").isEqualTo(from.usedBytes);
            } else {
                from.image.close();
            }
            for (Logged each : log.subList(from.logged, log.size())) {
                var _ = EngineFixture.withEncoded(each.operation(), address -> {
                    long sequence = EncodedOperation.sequenceAfter(copy.engine.sequence(live.index()), address);
                    copy.engine.replay(live.index(), sequence, each.time(), address);
                    return true;
                });
            }
            assertThat(shard.sequence()).isEqualTo(live.sequence());
            assertThat(shard.digest()).isEqualTo(live.digest());
            for (long part = 0; part < 1 << PART_BITS; part++) {
                ShardDigestRange range = new ShardDigestRange(random.nextLong(), PART_BITS, part);
                assertThat(shard.digest(range)).isEqualTo(live.digest(range));
            }
            assertThat(shard.usedBytes()).isEqualTo(live.usedBytes());
            assertThat(shard.nextDeadline()).isEqualTo(live.nextDeadline());
        }
    }
}
