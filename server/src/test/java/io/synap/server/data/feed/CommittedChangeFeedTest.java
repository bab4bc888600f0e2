package io.synap.server.data.feed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.engine.EngineOptions;
import io.synap.engine.StorageEngine;
import io.synap.engine.kv.EvictionPolicy;
import io.synap.engine.kv.LruLfuMode;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.KvOperation;
import io.synap.server.DelayedQuorum;
import io.synap.server.Eventually;
import io.synap.server.core.node.DataMemoryBudget;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.OperationBatch;
import io.synap.server.core.node.ShardAccessor;
import java.time.Clock;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The feed of a leader, whose state is ahead of the commit index. */
final class CommittedChangeFeedTest {
    private final StorageEngine engine = new StorageEngine(new EngineOptions(42, LruLfuMode.NONE, 1 << 20));
    private final DelayedQuorum.OfNode majority = new DelayedQuorum.OfNode(engine);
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

    /** Reads the change of a key while its next one is uncommitted, and ends that wait with an action. */
    private CompletableFuture<ChangeFeedPage> readBeforeCommit(int limit, Runnable action) {
        ChangeFeedPosition start = feed.latestPosition();
        increment();
        Eventually.until(majority::knowsAll);
        majority.hold();
        try {
            increment();
            CompletableFuture<ChangeFeedPage> page = feed.read(start, ChangeFeedFixture.EVERYTHING, limit, 20_000);
            assertThatThrownBy(() -> page.get(200, TimeUnit.MILLISECONDS)).isInstanceOf(TimeoutException.class);
            action.run();
            return page;
        } finally {
            majority.release();
        }
    }

    @Test
    void readingAnOlderChangeOfAKeyWaitsUntilItsLatestWriteIsCommitted() {
        CompletableFuture<ChangeFeedPage> page = readBeforeCommit(1, () -> {});

        assertThat(page.join().changes())
                .extracting(ChangeFeedEntry::detail)
                .containsExactly(new ChangeFeedEntry.Detail.Superseded());
    }

    @Test
    void feedClosesAtOnceAndReturnsNoDataWhileItWaitsForACommit() {
        // The page is not full, so the feed reaches the end of the log and has no further work.
        CompletableFuture<ChangeFeedPage> page = readBeforeCommit(
                2, () -> assertThat(CompletableFuture.runAsync(feed::close)).succeedsWithin(4, TimeUnit.SECONDS));

        assertThat(page).isCompletedExceptionally();
    }

    @Test
    void feedReadWaitingForAnUncommittedWriteReturnsNoDataIfLeaderStepsDown() {
        CompletableFuture<ChangeFeedPage> page = readBeforeCommit(1, majority::depose);

        feed.close();

        assertThat(page).isCompletedExceptionally();
    }
}
