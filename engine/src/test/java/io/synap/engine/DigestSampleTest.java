package io.synap.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.kv.LruLfuMode;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.KvOperation;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.QueueOperation;
import io.synap.protocol.oplog.StreamOperation;
import io.synap.protocol.state.ShardDigestRange;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Tests sampled shard digests: each round covers a subset of the data, and the rounds together cover all of it. */
final class DigestSampleTest {
    private static final int ITEMS = 3_000;
    private static final int BITS = 3;
    /** The number of times each subset is sampled. */
    private static final int TURNS = 4;

    private static final int LARGE_BYTES = 100 << 16;
    private static final Bytes NAME = Bytes.utf8("name");

    /**
     * Builds two shards that differ in one item and returns the number of rounds in which their sampled digests differ.
     */
    private static long differences(
            int items, int changed, Operation before, IntFunction<IntFunction<Operation>> write) {
        EngineOptions options = new EngineOptions(1, LruLfuMode.NONE, LARGE_BYTES);
        try (EngineFixture left = new EngineFixture(options);
                EngineFixture right = new EngineFixture(options)) {
            Shard one = left.engine.shard(0);
            Shard other = right.engine.shard(0);
            assertThat(left.apply(one, before).applied()).isTrue();
            assertThat(right.apply(other, before).applied()).isTrue();
            for (int i = 0; i < items; i++) {
                assertThat(left.apply(one, write.apply(i).apply('a')).applied()).isTrue();
                assertThat(right.apply(other, write.apply(i).apply(i == changed ? 'b' : 'a'))
                                .applied())
                        .isTrue();
            }
            return LongStream.range(0, TURNS << BITS)
                    .mapToObj(round -> new ShardDigestRange(1, BITS, round))
                    .filter(range -> one.digest(range) != other.digest(range))
                    .count();
        }
    }

    private static Operation set(String key, Bytes value) {
        return new KvOperation.Set(Bytes.utf8(key), value, EngineFixture.NO_EXPIRY, EngineFixture.ALWAYS, false);
    }

    private static Bytes value(int letter) {
        return Bytes.utf8("x".repeat(100) + (char) letter);
    }

    @Test
    void sampledChecksumsDetectOneDifferingKeyBetweenTwoShardCopies() {
        assertThat(differences(ITEMS, 777, set("first", NAME), i -> letter -> set("key" + i, value(letter))))
                .isEqualTo(TURNS);
    }

    @Test
    void sampledChecksumsDetectOneDifferingByteInALargeValue() {
        byte[] large = new byte[LARGE_BYTES];
        assertThat(differences(1, 0, set("first", NAME), i -> letter -> {
                    large[LARGE_BYTES / 3] = (byte) letter;
                    return set("key", Bytes.of(large.clone()));
                }))
                .isEqualTo(1);
    }

    @Test
    void sampledChecksumsDetectOneDifferingQueueMessageBetweenTwoShardCopies() {
        Operation create = new QueueOperation.Configure(NAME, QueueOperation.ConfigureMode.EITHER, Map.of());
        assertThat(differences(
                        ITEMS,
                        777,
                        create,
                        i -> letter -> new QueueOperation.Publish(
                                NAME,
                                List.of(new QueueOperation.Message(
                                        value(letter), 0, 0, 0, 0, Bytes.EMPTY, Bytes.EMPTY, List.of())))))
                .isEqualTo(TURNS);
    }

    @Test
    void sampledChecksumsDetectOneDifferingStreamEventBetweenTwoShardCopies() {
        assertThat(differences(
                        ITEMS,
                        777,
                        set("first", NAME),
                        i -> letter -> new StreamOperation.Append(
                                NAME,
                                true,
                                StreamOperation.Trim.NONE,
                                List.of(new StreamOperation.NewEvent(
                                        new StreamOperation.EventId(StreamOperation.EventId.Kind.EXPLICIT, i + 1, 0),
                                        List.of(new StreamOperation.Field(NAME, value(letter))))))))
                .isEqualTo(TURNS);
    }
}
