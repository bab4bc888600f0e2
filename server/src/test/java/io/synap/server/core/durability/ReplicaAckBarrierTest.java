package io.synap.server.core.durability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.engine.EngineOptions;
import io.synap.engine.StorageEngine;
import io.synap.engine.kv.EvictionPolicy;
import io.synap.engine.kv.LruLfuMode;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.node.DataMemoryBudget;
import io.synap.server.core.node.DataNode;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

final class ReplicaAckBarrierTest {
    @Test
    void numberOfWritesWaitingForReplicaAcksIsLimited() {
        try (StorageEngine engine = new StorageEngine(new EngineOptions(1, LruLfuMode.LRU, 1 << 20))) {
            DataMemoryBudget budget = new DataMemoryBudget(engine::usedBytes, 1 << 30, EvictionPolicy.NOEVICTION);
            DataNode node = new DataNode(engine, null, budget, Clock.systemUTC(), new SplittableRandom(1));
            ReplicaAckBarrier ackBarrier = new ReplicaAckBarrier(node, Runnable::run);
            List<ReplicaAckBarrier.Waiter> waiters = new ArrayList<>();
            for (int i = 0; i < ReplicaAckBarrier.WAITERS_MAX; i++) {
                ackBarrier.ensureCapacity();
                waiters.add(ackBarrier.await(i % 100, 1 + i % 3, i % 2 == 0, () -> {
                    throw new AssertionError("there are no replicas");
                }));
            }
            assertThatThrownBy(ackBarrier::ensureCapacity)
                    .isInstanceOfSatisfying(
                            SynapException.class,
                            refused -> assertThat(refused.code()).isEqualTo(ErrorCode.OVERLOADED));
            for (ReplicaAckBarrier.Waiter waiter : waiters) {
                waiter.cancel();
                waiter.cancel();
            }
            assertThat(ackBarrier.count()).isZero();
            ackBarrier.ensureCapacity();
        }
    }
}
