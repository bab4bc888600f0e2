package io.synap.server.core.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import io.synap.engine.EngineOptions;
import io.synap.engine.StorageEngine;
import io.synap.engine.kv.EvictionPolicy;
import io.synap.engine.kv.LruLfuMode;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.IdempotencySessionId;
import io.synap.protocol.oplog.OperationFlags;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.OperationWriter;
import io.synap.server.core.limit.TransactionSizeLimit;
import io.synap.server.core.notify.KeyspaceEventType;
import io.synap.server.core.topology.RequestEffects;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.data.kv.KvService;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class ShardTransactionTest {
    private static final Executor THREADS = task -> Thread.ofPlatform().daemon().start(task);

    private final StorageEngine engine = new StorageEngine(new EngineOptions(42, LruLfuMode.LRU, 1 << 20));
    private final DataMemoryBudget budget = new DataMemoryBudget(engine::usedBytes, 0, EvictionPolicy.NOEVICTION);
    private final DataNode node = new DataNode(engine, null, budget, Clock.systemUTC(), new SplittableRandom(1));
    private final Client client = new Client();

    private final class Client {
        final ShardAccessor access = node.newAccessor();
        final KvService kv = new KvService(access);
        final NativeByteString key = new NativeByteString();
        final NativeByteString value = new NativeByteString();

        long add(String name, long delta) {
            return kv.increment(key.set(name), delta).number();
        }

        void set(String name, int bytes) {
            var _ = kv.set(key.set(name), value.set(new byte[bytes]), 0, 0, 0, ShardAccessor.noSink());
        }
    }

    @AfterEach
    void close() {
        engine.close();
    }

    private static long shard(String key) {
        return 1L << HashSlots.shardOf(key.getBytes(StandardCharsets.UTF_8));
    }

    @Test
    void transactionsThatLockShardsInAnyOrderDoNotDeadlock() {
        List<CompletableFuture<Void>> threads = new ArrayList<>();
        for (int thread = 0; thread < 4; thread++) {
            boolean expands = thread % 2 == 0;
            SplittableRandom random = new SplittableRandom(thread);
            threads.add(CompletableFuture.runAsync(() -> transfer(random, expands), THREADS));
        }
        threads.forEach(CompletableFuture::join);
    }

    /** The sum of the three keys is always 0. */
    private void transfer(SplittableRandom random, boolean expands) {
        Client own = new Client();
        for (int i = 0; i < 500; i++) {
            String from = "k" + random.nextInt(3);
            own.access.begin(expands ? shard(from) : shard("k0") | shard("k1") | shard("k2"), expands);
            try {
                own.add(from, -1);
                LockSupport.parkNanos(1000);
                own.add("k" + random.nextInt(3), 1);
                assertThat(own.add("k2", 0) + own.add("k1", 0) + own.add("k0", 0))
                        .isZero();
            } finally {
                own.access.commit();
            }
        }
    }

    @Test
    void clientCanTrackWalPositionOfAShardEvenWhileAScriptHoldsItsLock() {
        Client script = new Client();
        script.access.begin(1L, true);
        ShardTransaction paused = script.access.pause();
        client.access.bindToEventLoop(THREADS);

        assertThatNoException().isThrownBy(() -> client.access.holdReplyForShardWrites(0));

        script.access.resume(paused);
        script.access.commit();
    }

    @Test
    void writeDoesNotInheritTheKeyspaceEventOfAPreviouslyRejectedWrite() {
        OperationWriter refused = new OperationWriter().begin(OperationType.SET, Bytes.utf8("a"));
        OperationWriter next = new OperationWriter().begin(OperationType.SET, Bytes.utf8("b"));
        engine.setFenced(Long.numberOfTrailingZeros(shard("a")), true);
        client.access.setNextEventType(KeyspaceEventType.LPUSH);
        assertThatThrownBy(() -> client.access.write(refused.end(), ShardAccessor.noSink()))
                .isInstanceOf(SynapException.class);

        assertThat(client.access.write(next.end(), ShardAccessor.noSink()).applied())
                .isTrue();

        assertThat(KeyspaceEventType.of(next.end())).isNull();
    }

    @Test
    void transactionThatExceedsTheMemoryLimitEvictsKeysOnlyAfterItCommits() {
        for (int i = 0; i < 100; i++) {
            client.set("{a}" + i, 1000);
        }
        long limit = engine.usedBytes();
        budget.change(limit, EvictionPolicy.ALLKEYS_LRU);
        client.access.refreshClockAndBudget();
        client.access.begin(shard("a"));
        client.set("{a}large", 20_000);
        assertThat(engine.keyCount()).isEqualTo(101);
        client.access.commit();
        client.access.endBatch();
        assertThat(engine.usedBytes()).isLessThanOrEqualTo(limit);
    }

    @Test
    void transactionThatHasAlreadyWrittenMayExceedMaxmemoryByABoundedAmount() {
        budget.change(10_000, EvictionPolicy.NOEVICTION);
        client.access.refreshClockAndBudget();
        client.access.begin(-1L);
        assertThatThrownBy(() -> client.set("a", 20_000)).hasMessageContaining("memory");
        client.set("b", 10);
        client.set("a", 20_000);
        assertThatThrownBy(() -> {
                    for (int i = 0; i < 100; i++) {
                        client.set("endless" + i, 1 << 20);
                    }
                })
                .hasMessageContaining("memory");
        client.access.commit();
    }

    @Test
    void rollbackRestoresShardsThatWereLockedAfterTheJournalWasOpened() {
        client.add("a", 1);
        RequestEffects effects = new RequestEffects();
        client.access.bindEffects(effects);
        client.access.beginCommand();
        client.access.begin(shard("a"), true);
        client.access.openJournal();
        client.add("a", 10);
        client.add("b", 10);
        client.access.onCommit(() -> fail("a rollback drops the deferred actions"));

        client.access.rollBack();

        assertThat(client.access.transaction().hasWritten()).isFalse();
        client.access.commit();
        assertThat(client.access.hasChanged()).isFalse();
        assertThat(effects.mayHaveChanged()).isFalse();
        assertThat(List.of(client.add("a", 1), client.add("b", 1))).containsExactly(2L, 1L);
    }

    @Test
    void reversibleTransactionReportsItsWritesAtTheCommitOfTheLevelThatOpenedTheJournal() {
        RequestEffects effects = new RequestEffects();
        List<Long> counted = new ArrayList<>();
        client.access.bindEffects(effects);
        client.access.begin(shard("a"));
        client.access.openJournal();
        client.access.begin(shard("a"));
        client.access.openJournal();
        client.access.onCommit(counted::add, client.add("a", 7));
        client.access.commit();
        assertThat(counted).isEmpty();
        assertThat(effects.mayHaveChanged()).isFalse();

        client.access.commit();

        assertThat(counted).containsExactly(7L);
        assertThat(effects.mayHaveChanged()).isTrue();
    }

    @Test
    void retryFenceStaysInTheLogRecordAfterARollback() {
        RequestAttempt retry = new RequestAttempt(new IdempotencySessionId(1, 2), 2);
        client.access.lateAttempts().setFencedAttempt(retry);
        client.access.begin(shard("a"), true);
        client.access.openJournal();
        client.add("a", 1);
        client.add("b", 1);

        client.access.rollBack();

        assertThat(client.access.transaction().operationCount()).isEqualTo(2);
        assertThat(client.access.transaction().writtenShards).isEqualTo(shard("a") | shard("b"));
        client.access.commit();
        assertThat(engine.keyCount()).isZero();
        client.access.lateAttempts().setFencedAttempt(new RequestAttempt(retry.retryId(), 1));
        assertThatThrownBy(() -> client.add("b", 1)).hasMessageContaining("a later attempt");
    }

    @Test
    void transactionOverItsByteLimitRejectsFurtherCommands() {
        node.setTransactionLimit(new TransactionSizeLimit(8 << 20));
        client.access.begin(shard("a"));
        assertThatThrownBy(() -> {
                    for (int i = 0; i < 200; i++) {
                        client.access.admitTransactionWrite();
                        client.set("a", 1 << 20);
                    }
                })
                .isInstanceOf(SynapException.class)
                .hasMessageContaining("8mb (limits.transaction_bytes_max)");
        client.access.commit();
    }

    @Test
    void primaryStepsDownOnlyAfterOpenTransactionCommitsEvenIfItSwitchedThreads() {
        node.changeRole(ReplicationRole.PRIMARY);
        client.access.begin(shard("a"), true);
        client.add("a", 1);
        ShardTransaction paused = client.access.pause();
        CompletableFuture<Void> change =
                CompletableFuture.runAsync(() -> node.changeRole(ReplicationRole.LOADING), THREADS);
        CompletableFuture.runAsync(
                        () -> {
                            Client worker = new Client();
                            worker.access.resume(paused);
                            try {
                                assertThat(worker.add("a", 1) + worker.add("b", 1))
                                        .isEqualTo(3);
                                assertThat(node.role()).isEqualTo(ReplicationRole.PRIMARY);
                            } finally {
                                worker.access.commit();
                            }
                        },
                        THREADS)
                .join();
        change.join();
        assertThat(node.role()).isEqualTo(ReplicationRole.LOADING);
    }

    @Test
    void volatilePolicyDoesNotEvictAKeyWhoseTtlWasJustRemoved() {
        budget.change(1 << 20, EvictionPolicy.VOLATILE_RANDOM);
        AtomicBoolean ended = new AtomicBoolean();
        CompletableFuture<Void> evicting = CompletableFuture.runAsync(
                () -> {
                    ShardAccessor access = node.newAccessor();
                    KeyEvictor evictor = new KeyEvictor(node, new SplittableRandom(1), new LongAdder());
                    while (!ended.get()) {
                        var _ = evictor.freeMemory(1, 0, 0, 0, access);
                    }
                },
                THREADS);
        try {
            for (int i = 0; i < 200_000; i++) {
                client.key.set("a");
                var _ = client.kv.set(
                        client.key,
                        client.key,
                        OperationFlags.HAS_DEADLINE,
                        Long.MAX_VALUE / 2,
                        0,
                        ShardAccessor.noSink());
                client.set("a", 1);
                assertThat(client.access.isPresent(client.key.address(), 1)).isTrue();
            }
        } finally {
            ended.set(true);
            evicting.join();
        }
    }
}
