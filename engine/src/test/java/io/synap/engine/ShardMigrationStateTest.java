package io.synap.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.engine.family.OperationResultSink;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.engine.kv.LruLfuMode;
import io.synap.engine.memory.ScratchMemoryRegion;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.IdempotentOperation;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.ShardControlOperation;
import io.synap.protocol.oplog.ShardMigrationFrames;
import io.synap.protocol.oplog.SystemRecordOperation;
import io.synap.protocol.state.ShardDigestRange;
import io.synap.protocol.state.ShardImage;
import io.synap.protocol.state.ShardImageOverrunException;
import io.synap.protocol.state.ShardPlacement;
import io.synap.protocol.state.ShardPlacement.State;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Migrates a shard back and forth between two shard groups while random operations modify it. */
final class ShardMigrationStateTest {

    private static final int MOVES = 6;

    private final SplittableRandom random = RandomTestSeed.random();
    private final RandomMixedOperations history = new RandomMixedOperations(random);

    /** The frames that the other group does not have yet. */
    private final ByteArrayOutputStream frames = new ByteArrayOutputStream();

    /**
     * A leader and a follower. The follower replays the leader's log and is occasionally restored from a shard image.
     */
    private final class Members implements AutoCloseable {
        final EngineFixture leader = store();
        final Shard shard = leader.shardOf(RandomKeyOperations.shardKey());
        EngineFixture member = store();

        private EngineFixture store() {
            return new EngineFixture(new EngineOptions(random.nextLong(), LruLfuMode.LRU, 1 << 20));
        }

        /** Returns the encoded operation if it has changed the shard. */
        byte[] execute(Operation operation) {
            return EngineFixture.withEncoded(operation, address -> {
                shard.apply(address, history.now(), leader.outcome, OperationResultSink.NONE);
                if (!leader.outcome.applied()) {
                    return new byte[0];
                }
                member.engine.replay(shard.index(), shard.sequence(), shard.time(), address);
                var _ = shard.reclaimMemory();
                return RawMemory.toArray(address, EncodedOperation.length(address));
            });
        }

        void place(State state, int group, long moves) throws IOException {
            step(new ShardControlOperation.SetPlacement(new ShardPlacement(state, group, moves)));
        }

        void step(ShardControlOperation operation) throws IOException {
            assertThat(execute(operation)).isNotEmpty();
            if (random.nextInt(3) == 0) {
                ByteArrayOutputStream items = new ByteArrayOutputStream();
                EngineFixture restored = store();
                try (ShardImage image = member.engine.openImage(shard.index())) {
                    while (image.next((address, length) -> KeyDeterminismTest.append(items, address, length))) {
                        var _ = member.engine.reclaimMemory();
                    }
                    KeyDeterminismTest.restore(restored.engine, shard.index(), items, image);
                }
                member.close();
                member = restored;
            }
            Shard copy = member.engine.shard(shard.index());
            assertThat(copy.digest()).as("after %s", operation.getClass()).isEqualTo(shard.digest());
            assertThat(List.of(copy.sequence(), copy.time(), copy.usedBytes()))
                    .isEqualTo(List.of(shard.sequence(), shard.time(), shard.usedBytes()));
        }

        @Override
        public void close() {
            leader.close();
            member.close();
        }
    }

    @Test
    void shardMigrationCopiesAllUserDataButNotInternalMetadataRecords() throws IOException {
        try (Members first = new Members();
                Members second = new Members()) {
            second.place(State.AWAY, 1, 0);
            for (int moves = 0; moves < MOVES; moves++) {
                move(moves % 2 == 0 ? first : second, moves % 2 == 0 ? second : first, moves);
            }
        }
    }

    private void move(Members from, Members to, int moves) throws IOException {
        run(from, 1_500);
        frames.reset();
        long records = to.shard.records().digest(ShardDigestRange.ALL);
        to.place(State.ARRIVING, 1, moves);
        // An attempt that is given up.
        to.step(new ShardControlOperation.MigrationChunk(Bytes.utf8("incomplete")));
        to.place(State.ARRIVING, 1, moves);
        ByteArrayOutputStream items = new ByteArrayOutputStream();
        try (ShardImage image = from.leader.engine.openImage(from.shard.index())) {
            do {
                run(from, 20);
            } while (image.next((address, length) -> KeyDeterminismTest.append(items, address, length)));
            byte[] meanwhile = frames.toByteArray();
            frames.reset();
            frame(ShardMigrationFrames.ITEMS, 0, items.toByteArray());
            frame(image.sequence(), image.time(), new byte[0]);
            frames.writeBytes(meanwhile);
        }
        load(from, to);
        run(from, 200);
        from.place(State.LEAVING, 2, moves + 1);
        load(from, to);
        to.place(State.SERVED, 0, moves + 1);

        assertThat(dataOf(to.shard)).isEqualTo(dataOf(from.shard));
        assertThat(to.shard.nextDeadline()).isEqualTo(from.shard.nextDeadline());
        assertThat(to.shard.sequence()).isGreaterThan(from.shard.sequence());
        assertThat(to.shard.records().digest(ShardDigestRange.ALL)).isEqualTo(records);

        try (ShardImage open = from.leader.engine.openImage(from.shard.index())) {
            from.place(State.AWAY, 2, moves + 1);
            assertThatThrownBy(() -> open.next((address, length) -> {})).isInstanceOf(ShardImageOverrunException.class);
        }
        assertThat(from.shard.usedBytes()).isEqualTo(from.shard.records().usedBytes());
    }

    private void run(Members group, int operations) {
        for (int i = 0; i < operations; i++) {
            Operation operation = history.next();
            // Members of a cluster skip no numbers, and write no records in sessions.
            boolean never = operation instanceof ShardControlOperation.SkipSequences
                    || (operation instanceof IdempotentOperation idempotent
                            && idempotent.operation() instanceof SystemRecordOperation);
            byte[] encoded = never ? new byte[0] : group.execute(operation);
            if (encoded.length > 0 && !OperationType.isSystemRecordType(encoded[0])) {
                frame(group.shard.sequence(), group.shard.time(), encoded);
            }
        }
    }

    private void frame(long sequence, long time, byte[] content) {
        ByteBuffer header =
                ByteBuffer.allocate(ShardMigrationFrames.HEADER_BYTES).order(ByteOrder.LITTLE_ENDIAN);
        frames.writeBytes(
                header.putInt(content.length).putLong(sequence).putLong(time).array());
        frames.writeBytes(content);
    }

    private void load(Members from, Members to) throws IOException {
        byte[] all = frames.toByteArray();
        frames.reset();
        for (int at = 0; at < all.length; ) {
            int end = Math.min(all.length, at + 1 + random.nextInt(all.length / 2 + 1));
            to.step(new ShardControlOperation.MigrationChunk(Bytes.of(Arrays.copyOfRange(all, at, end))));
            at = end;
        }
        to.step(new ShardControlOperation.LoadMigrationChunks(from.shard.sequence()));
    }

    private static long hashOf(long entry) {
        try (ScratchMemoryRegion value = ScratchMemoryRegion.map(KeyValueEntry.valueLength(entry) + 1L)) {
            KeyValueEntry.copyValue(entry, 0, KeyValueEntry.valueLength(entry), value.address());
            return Objects.hash(
                    Arrays.hashCode(RawMemory.toArray(KeyValueEntry.key(entry), KeyValueEntry.keyLength(entry))),
                    Arrays.hashCode(RawMemory.toArray(value.address(), KeyValueEntry.valueLength(entry))),
                    KeyValueEntry.version(entry),
                    KeyValueEntry.deadline(entry));
        }
    }

    private static List<Long> dataOf(Shard shard) {
        Set<Long> entries = new HashSet<>();
        long cursor = 0;
        do {
            cursor = shard.scanner().scan(cursor, 100, shard.time(), entry -> entries.add(hashOf(entry)));
        } while (cursor != 0);
        return List.of(
                entries.stream().mapToLong(Long::longValue).sum(),
                shard.queues().digest(ShardDigestRange.ALL),
                shard.streams().digest(ShardDigestRange.ALL),
                shard.topics().digest(ShardDigestRange.ALL),
                shard.sessions().digest(ShardDigestRange.ALL),
                shard.usedBytes() - shard.records().usedBytes());
    }
}
