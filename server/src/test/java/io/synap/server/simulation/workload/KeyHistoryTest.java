package io.synap.server.simulation.workload;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class KeyHistoryTest {
    private final KeyHistory history = new KeyHistory(List.of("k"));

    @Test
    void checkerAcceptsAStaleReadOnlyDuringAConcurrentWrite() {
        succeeded(KeyOperation.set("k", "1"), 1, 4, "OK");
        succeeded(KeyOperation.get("k"), 2, 3, null);
        assertRejects(KeyOperation.get("k"), null);
    }

    @Test
    void checkerAcceptsAnUnknownWriteAppliedLateButRejectsItAppliedTwice() {
        unknown(KeyOperation.increment("k"), 1);
        succeeded(KeyOperation.get("k"), 2, 3, null);
        succeeded(KeyOperation.get("k"), 4, 5, "1");
        assertRejects(KeyOperation.get("k"), "2");
    }

    @Test
    void checkerRejectsAReadOfAFailedWrite() {
        unknown(KeyOperation.set("k", "1"), 1).fail(2);
        assertRejects(KeyOperation.get("k"), "1");
    }

    @Test
    void checkerRejectsAWriteAppliedAfterItWasFenced() {
        unknown(KeyOperation.set("k", "1"), 1).end = 2;
        succeeded(KeyOperation.get("k"), 3, 4, null);
        assertRejects(KeyOperation.get("k"), "1");
    }

    @Test
    void checkerRejectsAValueLostToAnEarlierDeleteOfAMissingKey() {
        succeeded(KeyOperation.delete("k"), 1, 2, 0L);
        succeeded(KeyOperation.set("k", "1"), 3, 4, "OK");
        assertRejects(KeyOperation.get("k"), null);
    }

    @Test
    void checkerRejectsAFailedCompareAndSetWhoseConditionHeld() {
        succeeded(KeyOperation.set("k", "1"), 1, 2, "OK");
        assertRejects(KeyOperation.compareAndSet("k", "1", "2"), null);
    }

    @Test
    void checkerRejectsAReorderedPipeline() {
        Request first = succeeded(KeyOperation.set("k", "1"), 1, 3, "OK");
        succeeded(KeyOperation.set("k", "2"), 2, 4, "OK").predecessor = first;
        assertRejects(KeyOperation.get("k"), "1");
    }

    @Test
    void checkerAcceptsOnlyOneLostItemPerUnknownPop() {
        unknown(KeyOperation.blockingPop("k", 1), 1);
        succeeded(KeyOperation.push("k", "a"), 2, 3, 1L);
        succeeded(KeyOperation.push("k", "b"), 4, 5, 1L);
        assertRejects(KeyOperation.range("k"), List.of());
    }

    @Test
    void checkerRejectsAnItemPoppedTwice() {
        succeeded(KeyOperation.push("k", "a"), 1, 2, 1L);
        succeeded(KeyOperation.pop("k"), 3, 4, "a");
        assertRejects(KeyOperation.blockingPop("k", 1), "a");
    }

    @Test
    void checkerRejectsAPartialTransaction() {
        succeeded(KeyOperation.setBoth("k", "l", "1"), 1, 2, "OK");
        unknown(KeyOperation.swapBoth("k", "l", "2", false), 3);
        assertRejects(KeyOperation.getBoth("k", "l"), List.of("2", "1"));
    }

    /** Asserts that the history is linearizable, and that one more reply violates that. */
    private void assertRejects(KeyOperation operation, @Nullable Object reply) {
        history.check();
        succeeded(operation, 100, 101, reply);
        assertThatThrownBy(history::check).hasMessageContaining("the history of k is not linearizable");
    }

    private Request succeeded(KeyOperation operation, long begin, long end, @Nullable Object reply) {
        Request request = unknown(operation, begin);
        request.succeed(reply, end);
        return request;
    }

    private Request unknown(KeyOperation operation, long begin) {
        Request request = new Request("client", operation.command(), begin);
        request.outcome = Request.Outcome.UNKNOWN;
        history.add(operation, request);
        return request;
    }
}
