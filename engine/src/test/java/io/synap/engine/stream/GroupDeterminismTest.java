package io.synap.engine.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.RandomTestSeed;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.ShardControlOperation;
import io.synap.protocol.oplog.SharedGroupOperation;
import io.synap.protocol.oplog.SharedGroupOperation.Config;
import io.synap.protocol.oplog.SharedGroupOperation.RedriveAction;
import io.synap.protocol.oplog.SharedGroupOperation.Retry;
import io.synap.protocol.oplog.SharedGroupOperation.Selection;
import io.synap.protocol.oplog.SharedGroupOperation.Start;
import io.synap.protocol.oplog.SharedGroupOperation.Target;
import io.synap.protocol.oplog.StreamOperation;
import io.synap.protocol.state.ShardImage;
import io.synap.testoutput.TestEffort;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/**
 * Random histories of several groups: execution, replay and images give the same state, even while an image is being
 * read.
 */
final class GroupDeterminismTest {
    private SplittableRandom random = new SplittableRandom(0);

    @Test
    void snapshotPlusLogReplayReproducesLiveState() throws IOException {
        random = RandomTestSeed.random();
        for (int round = 0; round < TestEffort.of(3, 10); round++) {
            try (SharedGroupFixture store = new SharedGroupFixture(random.nextLong());
                    SharedGroupFixture copy = new SharedGroupFixture(random.nextLong())) {
                run(store, random.nextInt(3_000));
                ByteArrayOutputStream bytes = new ByteArrayOutputStream();
                int applied;
                try (ShardImage image = store.engine.openImage(store.shard.index())) {
                    applied = store.logged();
                    long digest = store.shard.digest();
                    do {
                        run(store, random.nextInt(200));
                    } while (image.next(
                            (address, length) -> bytes.writeBytes(RawMemory.toArray(address, (int) length))));
                    copy.restore(bytes.toByteArray(), image.sequence(), image.time());
                    assertThat(copy.shard.digest()).isEqualTo(digest);
                }
                run(store, 500);
                store.replay(copy, applied);
                store.assertSame(copy);
                store.assertCopies();
                everythingFreed(store);
            }
        }
    }

    @Test
    void groupsAreRestoredAfterInternalGroupIdOverflow() throws IOException {
        try (SharedGroupFixture young = new SharedGroupFixture();
                SharedGroupFixture old = new SharedGroupFixture();
                SharedGroupFixture copy = new SharedGroupFixture()) {
            young.appendMany(3);
            create(young, "oldest");
            byte[] image = image(young);
            int name = new String(image, StandardCharsets.ISO_8859_1).indexOf("oldest");
            ByteBuffer items = ByteBuffer.wrap(image).order(ByteOrder.LITTLE_ENDIAN);
            int number = name - 2 * Integer.BYTES;
            assertThat(items.getInt(number)).isOne();
            items.putInt(number, Integer.MAX_VALUE - 1);
            old.restore(image, young.shard.sequence(), young.now);

            List.of("a", "b", "c").forEach(group -> create(old, group));
            copy.restore(image(old), old.shard.sequence(), old.now);
            create(old, "d");
            create(copy, "d");

            old.assertSame(copy);
        }
    }

    @Test
    void defragmentationKeepsPendingEntriesOfADeletedAndRecreatedConsumerGroup() throws IOException {
        try (SharedGroupFixture store = new SharedGroupFixture()) {
            store.appendMany(5_000);
            for (int round = 0; round < 2; round++) {
                store.apply(new SharedGroupOperation.Delete(SharedGroupFixture.ROOM, SharedGroupFixture.GROUP));
                store.create(Config.withoutLeases(10_000));
                for (int i = 0; i < 50; i++) {
                    var _ = store.read("c", 100);
                }
            }
            for (int millis = 1; millis <= 5_000; millis++) {
                if (millis % 10 != 0) {
                    assertThat(store.ack(millis)).isOne();
                }
            }
            long before = store.shard.streams().slabBytes();
            for (int slices = 0; store.shard.reclaimMemory(); slices++) {
                assertThat(slices).isLessThan(100_000);
            }

            assertThat(store.shard.streams().slabBytes()).isLessThan(before);
            assertThat(store.group().pendingCount()).isEqualTo(500);
            store.assertCopies();
            everythingFreed(store);
        }
    }

    @Test
    void consumerGroupIsRestoredFromSnapshotAfterInternalConsumerIdOverflow() throws IOException {
        try (SharedGroupFixture store = new SharedGroupFixture();
                SharedGroupFixture copy = new SharedGroupFixture()) {
            store.appendMany(3);
            store.create(SharedGroupFixture.LEASED);
            store.group().lastConsumerNumber = -2;
            var _ = store.read("a", 1);
            store.nack(store.out.getFirst(), new Retry.After(900), "busy");
            var _ = store.read("b", 1);

            copy.restore(image(store), store.shard.sequence(), store.now);

            store.assertSame(copy);
        }
    }

    private static void create(SharedGroupFixture store, String group) {
        store.apply(new SharedGroupOperation.Create(
                SharedGroupFixture.ROOM, Bytes.utf8(group), SharedGroupFixture.PLAIN, new Start.First(), -1, true, 10));
        assertThat(store.outcome.applied()).isTrue();
    }

    private static byte[] image(SharedGroupFixture store) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (ShardImage image = store.engine.openImage(store.shard.index())) {
            while (image.next((address, length) -> bytes.writeBytes(RawMemory.toArray(address, (int) length)))) {
                assertThat(image.sequence()).isEqualTo(store.shard.sequence());
            }
        }
        return bytes.toByteArray();
    }

    /** After the room is removed, all memory is free. */
    private static void everythingFreed(SharedGroupFixture store) {
        store.apply(new StreamOperation.Delete(SharedGroupFixture.ROOM));
        int slices = 0;
        while (store.shard.reclaimMemory()) {
            assertThat(slices++).isLessThan(100_000);
        }
        assertThat(store.shard.usedBytes()).isZero();
        assertThat(store.shard.streams().slabBytes()).isZero();
    }

    private void run(SharedGroupFixture store, int operations) {
        for (int i = 0; i < operations; i++) {
            store.now += random.nextInt(60);
            if (random.nextInt(8) == 0) {
                store.appendMany(1 + random.nextInt(20));
            } else {
                store.apply(next(store));
            }
            var _ = store.shard.reclaimMemory();
        }
    }

    private Bytes group() {
        return Bytes.utf8("g" + random.nextInt(3));
    }

    private Bytes consumer() {
        return Bytes.utf8("c" + random.nextInt(5));
    }

    private long offset(SharedGroupFixture store) {
        StreamRoom room = store.findRoom();
        return room == null ? 0 : Math.max(0, room.nextOffset() - random.nextInt(100));
    }

    private List<Target> targets(SharedGroupFixture store) {
        List<Target> targets = new ArrayList<>();
        for (int left = random.nextInt(6); left >= 0; left--) {
            long offset = offset(store);
            targets.add(random.nextBoolean() ? new Target.Id(offset + 1, 0) : new Target.Delivery(offset, 0));
        }
        return targets;
    }

    private Config config() {
        return new Config(
                random.nextInt(2) * 300L,
                random.nextInt(4),
                random.nextInt(2) * 100L,
                1_000,
                random.nextInt(4) == 0,
                random.nextInt(3) * 20,
                50 + random.nextInt(500));
    }

    private Operation next(SharedGroupFixture store) {
        Bytes room = SharedGroupFixture.ROOM;
        Bytes group = group();
        Bytes consumer = consumer();
        return switch (random.nextInt(60)) {
            case 0, 1 -> new SharedGroupOperation.Create(room, group, config(), new Start.First(), -1, true, 10);
            case 2 -> new SharedGroupOperation.Create(room, group, config(), new Start.First(), -1, true, 10, 7);
            case 3 -> new SharedGroupOperation.Configure(room, group, config());
            case 4 ->
                random.nextInt(8) == 0
                        ? new SharedGroupOperation.Delete(room, group)
                        : new SharedGroupOperation.SetPosition(room, group, new Start.At(offset(store)), -1);
            case 5 -> new SharedGroupOperation.DeleteConsumer(room, group, consumer, random.nextBoolean(), 20);
            case 6, 7 -> new SharedGroupOperation.Reread(room, group, consumer, offset(store), 0, 9, 10_000, 10);
            case 8, 9 -> claim(room, group, consumer, offset(store) + 1);
            case 10, 11 ->
                new SharedGroupOperation.AutoClaim(room, group, consumer, 200, offset(store), 0, 5, 10_000, false, 10);
            case 12, 13, 14, 15, 16, 17, 18, 19, 20, 21 -> new SharedGroupOperation.Ack(room, group, targets(store));
            case 22, 23, 24 ->
                new SharedGroupOperation.Nack(room, group, new Retry.Never(), Bytes.utf8("broken"), targets(store));
            case 25, 26 ->
                new SharedGroupOperation.Nack(
                        room, group, new Retry.After(random.nextInt(900)), Bytes.EMPTY, targets(store));
            case 27 -> new SharedGroupOperation.Extend(room, group, 500, targets(store));
            case 28, 29 ->
                new SharedGroupOperation.Redrive(
                        room,
                        group,
                        new Selection.Matching(0, Bytes.EMPTY, 0, 0),
                        random.nextInt(3) * 10L,
                        random.nextInt(2) * 50);
            case 30 -> new SharedGroupOperation.ControlRedrive(room, group, RedriveAction.RESUME);
            case 31 ->
                new SharedGroupOperation.Purge(room, group, new Selection.Matching(0, Bytes.utf8("bro"), 0, 0), 0, 3);
            case 32 ->
                new StreamOperation.TrimRoom(
                        room,
                        new StreamOperation.Trim(StreamOperation.Trim.By.LENGTH, false, random.nextInt(2_000), 0, 0));
            case 41 ->
                new StreamOperation.Configure(
                        room,
                        StreamOperation.Mode.UPDATE,
                        new StreamOperation.Settings(
                                random.nextInt(3) * 100L, random.nextInt(2) * 5_000L, random.nextInt(2) * 900L, null));
            case 33 ->
                random.nextInt(20) == 0
                        ? new StreamOperation.Delete(room)
                        : new ShardControlOperation.ExpireDueItems(3);
            case 34, 35, 36, 37, 38, 39, 40 -> new ShardControlOperation.ExpireDueItems(1 + random.nextInt(50));
            default ->
                new SharedGroupOperation.Read(
                        room, group, consumer, 1 + random.nextInt(20), 10_000, random.nextInt(9) == 0, 0, 10);
        };
    }

    private SharedGroupOperation claim(Bytes room, Bytes group, Bytes consumer, long event) {
        return new SharedGroupOperation.Claim(
                room,
                group,
                consumer,
                random.nextInt(200),
                -1,
                -1,
                true,
                false,
                0,
                0,
                10,
                List.of(new Target.Id(event, 0)));
    }
}
