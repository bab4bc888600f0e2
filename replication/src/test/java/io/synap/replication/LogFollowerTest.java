package io.synap.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.protocol.oplog.KvOperation;
import io.synap.protocol.oplog.OperationCodec;
import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.files.DiskFileStore;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.FsyncPolicy;
import io.synap.replication.log.WalTailer;
import io.synap.replication.log.WalTrimmedException;
import io.synap.testoutput.TestEffort;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests tailing the WAL during appends, segment rollovers and trimming. */
final class LogFollowerTest {
    private static final int SHARDS = 5;

    /** An operation that was appended or read. */
    private record Seen(int shard, long sequence, String key) {}

    @TempDir
    @SuppressWarnings("NullAway.Init") // Injected by JUnit.
    private Path directory;

    @ParameterizedTest
    @EnumSource(FsyncPolicy.class)
    void walTailerReadsEveryOperationOnceInOrderWithinEachShard(FsyncPolicy policy) {
        SeededTestRunner.run(TestEffort.of(1, 3), seed -> {
            try {
                follow(policy, new Random(seed), directory.resolve(policy.name() + seed));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    private static void follow(FsyncPolicy policy, Random random, Path folder) throws IOException {
        List<Seen> appended = new ArrayList<>();
        List<Seen> read = new ArrayList<>();
        try (TestNode node = new TestNode(folder, new DiskFileStore(), TestNode.options(policy), 1)) {
            WalTailer tailer = node.log().openTailer(ShardSequenceVector.ZERO);
            for (int i = 0; i < 3_000; i++) {
                long position = append(node, random, i, appended);
                if (random.nextInt(800) == 0) {
                    node.persistence().snapshots().requestSnapshot().join();
                }
                if (random.nextInt(50) == 0) {
                    assertThat(node.awaitSynced(position)).isTrue();
                }
                if (random.nextInt(60) == 0) {
                    tailer = drain(node, tailer, random.nextInt(200), appended, read);
                }
                if (random.nextInt(200) == 0) {
                    ShardSequenceVector place = tailer.consumedSequences();
                    tailer.close();
                    tailer = reopen(node, place);
                    if (!tailer.consumedSequences().equals(place)) {
                        forget(appended, tailer.consumedSequences(), read);
                    }
                }
            }
            assertThat(node.awaitSynced(node.log().appended())).isTrue();
            // Segments are deleted after a snapshot has ended, so that can still overtake the follower.
            for (WalTailer before = null; !tailer.equals(before); ) {
                before = tailer;
                tailer = drain(node, tailer, Integer.MAX_VALUE, appended, read);
            }
            assertThat(inOrderOf(read)).isEqualTo(inOrderOf(appended));
            tailer.close();
        }
    }

    private static long append(TestNode node, Random random, int i, List<Seen> appended) {
        int shard = random.nextInt(SHARDS);
        int length = random.nextInt(100) == 0 ? 12_000 : random.nextInt(20) == 0 ? 2_000 : random.nextInt(60);
        String key = "key" + i;
        byte[] value = new byte[length];
        if (random.nextInt(5) == 0) {
            int other = (shard + 1 + random.nextInt(SHARDS - 1)) % SHARDS;
            appended.add(new Seen(shard, node.state().operations(shard) + 1, key));
            appended.add(new Seen(other, node.state().operations(other) + 1, key));
            return node.setBoth(shard, other, key, value);
        }
        appended.add(new Seen(shard, node.state().operations(shard) + 1, key));
        return node.set(shard, key, value);
    }

    private static WalTailer drain(TestNode node, WalTailer tailer, int most, List<Seen> appended, List<Seen> read)
            throws IOException {
        try {
            for (int i = 0; i < most && tailer.next(node.log().pollReadableEnd()); i++) {
                read.add(seen(tailer));
            }
            return tailer;
        } catch (WalTrimmedException e) {
            ShardSequenceVector position = e.oldest().max(tailer.consumedSequences());
            tailer.close();
            forget(appended, position, read);
            return node.log().openTailer(position);
        }
    }

    private static Seen seen(WalTailer tailer) {
        KvOperation.Set set = (KvOperation.Set) OperationCodec.decode(tailer.operationAddress());
        return new Seen(tailer.shard(), tailer.sequence(), set.key().toString());
    }

    private static WalTailer reopen(TestNode node, ShardSequenceVector position) throws IOException {
        try {
            return node.log().openTailer(position);
        } catch (WalTrimmedException e) {
            assertThat(e.oldest().isWithin(position)).isFalse();
            return node.log().openTailer(e.oldest().max(position));
        }
    }

    /** Operations that were trimmed before they were read count as read. */
    private static void forget(List<Seen> appended, ShardSequenceVector position, List<Seen> read) {
        read.clear();
        appended.stream()
                .filter(bucket -> bucket.sequence() <= position.get(bucket.shard()))
                .forEach(read::add);
    }

    private static List<List<Seen>> inOrderOf(List<Seen> all) {
        List<List<Seen>> shards = new ArrayList<>();
        for (int shard = 0; shard < SHARDS; shard++) {
            int own = shard;
            shards.add(all.stream().filter(bucket -> bucket.shard() == own).toList());
        }
        return shards;
    }

    @Test
    void tailerOpenedAtAnyPositionReadsExactlyTheLaterOperations() throws IOException {
        Random random = new Random(7);
        List<Seen> appended = new ArrayList<>();
        try (TestNode node = new TestNode(directory, new DiskFileStore(), TestNode.options(FsyncPolicy.OS), 1)) {
            List<ShardSequenceVector> places = new ArrayList<>();
            List<Integer> counts = new ArrayList<>();
            for (int i = 0; i < 1_500; i++) {
                append(node, random, i, appended);
                if (i % 100 == 0) {
                    places.add(applied(node));
                    counts.add(appended.size());
                }
            }
            assertThat(node.awaitSynced(node.log().appended())).isTrue();
            for (int i = 0; i < places.size(); i++) {
                try (WalTailer tailer = node.log().openTailer(places.get(i))) {
                    List<Seen> read = new ArrayList<>();
                    drain(node, tailer, Integer.MAX_VALUE, appended, read);
                    assertThat(inOrderOf(read)).isEqualTo(inOrderOf(appended.subList(counts.get(i), appended.size())));
                    assertThat(tailer.isPastStart()).isTrue();
                    assertThat(tailer.consumedSequences()).isEqualTo(applied(node));
                }
            }
        }
    }

    private static ShardSequenceVector applied(TestNode node) {
        long[] sequences = ShardSequenceVector.ZERO.toArray();
        for (int shard = 0; shard < SHARDS; shard++) {
            sequences[shard] = node.state().operations(shard);
        }
        return ShardSequenceVector.of(sequences);
    }

    @Test
    void tailingTheWalFromAPositionTrimmedAfterASnapshotThrows() throws IOException {
        try (TestNode node = new TestNode(directory, new DiskFileStore(), TestNode.options(FsyncPolicy.OS), 1)) {
            for (int i = 0; i < 300; i++) {
                node.set(1, "key" + i, new byte[200]);
            }
            // Opened but not read: the first segment is deleted meanwhile.
            try (WalTailer unread = node.log().openTailer(ShardSequenceVector.ZERO)) {
                node.persistence().snapshots().requestSnapshot().join();
                node.persistence().snapshots().requestSnapshot().join();
                assertThatThrownBy(() -> node.log().openTailer(ShardSequenceVector.ZERO))
                        .isInstanceOfSatisfying(
                                WalTrimmedException.class,
                                gone -> assertThat(gone.oldest())
                                        .isEqualTo(node.log().oldestSequences()));
                assertThatThrownBy(() -> unread.next(node.log().pollReadableEnd()))
                        .isInstanceOf(WalTrimmedException.class);
            }
            assertThat(node.log().oldestSequences().get(1)).isPositive();
        }
    }

    @Test
    void readerCanFinishItsCurrentWalSegmentAfterTheFileIsDeleted() throws IOException {
        try (TestNode node = new TestNode(directory, new DiskFileStore(), TestNode.options(FsyncPolicy.OS), 1)) {
            node.set(1, "first", new byte[200]);
            assertThat(node.awaitSynced(node.log().appended())).isTrue();
            try (WalTailer tailer = node.log().openTailer(ShardSequenceVector.ZERO)) {
                assertThat(tailer.next(node.log().pollReadableEnd())).isTrue();
                for (int i = 0; i < 300; i++) {
                    node.set(1, "key" + i, new byte[200]);
                }
                node.persistence().snapshots().requestSnapshot().join();
                node.persistence().snapshots().requestSnapshot().join();
                List<Seen> read = new ArrayList<>();
                assertThatThrownBy(() -> {
                            while (tailer.next(node.log().pollReadableEnd())) {
                                read.add(seen(tailer));
                            }
                        })
                        .isInstanceOf(WalTrimmedException.class);
                assertThat(read).hasSizeGreaterThan(5).startsWith(new Seen(1, 2, "key0"));
                assertThat(tailer.consumedSequences().get(1)).isEqualTo(read.size() + 1L);
            }
        }
    }

    @Test
    void walTailerIsNotifiedWhenNewOperationsBecomeReadable() throws Exception {
        try (TestNode node = new TestNode(directory, new DiskFileStore(), TestNode.options(FsyncPolicy.EVERYSEC), 1);
                WalTailer tailer = node.log().openTailer(ShardSequenceVector.ZERO)) {
            Semaphore told = new Semaphore(0);
            Runnable action = told::release;
            node.log().onReadable(action);
            node.set(3, "key", new byte[10]);
            // The follower may also be notified of earlier operations.
            while (!tailer.next(node.log().pollReadableEnd())) {
                assertThat(told.tryAcquire(20, TimeUnit.SECONDS)).isTrue();
            }
            node.log().removeOnReadable(action);
            assertThat(seen(tailer)).isEqualTo(new Seen(3, 1, "key"));
        }
    }

    @Test
    void readingACorruptWalSegmentFailsButAppendsStillSucceed() throws IOException {
        try (TestNode node = new TestNode(directory, new DiskFileStore(), TestNode.options(FsyncPolicy.OS), 1)) {
            for (int i = 0; i < 100; i++) {
                node.set(1, "key" + i, new byte[200]);
            }
            assertThat(node.awaitSynced(node.log().appended())).isTrue();
            Path first = segments().getFirst();
            byte[] content = Files.readAllBytes(first);
            content[content.length / 2] ^= 1;
            Files.write(first, content);
            try (WalTailer tailer = node.log().openTailer(ShardSequenceVector.ZERO)) {
                assertThatThrownBy(() -> {
                            while (tailer.next(node.log().pollReadableEnd())) {
                                assertThat(tailer.shard()).isEqualTo(1);
                            }
                        })
                        .isInstanceOf(CorruptDataException.class);
            }
            node.set(1, "continues", new byte[1]);
            assertThat(node.awaitSynced(node.log().appended())).isTrue();
        }
    }

    private List<Path> segments() throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(each -> each.toString().endsWith(".segment"))
                    .sorted()
                    .toList();
        }
    }
}
