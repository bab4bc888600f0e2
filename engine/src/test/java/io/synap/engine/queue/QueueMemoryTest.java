package io.synap.engine.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.RandomTestSeed;
import io.synap.engine.family.UndoJournal;
import io.synap.engine.index.PagedIndex;
import io.synap.engine.memory.LargeValueHandle;
import io.synap.engine.memory.PagePool;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.QueueOperation;
import io.synap.protocol.oplog.QueueOperation.ConfigureMode;
import io.synap.protocol.oplog.QueueOperation.PurgeScope;
import io.synap.protocol.oplog.QueueOperation.Receipt;
import io.synap.protocol.oplog.QueueSetting;
import io.synap.protocol.state.ShardImage;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The memory that queues use, and that it is freed. */
final class QueueMemoryTest {
    private static final String PAYLOAD = "x".repeat(100);
    private static final int JOBS = 30_000;

    private final QueueEngineFixture store = new QueueEngineFixture();
    private long usedByEmptyQueue;

    @BeforeEach
    void create() {
        store.configure(Map.of());
        usedByEmptyQueue = store.shard.usedBytes();
    }

    @AfterEach
    void close() {
        store.close();
    }

    @Test
    void publishAfterPurgeReusesFreedMemory() {
        publish(20_000, PAYLOAD);
        long full = store.shard.queues().slabBytes();
        store.purge(PurgeScope.ALL);
        publish(20_000, PAYLOAD);
        assertThat(store.shard.queues().slabBytes()).isLessThan(full * 5 / 4);
    }

    @Test
    void eachQueueTracksOnlyAFewIdleConsumersWhenThereAreManyQueues() {
        QueueConsumerTable consumers = new QueueConsumerTable(1, new UndoJournal());
        NativeBuffer name = new NativeBuffer(Long.BYTES);
        for (long i = 0; i < 200; i++) {
            RawMemory.putLong(name.address(), i);
            var _ = consumers.add(name.address(), Long.BYTES, 128);
        }
        assertThat(consumers.all()).hasSizeLessThan(10);
    }

    @Test
    void messageWith100BytePayloadUses110BytesAndCounts152() {
        publish(200_000, PAYLOAD);
        assertThat(store.shard.queues().slabBytes() / 200_000.0).isLessThan(112);
        double accounted = (store.shard.usedBytes() - usedByEmptyQueue) / 200_000.0;
        assertThat(accounted).isBetween(152.0, 153.0);
    }

    @Test
    void packedJobWith250BytePayloadUses460Bytes() {
        publishJobs(0);
        assertThat(store.shard.queues().slabBytes() / JOBS).isLessThan(470);
    }

    @Test
    void delayedJobWith250BytePayloadUses555BytesAndNoHeap() throws IllegalAccessException {
        publishJobs(60_000);
        assertThat(store.shard.queues().slabBytes() / JOBS).isLessThan(565);
        assertThat(store.queue().usedBytes() / JOBS).isEqualTo(552);
        assertThat(new QueueHeapSize().add(store.queue()) / JOBS).isZero();
    }

    @Test
    void outcomeOfAJobUses285BytesUntilItIsEvicted() {
        store.configure(QueueSetting.OUTCOMES_MAX, JOBS);
        publishJobs(0);
        store.receive("c", JOBS, 0, true);
        store.tidy();
        assertThat(store.shard.queues().slabBytes() / JOBS).isBetween(200L, 295L);
        store.configure(QueueSetting.OUTCOMES_MAX, 0);
        store.advance();
        store.tidy();
        assertThat(store.shard.usedBytes()).isEqualTo(usedByEmptyQueue);
        assertThat(store.shard.queues().slabBytes()).isZero();
    }

    /** A job has a key of 25 bytes, and three headers that take 108 bytes. */
    private void publishJobs(long delayMillis) {
        for (int first = 0; first < JOBS; first += 100) {
            List<QueueOperation.Message> batch = LongStream.range(first, first + 100)
                    .mapToObj(number -> "mail:" + (1_000_000_000_000_000_000L + number) + "x")
                    .map(key -> KeyedQueueFixture.keyed(
                            key,
                            new MessageBuilder("x".repeat(250))
                                    .delay(delayMillis)
                                    .header("job_id", key)
                                    .header("correlation_id", key)
                                    .header("causation_id", "1234567890")))
                    .toList();
            store.apply(new QueueOperation.Publish(QueueEngineFixture.name(), batch));
        }
    }

    @Test
    void restoredMessagesArePackedInAnyOrderOfThePages() throws IOException {
        publish(100_000, PAYLOAD);
        // An item starts with the message's id, or with the queue's number.
        List<List<byte[]>> pages = new ArrayList<>(store.image().stream()
                .collect(Collectors.groupingBy(item ->
                        ByteBuffer.wrap(item).order(ByteOrder.LITTLE_ENDIAN).getLong() / PagedIndex.PAGE_SLOTS))
                .values());
        Collections.shuffle(pages, RandomTestSeed.random());
        try (QueueEngineFixture copy = new QueueEngineFixture()) {
            copy.restoreInOrder(
                    pages.stream().flatMap(List::stream).toList(), store.shard.sequence(), store.shard.time());
            assertThat(copy.shard.digest()).isEqualTo(store.shard.digest());
            assertThat(copy.shard.queues().slabBytes() / 100_000.0).isLessThan(122);
        }
    }

    @Test
    void queueWithOneMessageUsesLessThanOneKilobyte() throws IllegalAccessException {
        int queues = 2_000;
        for (int i = 0; i < queues; i++) {
            Bytes name = Bytes.utf8("{q}" + i);
            store.apply(new QueueOperation.Configure(
                    name, ConfigureMode.CREATE, Map.of(QueueSetting.MAX_DEPTH, 1_000L + i % 2)));
            store.apply(new QueueOperation.Publish(name, List.of(QueueEngineFixture.message(PAYLOAD))));
        }
        QueueHeapSize heap = new QueueHeapSize();
        long heapBytes = 0;
        for (Queue queue : store.shard.queues().queuesAfter(null)) {
            heapBytes += heap.add(queue);
        }
        assertThat(heapBytes / queues).isBetween(500L, 700L);
        assertThat(store.shard.queues().slabBytes() / queues).isLessThan(300);
        // The logical size has 2,048 bytes of metadata, the name, a whole index page and the block.
        assertThat((store.shard.usedBytes() - usedByEmptyQueue) / queues).isEqualTo(4_374);
    }

    @Test
    void drainedQueueGivesBackItsHeapAndNativeMemory() throws IllegalAccessException {
        publish(200_000, PAYLOAD);
        while (store.queue().depth() > 1) {
            store.receive("c", (int) Math.min(1_000, store.queue().depth() - 1), 0, true);
        }
        store.tidy();
        // The last message keeps one page for messages, and one for index nodes.
        assertThat(store.shard.queues().slabBytes()).isEqualTo(2 * PagePool.PAGE_BYTES);
        // This includes the empty parts that the queues of a shard share.
        assertThat(new QueueHeapSize().add(store.queue())).isLessThan(2_600);
    }

    @Test
    void removingScatteredMessagesFromADeepQueueFreesTheirMemory() {
        publish(100_000, PAYLOAD);
        long full = store.shard.queues().slabBytes();
        List<Long> removed = LongStream.rangeClosed(1, 100_000)
                .filter(id -> id % 20 != 0)
                .boxed()
                .toList();
        store.apply(new QueueOperation.Remove(QueueEngineFixture.name(), false, removed));
        store.tidy();
        assertThat(store.shard.queues().slabBytes()).isLessThan(full / 6);
        assertThat(store.receiveIds("c", 100_000)).hasSize(5_000).isSorted().allMatch(id -> id % 20 == 0);
    }

    @Test
    void defragmentationMovesPackedMessagesOutOfPagesThatOtherQueuesHaveLeft() {
        List<Bytes> others = List.of(Bytes.utf8("{q}a"), Bytes.utf8("{q}b"), Bytes.utf8("{q}c"));
        others.forEach(name -> store.apply(new QueueOperation.Configure(name, ConfigureMode.CREATE, Map.of())));
        var batch = Collections.nCopies(100, QueueEngineFixture.message(PAYLOAD));
        for (int i = 0; i < 300; i++) {
            publish(100, PAYLOAD);
            others.forEach(name -> store.apply(new QueueOperation.Publish(name, batch)));
        }
        long full = store.shard.queues().slabBytes();
        others.forEach(name -> store.apply(new QueueOperation.Delete(name)));
        long digest = store.shard.digest();
        store.tidy();
        assertThat(store.shard.queues().slabBytes()).isLessThan(full * 2 / 5);
        assertThat(store.shard.digest()).isEqualTo(digest);
        publish(100, PAYLOAD);
        assertThat(store.receiveIds("c", 100_000)).hasSize(30_100).isSorted();
    }

    @Test
    void ackingAllMessagesFreesTheirMemory() {
        SplittableRandom random = RandomTestSeed.random();
        publish(5_000, PAYLOAD);
        publish(20, "x".repeat(100_000));
        List<Long> ids = new ArrayList<>(store.receiveIds("c", 5_020));
        Collections.shuffle(ids, new Random(random.nextLong()));
        ids.forEach(id -> assertThat(store.ack(new Receipt(id, 1))).isNull());
        store.tidy();
        assertThat(store.shard.usedBytes()).isEqualTo(usedByEmptyQueue);
        assertThat(store.shard.queues().slabBytes()).isZero();
        store.apply(new QueueOperation.Delete(QueueEngineFixture.name()));
        assertThat(store.shard.usedBytes()).isZero();
    }

    @Test
    void defragmentationFreesMemoryWhenOnlyScatteredMessagesRemainUnacknowledged() {
        publish(60_000, PAYLOAD);
        List<Long> leased = store.receiveIds("c", 60_000);
        long full = store.shard.queues().slabBytes();
        for (long id : leased) {
            if (id % 50 != 0) {
                store.ack(new Receipt(id, 0));
            } else if (id % 100 == 0) {
                store.nack(new Receipt(id, 0), 0, "");
            } else {
                store.reject(new Receipt(id, 0), "");
            }
        }
        long digest = store.shard.digest();
        long usedBytes = store.shard.usedBytes();
        store.tidy();
        assertThat(store.shard.queues().slabBytes()).isLessThan(full / 6);
        assertThat(store.shard.digest()).isEqualTo(digest);
        assertThat(store.shard.usedBytes()).isEqualTo(usedBytes);
        List<Long> ids = store.receiveIds("c", 60_000);
        assertThat(ids).hasSize(600).isSorted().allMatch(id -> id % 100 == 0);
        assertThat(store.letters()).hasSize(600);
    }

    @Test
    void largeQueueIsPurgedImmediatelyAndFreedIncrementally() {
        publish(50_000, PAYLOAD);
        publish(10, "x".repeat(100_000));
        long full = store.shard.queues().slabBytes();
        assertThat(store.purge(PurgeScope.READY)).isEqualTo(50_010);
        assertThat(store.shard.usedBytes()).isEqualTo(usedByEmptyQueue);
        assertThat(store.shard.queues().slabBytes()).isEqualTo(full);
        int slices = 1;
        while (store.shard.reclaimMemory()) {
            slices++;
        }
        assertThat(slices).isGreaterThan(40);
        assertThat(store.shard.queues().slabBytes()).isZero();
    }

    @Test
    void purgedMessagesAreRetainedOnlyWhileAnOlderSnapshotIsOpen() throws IOException {
        publish(20_000, PAYLOAD);
        long full = store.shard.queues().slabBytes();
        try (ShardImage image = store.engine.openImage(store.shard.index())) {
            assertThat(image.next((_, _) -> {})).isTrue();
            store.purge(PurgeScope.ALL);
            store.tidy();
            assertThat(store.shard.queues().slabBytes()).isEqualTo(full);
        }
        try (ShardImage later = store.engine.openImage(store.shard.index())) {
            store.tidy();
            assertThat(store.shard.queues().slabBytes()).isZero();
            assertThat(later.sequence()).isEqualTo(store.shard.sequence());
        }
    }

    @Test
    void readerHoldingALargePayloadCanStillReadItAfterTheMessageIsAcked() {
        String large = "abcdefghij".repeat(20_000);
        store.publish(large);
        store.shard.lock();
        LargeValueHandle held = store.shard.queues().retainLarge(store.queue().find(1));
        store.shard.unlock();
        assertThat(store.receiveOne("c").payload()).isEqualTo(large);
        assertThat(store.ack(new Receipt(1, 1))).isNull();
        store.tidy();
        try (LargeValueHandle value = held;
                Arena arena = Arena.ofConfined()) {
            long copy = arena.allocate(value.length()).address();
            value.copy(0, value.length(), copy);
            assertThat(new String(RawMemory.toArray(copy, value.length()), StandardCharsets.ISO_8859_1))
                    .isEqualTo(large);
        }
        store.tidy();
        assertThat(store.shard.usedBytes()).isEqualTo(usedByEmptyQueue);
        assertThat(store.shard.queues().slabBytes()).isZero();
    }

    @Test
    void largePayloadSurvivesDeadLetteringSnapshotAndRedrive() throws IOException {
        String large = "abcdefghij".repeat(5_000);
        store.publish(large);
        store.reject(store.receiveOne("c").receipt(), "too large for me");
        try (QueueEngineFixture copy = new QueueEngineFixture()) {
            copy.restore(store.image(), new SplittableRandom(1), store.shard.sequence(), store.shard.time());
            copy.now = store.now;
            copy.apply(new QueueOperation.Redrive(QueueEngineFixture.name(), List.of(1L)));
            assertThat(copy.receiveOne("c").payload()).isEqualTo(large);
        }
    }

    @Test
    void consumerStopsCountingAsBusyWhenItAcksOrItsLeaseExpires() {
        store.configure(QueueSetting.LEASE_MILLIS, 1_000);
        for (int i = 0; i < 3_000; i++) {
            store.publish("m");
            QueueEngineFixture.Received received = store.receiveOne("c" + i);
            if (i % 2 == 0) {
                store.ack(received.receipt());
            }
        }
        assertThat(store.queue().consumersInFlight()).isEqualTo(1_500);
        store.now += 1_000;
        store.advance();
        assertThat(store.queue().consumersInFlight()).isZero();
    }

    @Test
    void queuesThatShareEmptyPartsAndSettingsDoNotAffectEachOther() {
        Bytes other = Bytes.utf8("{q}other");
        store.apply(new QueueOperation.Configure(other, ConfigureMode.CREATE, Map.of()));
        store.configure(QueueSetting.PREFETCH, 7);
        store.publish(new MessageBuilder("dies").dedup("d").build());
        store.publish("leased");
        store.reject(store.receive("c", 2).getFirst().receipt(), "");
        var sameDedupId = new MessageBuilder("m").dedup("d").build();
        assertThat(store.apply(new QueueOperation.Publish(other, List.of(sameDedupId)))
                        .itemNumber(0))
                .isEqualTo(1);
        Queue queue = store.shard
                .queues()
                .queuesAfter(store.queue().name())
                .iterator()
                .next();
        assertThat(queue.setting(QueueSetting.PREFETCH)).isZero();
        assertThat(queue.count(QueueMessageState.DEAD)).isZero();
        assertThat(queue.consumersInFlight()).isZero();
    }

    private void publish(int messages, String payload) {
        QueueOperation.Message message = QueueEngineFixture.message(payload);
        for (int i = 0; i < messages; i += 100) {
            var batch = Collections.nCopies(Math.min(100, messages - i), message);
            store.apply(new QueueOperation.Publish(QueueEngineFixture.name(), batch));
        }
    }
}
