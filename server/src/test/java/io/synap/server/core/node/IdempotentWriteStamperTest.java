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
import io.synap.protocol.oplog.IdempotencyLimits;
import io.synap.protocol.oplog.IdempotencySessionId;
import io.synap.protocol.oplog.KvOperation;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.OperationCodec;
import io.synap.protocol.oplog.OperationFlags;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.OperationWriter;
import io.synap.server.core.limit.FakeHeap;
import java.time.Clock;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Deduplication of a session's requests. */
final class IdempotentWriteStamperTest {
    private static final IdempotencySessionId SESSION = new IdempotencySessionId(7, 7);

    private final StorageEngine engine = new StorageEngine(new EngineOptions(42, LruLfuMode.NONE, 1 << 20));
    private final DataMemoryBudget budget = new DataMemoryBudget(engine::usedBytes, 0, EvictionPolicy.NOEVICTION);
    private final DataNode node = new DataNode(engine, null, budget, Clock.systemUTC(), new SplittableRandom(1));
    private final ShardAccessor access = node.newAccessor();

    @AfterEach
    void close() {
        engine.close();
    }

    private static Operation append(String key) {
        return new KvOperation.Append(Bytes.utf8(key), Bytes.utf8("v"));
    }

    private OperationOutcome write(String key) {
        Operation operation = append(key);
        long address = access.scratch(OperationCodec.encodedLengthMax(operation));
        var _ = OperationCodec.encode(operation, address);
        return access.write(address, ShardAccessor.noSink());
    }

    private boolean writeAll(boolean onlyIfAllAbsent, String... keys) {
        OperationBatch batch = new OperationBatch();
        for (String key : keys) {
            batch.add(append(key));
        }
        return access.batches().writeAll(batch, onlyIfAllAbsent ? OperationFlags.IF_ABSENT : 0);
    }

    private void within(long number) {
        access.bindSession(new IdempotencySequencer(SESSION, number, 1));
    }

    private static @Nullable ErrorCode refusal(Runnable action) {
        try {
            action.run();
            return null;
        } catch (SynapException e) {
            return e.code();
        }
    }

    /** Leaves no free memory in the budget. */
    private void fill() {
        budget.change(1, EvictionPolicy.NOEVICTION);
        access.refreshClockAndBudget();
    }

    @Test
    void retriedRequestReturnsTheOriginalResultOfEachWrite() {
        for (int time = 0; time < 2; time++) {
            within(1);
            assertThat(write("a").number()).isEqualTo(1);
            assertThat(write("a").number()).isEqualTo(2);
            assertThat(write("b").number()).isEqualTo(1);
        }
        access.bindSession(null);
        assertThat(write("a").number()).isEqualTo(3);
        assertThat(write("a").number()).isEqualTo(4);
    }

    @Test
    void nearlyFullHeapRejectsNewIdempotencySessionsButStillServesExistingSessions() {
        for (int i = 1; i <= 256; i++) {
            access.bindSession(new IdempotencySequencer(new IdempotencySessionId(1, i), 1, 1));
            assertThat(write("a").applied()).isTrue();
        }
        try (FakeHeap heap = new FakeHeap()) {
            heap.collected(66, 0);
            within(1);
            assertThat(refusal(() -> write("a"))).isEqualTo(ErrorCode.TOO_MANY_SESSIONS);
            within(1);
            assertThat(refusal(() -> writeAll(false, "b", "a"))).isEqualTo(ErrorCode.TOO_MANY_SESSIONS);
            long shards = 1L << HashSlots.shardOf(Bytes.utf8("a").toArray());
            assertThat(refusal(() -> new IdempotentRequestExecutor(access)
                            .executeOnce(
                                    new IdempotencySequencer(SESSION, 1, 1), "c", shards, false, () -> new byte[0])))
                    .isEqualTo(ErrorCode.TOO_MANY_SESSIONS);
            within(1);
            assertThat(write("b").number()).isEqualTo(1);
            access.bindSession(new IdempotencySequencer(new IdempotencySessionId(1, 1), 1, 1));
            assertThat(write("a").deduplicated()).isTrue();
            access.bindSession(new IdempotencySequencer(new IdempotencySessionId(1, 2), 2, 1));
            assertThat(write("a").number()).isEqualTo(257);
            heap.collected(62, 0);
            within(2);
            assertThat(write("a").number()).isEqualTo(258);
        }
    }

    @Test
    void retryIsDeduplicatedEvenWhenMemoryIsFull() {
        within(1);
        assertThat(write("a").applied()).isTrue();
        within(2);
        assertThat(writeAll(true, "b", "c", "d")).isTrue();
        fill();
        within(1);
        assertThat(write("a").deduplicated()).isTrue();
        within(2);
        assertThat(writeAll(true, "b", "c", "d")).isTrue();
        within(3);
        assertThat(refusal(() -> write("x"))).isEqualTo(ErrorCode.OUT_OF_MEMORY);
        within(4);
        assertThat(refusal(() -> writeAll(false, "a", "x"))).isEqualTo(ErrorCode.OUT_OF_MEMORY);
    }

    @Test
    void atomicBatchWithAStaleSequenceNumberIsRejectedEntirely() {
        within(1);
        assertThat(writeAll(false, "a", "b")).isTrue();
        // Only the shard of one of them is so far ahead that it does not remember the number any more.
        within(IdempotencyLimits.WINDOW + 2L);
        assertThat(write("a").applied()).isTrue();
        within(2);
        assertThat(refusal(() -> writeAll(false, "b", "a"))).isEqualTo(ErrorCode.SESSION_NUMBER_PASSED);
        access.bindSession(null);
        assertThat(write("b").number()).isEqualTo(2);
        assertThat(write("a").number()).isEqualTo(3);
    }

    @Test
    void failedConditionalWriteIsDeduplicatedEvenWhenMemoryIsFull() {
        write("a");
        fill();
        within(1);
        assertThat(writeAll(true, "a", "b")).isFalse();
        var delete = new OperationWriter().begin(OperationType.DELETE, Bytes.utf8("a"));
        access.bindSession(null);
        assertThat(access.write(delete.end(), ShardAccessor.noSink()).applied()).isTrue();
        fill();
        within(1);
        assertThat(writeAll(true, "a", "b")).isFalse();
    }

    @Test
    void failedConditionalWriteIsReexecutedOnRetryIfSessionDoesNotRecordNoOps() {
        write("a");
        IdempotencySequencer first = new IdempotencySequencer(SESSION, 1, 1);
        first.setForgetsNoOps(true);
        access.bindSession(first);
        assertThat(writeAll(true, "a", "b")).isFalse();
        within(1);
        assertThat(writeAll(true, "b", "c")).isTrue();
        within(1);
        assertThat(writeAll(true, "b", "c")).isTrue();
    }

    @Test
    void batchMethodsThatBypassDeduplicationThrowDuringAnIdempotentRequest() {
        OperationBatch batch = new OperationBatch();
        batch.add(append("a"));
        within(1);
        assertThatThrownBy(() -> access.batches().applyLocked(batch)).isInstanceOf(IllegalStateException.class);
        assertThatThrownBy(() -> access.batches().flushAll(0)).isInstanceOf(IllegalStateException.class);
        assertThat(node.failure()).isNull();
    }

    @Test
    void requestWithTooManyOperationsIsRejected() {
        OperationBatch batch = new OperationBatch();
        for (int i = 0; i <= IdempotencyLimits.PART_MAX; i++) {
            batch.add(append("k" + i % 100));
        }
        within(1);
        assertThat(access.batches().writeAll(batch, 0)).isTrue();
        within(1);
        assertThat(access.batches().writeAll(batch, 0)).isTrue();
        batch.add(append("one more"));
        within(2);
        assertThat(refusal(() -> access.batches().writeAll(batch, 0))).isEqualTo(ErrorCode.INVALID_ARGUMENT);
        access.bindSession(null);
        assertThat(write("k0").number()).isEqualTo(657);
        assertThat(write("one more").number()).isEqualTo(1);
    }

    @Test
    void sequenceNumberReusedForAnotherCommandIsRejected() {
        within(1);
        assertThat(write("a").applied()).isTrue();
        within(1);
        OperationWriter writer = new OperationWriter();
        assertThatThrownBy(() -> access.write(
                        writer.begin(OperationType.DELETE, Bytes.utf8("a")).end(), ShardAccessor.noSink()))
                .hasMessageContaining("number 1 of this session was used for another command");
        within(2);
        assertThat(write("a").number()).isEqualTo(2);
    }
}
