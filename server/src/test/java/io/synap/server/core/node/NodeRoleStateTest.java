package io.synap.server.core.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.engine.EngineOptions;
import io.synap.engine.StorageEngine;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.kv.EvictionPolicy;
import io.synap.engine.kv.LruLfuMode;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.KvOperation;
import io.synap.protocol.oplog.KvOperation.Condition;
import io.synap.protocol.oplog.KvOperation.Expiry.At;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.TopicOperation;
import io.synap.protocol.oplog.TopicOperation.Source;
import io.synap.protocol.oplog.TopicOperation.Strategy;
import io.synap.server.Eventually;
import io.synap.server.control.account.SteppedClock;
import io.synap.server.core.value.NativeByteString;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.time.Duration;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Only a primary writes. */
final class NodeRoleStateTest {
    private static final long SESSION_MILLIS = 10_000;
    private static final Bytes GROUP = Bytes.utf8("workers");

    private final SteppedClock clock = new SteppedClock();
    private final StorageEngine engine = new StorageEngine(new EngineOptions(42, LruLfuMode.LRU, 1 << 20));

    @AfterEach
    void close() {
        engine.close();
    }

    private DataNode node() {
        return new DataNode(engine, null, budget(0), clock, new SplittableRandom(1));
    }

    private DataMemoryBudget budget(long bytesMax) {
        return new DataMemoryBudget(engine::usedBytes, bytesMax, EvictionPolicy.ALLKEYS_LRU);
    }

    private static OperationOutcome write(ShardAccessor access, Operation operation) {
        OperationBatch batch = new OperationBatch();
        batch.add(operation);
        return access.write(batch.operation(0), ShardAccessor.noSink());
    }

    private Operation set(String key, long ttlMillis) {
        return new KvOperation.Set(
                Bytes.utf8(key),
                Bytes.utf8("value"),
                new At(clock.millis() + ttlMillis),
                new Condition.Always(),
                false);
    }

    private long operations() {
        return LongStream.range(0, HashSlots.SHARDS)
                .map(shard -> engine.sequence((int) shard))
                .sum();
    }

    @Test
    void replicaRejectsWritesWithAnErrorThatNamesThePrimary() {
        DataNode node = node();
        node.changeRole(ReplicationRole.REPLICA);
        ShardAccessor access = node.newAccessor();
        assertThatThrownBy(() -> write(access, set("key", 1000)))
                .isInstanceOfSatisfying(SynapException.class, refused -> {
                    assertThat(refused.code()).isEqualTo(ErrorCode.READ_ONLY);
                    assertThat(refused).hasMessage("You can't write against a read only replica.");
                });
        node.setPrimaryAddress("10.0.0.1:6379");
        assertThatThrownBy(() -> write(access, set("key", 1000)))
                .hasMessage("You can't write against a read only replica; the primary is 10.0.0.1:6379");
        assertThat(operations()).isZero();
    }

    @Test
    void onlyThePrimaryDeletesExpiredKeys() {
        DataNode node = node();
        write(node.newAccessor(), set("key", 1000));
        clock.advance(Duration.ofSeconds(2));
        DataNode replica = node();
        replica.changeRole(ReplicationRole.REPLICA);
        int shard = HashSlots.shardOf("key".getBytes(StandardCharsets.UTF_8));
        assertThat(replica.newAccessor().expireDueItems(shard, 10).applied()).isFalse();
        assertThat(operations()).isEqualTo(1);
        replica.changeRole(ReplicationRole.PRIMARY);
        assertThat(replica.newAccessor().expireDueItems(shard, 10).applied()).isTrue();
        assertThat(operations()).isEqualTo(2);
    }

    @Test
    void commandActivityWakesTheIdleKeyExpiryThread() throws InterruptedException {
        DataNode node = node();
        Thread sleeper = Thread.ofPlatform().daemon().start(() -> {
            node.idleDetector.beginRound();
            node.idleDetector.awaitActivity(TimeUnit.HOURS.toNanos(1));
        });
        Eventually.until(() -> sleeper.getState() == Thread.State.TIMED_WAITING);
        node.newAccessor().endBatch();
        assertThat(sleeper.join(Duration.ofSeconds(30))).isTrue();
    }

    @Test
    void keyExpiryThreadDoesNotMissAWakeUpSentJustBeforeItSleeps() throws InterruptedException {
        DataNode node = node();
        Thread sleeper = Thread.ofPlatform().daemon().start(() -> {
            node.idleDetector.beginRound();
            CompletableFuture.runAsync(() -> node.newAccessor().endBatch()).join();
            node.idleDetector.awaitActivity(TimeUnit.HOURS.toNanos(1));
        });
        assertThat(sleeper.join(Duration.ofSeconds(30))).isTrue();
    }

    /** The sweeper reads the clock in each cycle, so the test counts clock reads to detect cycles. */
    @Test
    void replicaHidesExpiredKeysButDeletesThemOnlyAfterPromotion() {
        write(node().newAccessor(), set("key", 1000));
        AtomicInteger reads = new AtomicInteger();
        Clock counted = ((InstantSource) () -> {
                    reads.incrementAndGet();
                    return clock.instant();
                })
                .withZone(ZoneOffset.UTC);
        DataNode replica = new DataNode(engine, null, budget(0), counted, new SplittableRandom(1));
        replica.changeRole(ReplicationRole.REPLICA);
        clock.advance(Duration.ofSeconds(2));
        try (ExpirySweeper expiry = new ExpirySweeper(replica, 1, 10)) {
            int before = reads.get();
            Eventually.until(() -> reads.get() > before + 100);
            NativeByteString key = new NativeByteString().set("key".getBytes(StandardCharsets.UTF_8));
            ShardAccessor access = replica.newAccessor();
            assertThat(access.openEntry(key.address(), key.length())).isZero();
            access.close();
            assertThat(operations()).isEqualTo(1);
            assertThat(engine.keyCount()).isEqualTo(1);
            replica.changeRole(ReplicationRole.PRIMARY);
            Eventually.until(() -> expiry.expired() == 1);
        }
        assertThat(operations()).isEqualTo(2);
    }

    @Test
    void replicaOverItsMemoryLimitRejectsWritesWithoutEvictingKeys() {
        write(node().newAccessor(), set("key", 1000));
        DataNode replica = new DataNode(engine, null, budget(1), clock, new SplittableRandom(1));
        replica.changeRole(ReplicationRole.REPLICA);
        ShardAccessor access = replica.newAccessor();
        assertThatThrownBy(() -> write(access, set("other", 1000))).isInstanceOf(SynapException.class);
        assertThatThrownBy(() -> access.admitEntry(1, 0, 0)).isInstanceOf(SynapException.class);
        assertThat(operations()).isEqualTo(1);
        assertThat(replica.evictedKeys()).isZero();
    }

    @Test
    void promotionToPrimaryRestartsSessionTimeoutsOfConsumerGroupMembers() {
        ShardAccessor access = node().newAccessor();
        write(access, new TopicOperation.CreateTopic(Bytes.utf8("orders"), 4));
        write(
                access,
                new TopicOperation.CreateGroup(
                        GROUP, Source.TOPIC, Bytes.utf8("orders"), 4, Strategy.RANGE, SESSION_MILLIS));
        write(access, new TopicOperation.Join(GROUP, Bytes.utf8("a"), 0));
        DataNode replica = node();
        replica.changeRole(ReplicationRole.REPLICA);
        clock.advance(Duration.ofDays(1));
        replica.changeRole(ReplicationRole.PRIMARY);
        ShardAccessor promoted = replica.newAccessor();
        int shard = HashSlots.shardOf(GROUP.toArray());
        assertThat(promoted.expireDueItems(shard, 10).applied()).isFalse();
        clock.advance(Duration.ofMillis(SESSION_MILLIS));
        promoted.refreshClockAndBudget();
        assertThat(promoted.expireDueItems(shard, 10).applied()).isTrue();
    }

    @Test
    void directTransitionFromPrimaryToReplicaIsRejected() {
        DataNode node = node();
        node.changeRole(ReplicationRole.LOADING);
        assertThat(node.role()).isEqualTo(ReplicationRole.LOADING);
        assertThatThrownBy(() -> node.changeRole(ReplicationRole.PRIMARY)).isInstanceOf(IllegalStateException.class);
        node.changeRole(ReplicationRole.REPLICA);
        node.changeRole(ReplicationRole.LOADING);
        node.changeRole(ReplicationRole.REPLICA);
        node.changeRole(ReplicationRole.PRIMARY);
        assertThatThrownBy(() -> node.changeRole(ReplicationRole.REPLICA))
                .isInstanceOf(IllegalStateException.class)
                .hasMessage("a node cannot change from PRIMARY to REPLICA while it serves");
        assertThat(node.role()).isEqualTo(ReplicationRole.PRIMARY);
    }

    @Test
    void roleChangeWaitsForShardLocks() throws InterruptedException {
        DataNode node = node();
        node.changeRole(ReplicationRole.PRIMARY);
        engine.shard(5).lock();
        Thread change = Thread.ofPlatform().start(() -> node.changeRole(ReplicationRole.LOADING));
        try {
            assertThat(change.join(Duration.ofMillis(200))).isFalse();
            assertThat(node.role()).isEqualTo(ReplicationRole.PRIMARY);
        } finally {
            engine.shard(5).unlock();
        }
        change.join();
        assertThat(node.role()).isEqualTo(ReplicationRole.LOADING);
    }

    @Test
    void writeWaitingForAShardLockIsRejectedIfTheNodeFails() throws Exception {
        DataNode node = node();
        int shard = HashSlots.shardOf("key".getBytes(StandardCharsets.UTF_8));
        engine.shard(shard).lock();
        CompletableFuture<OperationOutcome> written;
        try {
            written = CompletableFuture.supplyAsync(() -> write(node.newAccessor(), set("key", 1_000)));
            // It is allowed to write now, and waits for the shard.
            assertThatThrownBy(() -> written.get(200, TimeUnit.MILLISECONDS)).isInstanceOf(TimeoutException.class);
            var _ = node.failStop(new IllegalStateException("the member has left its cluster"));
        } finally {
            engine.shard(shard).unlock();
        }
        assertThatThrownBy(written::join).hasCauseInstanceOf(SynapException.class);
        assertThat(operations()).isZero();
    }
}
