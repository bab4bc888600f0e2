package io.synap.server.data.feed;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.EngineOptions;
import io.synap.engine.StorageEngine;
import io.synap.engine.kv.EvictionPolicy;
import io.synap.engine.kv.LruLfuMode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.KvOperation;
import io.synap.server.DelayedQuorum;
import io.synap.server.Eventually;
import io.synap.server.core.node.DataMemoryBudget;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.OperationBatch;
import io.synap.server.core.node.ShardAccessor;
import java.time.Clock;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The feed of a leader, whose reads need a confirmation by the quorum. */
final class QuorumReadChangeFeedTest {
    private final StorageEngine engine = new StorageEngine(new EngineOptions(42, LruLfuMode.NONE, 1 << 20));
    private final DelayedQuorum.OfNode majority = new DelayedQuorum.OfNode(engine, /* leaseNanos= */ 0);
    private final DataNode node = new DataNode(
            engine,
            majority.log(),
            new DataMemoryBudget(engine::usedBytes, 0, EvictionPolicy.NOEVICTION),
            Clock.systemUTC(),
            new SplittableRandom(1));
    private final ChangeFeed feed = new ChangeFeed(node, majority.persistence(), ChangeFeedLimits.DEFAULTS);

    @AfterEach
    void close() {
        feed.close();
        majority.close();
        engine.close();
    }

    private void increment() {
        OperationBatch batch = new OperationBatch();
        batch.add(new KvOperation.Increment(Bytes.utf8("n"), 1));
        ShardAccessor access = node.newAccessor();
        access.refreshClockAndBudget();
        access.write(batch.operation(0), ShardAccessor.noSink());
        access.endBatch();
    }

    @Test
    void subscribersShareOneConfirmationOfTheLeadership() {
        int subscribers = ChangeFeedLimits.DEFAULTS.catchUpsMax();
        CommitPositionRecorder recorder = new CommitPositionRecorder();
        ChangeFeedPosition start = feed.latestPosition();
        increment();
        Eventually.until(majority::knowsAll);
        majority.hold();
        try {
            for (int i = 0; i < subscribers; i++) {
                var _ = feed.subscribe(start, ChangeFeedFixture.EVERYTHING, recorder);
            }
        } finally {
            majority.release();
        }
        Eventually.until(() -> recorder.positions.size() == subscribers);
        // The feed's thread can start its wait before the last subscriber has arrived.
        assertThat(Set.copyOf(recorder.positions)).as("while they catch up").hasSizeLessThanOrEqualTo(2);

        recorder.positions.clear();
        increment();

        Eventually.until(() -> recorder.positions.size() == subscribers);
        assertThat(Set.copyOf(recorder.positions)).as("at the end of the log").hasSizeLessThanOrEqualTo(2);
    }

    /** Records the commit position at each delivery. Each confirmation of the leadership advances it. */
    private final class CommitPositionRecorder implements ChangeFeedListener {
        private final List<Long> positions = new CopyOnWriteArrayList<>();

        @Override
        public void changes(List<ChangeFeedEntry> changes) {
            positions.add(node.committedPosition());
        }

        @Override
        public void onGap(String cursor) {
            throw new AssertionError("a gap before " + cursor);
        }

        @Override
        public void onFailure(SynapException reason) {
            // Closing the feed fails its subscriptions. An earlier failure shows as a missing delivery.
        }
    }
}
