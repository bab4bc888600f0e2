package io.synap.server.cluster.forwarding;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import io.synap.engine.EngineOptions;
import io.synap.engine.StorageEngine;
import io.synap.engine.kv.EvictionPolicy;
import io.synap.engine.kv.LruLfuMode;
import io.synap.protocol.HashSlots;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.KvOperation;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.OperationCodec;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.LogCapacity;
import io.synap.replication.log.LogPositionListener;
import io.synap.replication.log.WalRecordBuilder;
import io.synap.replication.log.WriteAheadLog;
import io.synap.server.core.node.DataMemoryBudget;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.MemberLink;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Both ends of a fence. The test commits the leader's entries, and delivers the messages. */
final class ReadFenceTest {
    private static final int SHARD = HashSlots.shardOf(Bytes.utf8("key").toArray());

    private final StorageEngine engine = new StorageEngine(new EngineOptions(1, LruLfuMode.NONE, 1 << 20));
    private final ManualCommitLog log = new ManualCommitLog();
    private final DataNode node = new DataNode(
            engine,
            log,
            new DataMemoryBudget(engine::usedBytes, 0, EvictionPolicy.NOEVICTION),
            Clock.systemUTC(),
            new SplittableRandom(1));
    private final RecordingLink link = new RecordingLink();
    private final EmbeddedChannel loop = new EmbeddedChannel();

    @BeforeEach
    void join() {
        node.setLeaderTracker(new LeaderTracker("n1", new SecureRandom(), System::nanoTime));
    }

    @AfterEach
    void close() {
        engine.close();
    }

    private void askLeader() {
        new ReadFenceResponder(node, Runnable::run).onMessage(link, ByteBuffer.allocate(0));
    }

    @Test
    void leaderAnswersReadIndexRequestOnlyAfterItsPendingWritesCommit() {
        ShardAccessor access = node.newAccessor();
        Operation operation = new KvOperation.Append(Bytes.utf8("key"), Bytes.utf8("v"));
        long address = access.scratch(OperationCodec.encodedLengthMax(operation));
        var _ = OperationCodec.encode(operation, address);
        var _ = access.write(address, ShardAccessor.noSink());

        askLeader();
        assertThat(link.sent).isEmpty();
        log.commit();

        assertThat(link.sent.getFirst().asLongBuffer().get(1 + SHARD))
                .isPositive()
                .isEqualTo(engine.sequenceForMetrics(SHARD));
    }

    @Test
    void formerLeaderDoesNotAnswerPendingReadIndexRequestAfterSteppingDown() {
        log.barrier = ++log.appended;
        askLeader();
        node.changeRole(ReplicationRole.REPLICA);
        log.commit();

        assertThat(link.sent).isEmpty();
        assertThat(link.closed)
                .as("the link still has to announce the handover")
                .isFalse();
    }

    @Test
    void concurrentFollowerReadsShareOneReadIndexRequestThatIsResentOnReconnect() {
        node.changeRole(ReplicationRole.REPLICA);
        ReadFence fence = new ReadFence(node, loop.eventLoop());
        fence.onOpen(link);
        CompletableFuture<Long> early = fence.request();
        loop.runPendingTasks();
        List<CompletableFuture<Long>> late = List.of(fence.request(), fence.request());
        loop.runPendingTasks();

        fence.onMessage(link, responseAt(1));
        fence.onClose(link);
        fence.onOpen(link);
        fence.onMessage(link, responseAt(2));

        assertThat(early).isCompletedWithValue(1L);
        assertThat(late).allSatisfy(each -> assertThat(each).isCompletedWithValue(2L));
        assertThat(link.sent).hasSize(3);
    }

    @Test
    void followerReadWaitsUntilFollowerHasAppliedUpToTheLeadersReadIndex() {
        node.changeRole(ReplicationRole.REPLICA);
        ReadFence fence = new ReadFence(node, loop.eventLoop());
        fence.onOpen(link);
        CompletableFuture<Long> passed = fence.request();
        loop.runPendingTasks();

        fence.onMessage(link, responseAt(1).putLong(Long.BYTES, 1));
        assertThat(passed).isNotDone();
        log.sequences = ShardSequenceVector.of(_ -> 1);
        loop.advanceTimeBy(1, TimeUnit.SECONDS);
        loop.runPendingTasks();

        assertThat(passed).isCompletedWithValue(1L);
    }

    private static ByteBuffer responseAt(long time) {
        return ByteBuffer.allocate(Long.BYTES * (1 + HashSlots.SHARDS)).putLong(0, time);
    }

    private static final class RecordingLink implements MemberLink {
        final List<ByteBuffer> sent = new ArrayList<>();
        boolean closed;

        @Override
        public String peer() {
            return "n2";
        }

        @Override
        public boolean send(Kind kind, byte[] message) {
            return sent.add(ByteBuffer.wrap(message));
        }

        @Override
        public boolean isWritable() {
            return true;
        }

        @Override
        public void close() {
            closed = true;
        }
    }

    private final class ManualCommitLog implements WriteAheadLog {
        long appended;
        long barrier;
        private final List<LogPositionListener> listeners = new ArrayList<>();
        private long committed;
        private ShardSequenceVector sequences = ShardSequenceVector.ZERO;

        void commit() {
            committed = appended;
            sequences = ShardSequenceVector.applied(engine);
            listeners.forEach(each -> each.reached(committed));
        }

        @Override
        public boolean hasCapacity(long bytes) {
            return true;
        }

        @Override
        public void whenCapacity(Runnable callback) {
            callback.run();
        }

        @Override
        public boolean failed() {
            return false;
        }

        @Override
        public LogCapacity capacity() {
            return LogCapacity.ENOUGH;
        }

        @Override
        public boolean hasDiskCapacity(long bytes) {
            return true;
        }

        @Override
        public long append(int shard, long sequence, long time, long operation, int length) {
            return ++appended;
        }

        @Override
        public long append(WalRecordBuilder record) {
            return ++appended;
        }

        @Override
        public long appendReplayed(WalRecordBuilder record) {
            return 0;
        }

        @Override
        public void endBatch() {}

        @Override
        public void requestSync() {}

        @Override
        public long readBarrier() {
            return barrier;
        }

        @Override
        public ShardSequenceVector sequences() {
            return sequences;
        }

        @Override
        public long synced() {
            return committed;
        }

        @Override
        public void onSynced(LogPositionListener listener) {
            listeners.add(listener);
        }
    }
}
