package io.synap.server.data.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.TextNode;
import io.synap.server.data.transaction.OpenTransactionRegistry.Owner;
import io.synap.server.data.transaction.OpenTransactionRegistry.Step;
import org.junit.jupiter.api.Test;

class OpenTransactionRegistryTest {
    private static final long START = 1_000_000;
    private static final Owner ANN = new Owner("ann", "ann", "ann", "c");
    private static final Step SMALL = new Step("kv.set", TextNode.valueOf("x"));
    /** Counts as slightly more than 2 MB. */
    private static final Step LARGE = new Step("kv.set", TextNode.valueOf("x".repeat(1_000_000)));

    private final OpenTransactionRegistry open = new OpenTransactionRegistry();

    @Test
    void anotherAccountCannotAccessAnOpenTransactionByUsingTheSameClientId() {
        open.begin(ANN, START);
        Owner bob = new Owner("bob", "bob", "bob", "c");
        assertThatThrownBy(() -> open.queueCommand(bob, SMALL, 10, START)).hasMessageContaining("has no transaction");
        assertThatThrownBy(() -> open.removeForExecution(bob, START)).hasMessageContaining("has no transaction");
        assertThat(open.removeForExecution(ANN, START).steps).isEmpty();
    }

    @Test
    void commandSentToTimedOutTransactionFailsAlsoAfterServerForgetsThatTransaction() {
        open.begin(ANN, START);
        open.queueCommand(ANN, SMALL, 10, START + OpenTransactionRegistry.IDLE_MILLIS - 1);
        long idle = START + 2 * OpenTransactionRegistry.IDLE_MILLIS;
        assertThatThrownBy(() -> open.queueCommand(ANN, SMALL, 10, idle)).hasMessageContaining("idle");
        long forgotten = idle + OpenTransactionRegistry.RETENTION_MILLIS;
        assertThatThrownBy(() -> open.queueCommand(ANN, SMALL, 10, forgotten))
                .hasMessageContaining("has no transaction");
    }

    @Test
    void transactionIsDiscardedWhenItsQueuedCommandsExceedTheCountOrSizeLimit() {
        open.begin(ANN, START);
        open.queueCommand(ANN, SMALL, 1, START);
        assertThatThrownBy(() -> open.queueCommand(ANN, SMALL, 1, START)).hasMessageContaining("at most");
        assertThatThrownBy(() -> open.removeForExecution(ANN, START)).hasMessageContaining("discarded");
        open.begin(ANN, START);
        open.queueCommand(ANN, LARGE, 10, START);
        open.queueCommand(ANN, LARGE, 10, START);
        assertThatThrownBy(() -> open.queueCommand(ANN, LARGE, 10, START)).hasMessageContaining("4 MiB");
    }

    @Test
    void memoryLimitIsGlobalAndTransactionCountLimitIsPerAccount() {
        for (int i = 0; i < OpenTransactionRegistry.OPEN_PER_ACCOUNT_MAX; i++) {
            open.begin(ofBob(i), START);
        }
        assertThatThrownBy(() -> open.begin(ofBob(-1), START)).hasMessageContaining("one account");
        open.begin(ANN, START);
        for (int i = 0; i < 16; i++) {
            open.queueCommand(ofBob(i), LARGE, 10, START);
        }
        assertThatThrownBy(() -> open.queueCommand(ofBob(16), LARGE, 10, START)).hasMessageContaining("32 MiB");
        open.discard(ofBob(0), START);
        open.queueCommand(ANN, LARGE, 10, START);
        assertThat(open.removeForExecution(ANN, START).steps).hasSize(1);
    }

    /** Each client has its own API key. */
    private static Owner ofBob(int client) {
        return new Owner("key" + client, "bob", "bob", "c" + client);
    }
}
