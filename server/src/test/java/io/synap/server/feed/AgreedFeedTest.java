package io.synap.server.feed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.engine.Engine;
import io.synap.engine.EngineOptions;
import io.synap.engine.kv.AccessTracking;
import io.synap.engine.kv.EvictionPolicy;
import io.synap.protocol.operation.Bytes;
import io.synap.protocol.operation.KvOperation;
import io.synap.server.Eventually;
import io.synap.server.LateMajority;
import io.synap.server.node.Access;
import io.synap.server.node.MemoryBudget;
import io.synap.server.node.Node;
import io.synap.server.node.OperationBatch;
import java.time.Clock;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The feed of a leader, whose state is ahead of the commit index. */
final class AgreedFeedTest {
    private final Engine engine = new Engine(new EngineOptions(42, AccessTracking.NONE, 1 << 20));
    private final LateMajority.OfNode majority = new LateMajority.OfNode(engine);
    private final Node node = new Node(
            engine,
            majority.log(),
            true,
            new MemoryBudget(engine::usedBytes, 0, EvictionPolicy.NOEVICTION),
            Clock.systemUTC(),
            new SplittableRandom(1));
    private final ChangeFeed feed = new ChangeFeed(node, majority.persistence(), FeedLimits.DEFAULTS);

    @AfterEach
    void close() {
        feed.close();
        majority.close();
        engine.close();
    }

    private void increment() {
        OperationBatch batch = new OperationBatch();
        batch.add(new KvOperation.Increment(Bytes.utf8("n"), 1));
        Access access = node.newAccess();
        access.tick();
        access.write(batch.operation(0), Access.noSink());
        access.endBatch();
    }

    /** Reads the change of a key while its next one is uncommitted, and ends that wait with an action. */
    private CompletableFuture<ChangePage> readBeforeAgreement(Runnable action) {
        FeedPosition start = feed.now();
        increment();
        Eventually.until(majority::knowsAll);
        majority.hold();
        try {
            increment();
            CompletableFuture<ChangePage> page = feed.read(start, FeedNode.EVERYTHING, 1, 20_000);
            assertThatThrownBy(() -> page.get(200, TimeUnit.MILLISECONDS)).isInstanceOf(TimeoutException.class);
            action.run();
            return page;
        } finally {
            majority.release();
        }
    }

    @Test
    void aValueCountsAsReplacedOnceThatIsAgreedOn() {
        CompletableFuture<ChangePage> page = readBeforeAgreement(() -> {});

        assertThat(page.join().changes()).extracting(Change::detail).containsExactly(new Change.Detail.Superseded());
    }

    @Test
    void aDeposedLeaderDoesNotSayThatAValueWasReplaced() {
        CompletableFuture<ChangePage> page = readBeforeAgreement(majority::depose);

        feed.close();

        assertThat(page).isCompletedExceptionally();
    }
}
