package io.synap.server.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.synap.client.SynapClient;
import io.synap.client.codec.Codec;
import io.synap.client.collection.Scored;
import io.synap.client.error.FailedCondition;
import io.synap.client.error.FailedStep;
import io.synap.client.error.SynapClientException;
import io.synap.client.queue.BatchFailureException;
import io.synap.client.queue.QueueSettings;
import io.synap.client.room.From;
import io.synap.client.room.GroupSettings;
import io.synap.client.room.NewEvent;
import io.synap.client.room.RoomEvent;
import io.synap.client.room.SharedGroupSettings;
import io.synap.client.transaction.Condition;
import io.synap.client.transaction.Transaction;
import io.synap.client.transport.Caller;
import io.synap.client.work.PermanentFailureException;
import io.synap.client.work.Worker;
import io.synap.client.work.WorkerListener;
import io.synap.server.Eventually;
import io.synap.server.testkit.TestServer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the transactions of the Java client, also in the handlers of workers. */
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class TransactionClientTest {
    private static final byte[] NOT_TEXT = {-1};

    private final TestServer server = TestServer.inMemory();
    private final SynapClient client = server.client();

    /** Records all that a worker reports. Thread-safe. */
    private static final class Reports implements WorkerListener {
        private final Queue<Throwable> reasons = new ConcurrentLinkedQueue<>();

        @Override
        public void handlerFailed(List<?> items, Throwable reason) {
            reasons.add(reason);
        }

        @Override
        public void notSettled(Object item, Throwable reason) {
            reasons.add(reason);
        }
    }

    @AfterAll
    void stop() {
        client.close();
        server.close();
    }

    @Test
    void stepsOfAllFamiliesHaveTypedResults() {
        Caller.await(client.topics().create("all:topic", 1));
        Transaction transaction = client.transaction();
        var _ = transaction.kv().setAll(Map.of("all:null", "null", "all:quoted", "\"a\""));
        var texts = transaction.kv().getAll(List.of("all:null", "all:quoted", "all:missing"));
        var _ = transaction.hashes(Codec.bytes()).put("all:hash", "a", NOT_TEXT);
        var field = transaction.hashes(Codec.bytes()).get("all:hash", "a");
        var _ = transaction.sortedSets(Codec.text()).put("all:scores", "ada", 1.5);
        var scores = transaction.sortedSets(Codec.text()).range("all:scores", 0, -1);
        var _ = transaction.queues().create("all");
        var message = transaction.queues().publish("all", "job");
        var _ = transaction.rooms().create("all:room");
        var event = transaction.rooms().publish("all:room", "sold");
        var produced = transaction.topics().publish("all:topic", NewEvent.of("sold"));
        var _ = transaction.pubsub().publish("all", "done");

        transaction.commitAndWait();

        assertThat(Caller.await(texts)).isEqualTo(Map.of("all:null", "null", "all:quoted", "\"a\""));
        assertThat(Caller.await(field).orElseThrow()).isEqualTo(NOT_TEXT);
        assertThat(Caller.await(scores)).containsExactly(new Scored<>("ada", 1.5));
        assertThat(Caller.await(message).duplicate()).isFalse();
        assertThat(Caller.await(event).offset()).isZero();
        assertThat(Caller.await(produced).offset()).isZero();
    }

    @Test
    void failedStepIsNamedAndLeavesNoChange() {
        Transaction transaction = client.transaction();
        var first = transaction.kv().set("failed", "sold");
        var _ = transaction.queues().publish("failed", "job");

        SynapClientException error = catchThrowableOfType(SynapClientException.class, transaction::commitAndWait);

        assertThat(error.code()).isEqualTo("QUEUE_NOT_FOUND");
        assertThat(error.failedStep()).contains(new FailedStep(1, "queue.publish", OptionalInt.empty()));
        assertThat(first).isCompletedExceptionally();
        assertThat(client.kv().blocking().get("failed")).isEmpty();
    }

    @Test
    void abortSaysWhichConditionHasFailed() {
        client.kv().blocking().set("stock", "5");
        Caller.await(client.hashes(Codec.bytes()).put("stock:hash", "a", NOT_TEXT));
        Transaction late = incrementWithConditionsThatHold();
        late.require(Condition.key("stock").isAtMost(5));
        Transaction watching = incrementWithConditionsThatHold();
        watching.watch("stock:missing", 3);

        assertThat(failedCondition(late))
                .contains(new FailedCondition(
                        "at_most", OptionalInt.of(6), "stock", Optional.empty(), OptionalLong.empty()));
        assertThat(failedCondition(watching))
                .contains(new FailedCondition(
                        "watch", OptionalInt.empty(), "stock:missing", Optional.empty(), OptionalLong.of(0)));
        incrementWithConditionsThatHold().commitAndWait();
        assertThat(client.kv().blocking().get("stock")).contains("6");
    }

    private Transaction incrementWithConditionsThatHold() {
        Transaction transaction = client.transaction();
        transaction.require(Condition.key("stock").isEqualTo("5"));
        transaction.require(Condition.key("stock").isAtLeast(5));
        transaction.require(Condition.key("stock").isPresent());
        transaction.require(Condition.field("stock:hash", "a").isEqualTo(NOT_TEXT, Codec.bytes()));
        transaction.require(Condition.field("stock:hash", "b").isAbsent());
        var _ = transaction.kv().increment("stock");
        return transaction;
    }

    private static Optional<FailedCondition> failedCondition(Transaction transaction) {
        return catchThrowableOfType(SynapClientException.class, transaction::commitAndWait)
                .failedCondition();
    }

    @Test
    void waitingForAStepBeforeTheCommitFailsInsteadOfBlocking() {
        Transaction transaction = client.transaction();
        var sum = transaction.kv().increment("early");

        assertThatIllegalStateException().isThrownBy(sum.toCompletableFuture()::join);
        assertThatIllegalStateException().isThrownBy(transaction.kv()::blocking);
        transaction.commitAndWait();
        assertThatIllegalStateException().isThrownBy(transaction::commitAndWait);
        assertThat(Caller.await(sum)).isOne();
    }

    @Test
    void workerDoesNotSettleAgainWhatATransactionHasAcknowledged() {
        Transaction setup = client.transaction();
        var _ = setup.queues().create("pay");
        var _ = setup.queues().publish("pay", "job");
        var _ = setup.rooms().create("pay");
        var _ = setup.rooms().publish("pay", "event");
        var _ = setup.rooms().group("pay", "g").create(From.first(), SharedGroupSettings.unchanged());
        setup.commitAndWait();
        Reports reports = new Reports();

        try (Worker _ = client.queues().worker("pay").listener(reports).handle(delivery -> {
                    Transaction transaction = client.transaction();
                    var _ = transaction.kv().increment("paid");
                    var _ = transaction.queues().ack(delivery);
                    transaction.commitAndWait();
                });
                Worker _ = client.rooms().worker("pay", "g").listener(reports).handleAsync(delivery -> {
                    Transaction transaction = client.transaction();
                    var _ = transaction.kv().increment("paid");
                    var _ = transaction.rooms().group("pay", "g").ack(delivery);
                    return transaction.commit();
                })) {
            Eventually.until(() -> client.kv().blocking().get("paid").equals(Optional.of("2")));
        }

        assertThat(reports.reasons).isEmpty();
    }

    @Test
    void messageIsUnacknowledgedAfterAnAbort() {
        client.queues().blocking().create("aborts", QueueSettings.none().maxDeliveries(1));
        client.queues().blocking().publish("aborts", "job");

        try (Worker _ = client.queues()
                .worker("aborts")
                .lease(Duration.ofHours(1))
                .listener(new Reports())
                .handle(delivery -> {
                    Transaction transaction = client.transaction();
                    var _ = transaction.queues().ack(delivery);
                    transaction.require(Condition.key("aborts").isPresent());
                    transaction.commitAndWait();
                })) {
            Eventually.until(() -> client.queues().blocking().stats("aborts").deadLetters() == 1);
        }
    }

    @Test
    void orderedWorkerMixesItsCommitsWithThoseOfTransactions() {
        createGroup("mixed", 300);
        Reports reports = new Reports();

        try (Worker _ = client.rooms().orderedWorker("mixed").listener(reports).handle(event -> {
            if (event.offset() % 3 == 0) {
                record(event);
            }
        })) {
            assertThat(recordedAtOffset("mixed", 300))
                    .isEqualTo(IntStream.range(0, 100).mapToObj(i -> "" + 3 * i).toList());
        }

        assertThat(reports.reasons).isEmpty();
    }

    @Test
    void orderedWorkerSkipsTheEventsThatAnotherMemberHasCommitted() throws InterruptedException {
        createGroup("skips", 4);
        CountDownLatch started = new CountDownLatch(1);
        CountDownLatch overtaken = new CountDownLatch(1);

        try (Worker _ = client.rooms().orderedWorker("skips").member("a").handle(event -> {
            started.countDown();
            overtaken.await();
            record(event);
        })) {
            started.await();
            Caller.await(client.groups().commit(client.groups().blocking().assignment("skips", "a"), Map.of(0, 2L)));
            overtaken.countDown();

            assertThat(recordedAtOffset("skips", 4)).containsExactly("2", "3");
        }
    }

    /** A handler's reaction to a transaction that settles its item and aborts. */
    enum Handling {
        IN_FLIGHT(true),
        FAILED_UNOBSERVED(true),
        NEVER_COMMITTED(true),
        CAUGHT(true),
        RECOVERED(true),
        SETTLED_AFTERWARDS(false),
        REPLACED(false);

        private final boolean failsAttempt;

        Handling(boolean failsAttempt) {
            this.failsAttempt = failsAttempt;
        }
    }

    private void handle(Handling handling, Consumer<Transaction> settle) throws InterruptedException {
        Transaction aborting = client.transaction();
        settle.accept(aborting);
        aborting.require(Condition.key("never set").isPresent());
        switch (handling) {
            case IN_FLIGHT -> {
                var _ = aborting.commit();
            }
            case FAILED_UNOBSERVED -> {
                CountDownLatch ended = new CountDownLatch(1);
                var _ = aborting.commit().whenComplete((done, failure) -> ended.countDown());
                ended.await();
            }
            case NEVER_COMMITTED -> {}
            case CAUGHT -> assertThat(failedCondition(aborting)).isPresent();
            case RECOVERED ->
                Caller.await(aborting.commit().thenApply(done -> true).exceptionally(failure -> false));
            case SETTLED_AFTERWARDS -> {
                assertThat(failedCondition(aborting)).isPresent();
                Transaction other = client.transaction();
                settle.accept(other);
                other.commitAndWait();
            }
            case REPLACED -> {
                Transaction other = client.transaction();
                settle.accept(other);
                var _ = other.commit();
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void attemptFailsUnlessOneOfItsTransactionsCommits(Handling handling) throws InterruptedException {
        String name = handling.name();
        String shared = name + ":shared";
        createGroup(name, 1);
        client.queues().blocking().create(name, QueueSettings.none().maxDeliveries(1));
        client.queues().blocking().publish(name, "job");
        Caller.await(client.rooms().group(name, shared).create(From.first(), SharedGroupSettings.unchanged()));
        Reports reports = new Reports();
        CountDownLatch handled = new CountDownLatch(3);
        Set<String> started = ConcurrentHashMap.newKeySet();
        BiConsumer<String, Consumer<Transaction>> firstAttempt = (worker, settle) -> {
            if (started.add(worker)) {
                assertThatNoException().isThrownBy(() -> handle(handling, settle));
                handled.countDown();
            }
        };

        try (Worker _ = client.queues()
                        .worker(name)
                        .listener(reports)
                        .handle(delivery -> firstAttempt.accept("queue", transaction -> {
                            var _ = transaction.queues().ack(delivery);
                        }));
                Worker _ = client.rooms()
                        .worker(name, shared)
                        .listener(reports)
                        .handle(delivery -> firstAttempt.accept("shared", transaction -> {
                            var _ = transaction.rooms().group(name, shared).ack(delivery);
                        }));
                Worker _ = client.rooms()
                        .orderedWorker(name)
                        .listener(reports)
                        .handle(event ->
                                firstAttempt.accept("ordered", transaction -> transaction.commitOffset(event)))) {
            handled.await();
            assertThat(recordedAtOffset(name, 1)).isEmpty();
        }

        assertThat(reports.reasons).hasSize(handling.failsAttempt ? 3 : 0);
        assertThat(client.queues().blocking().stats(name).deadLetters()).isEqualTo(handling.failsAttempt ? 1 : 0);
    }

    @Test
    void partialFailureOfABatchDoesNotAcknowledgeAMessageWhoseTransactionAborts() {
        client.queues().blocking().create("batch", QueueSettings.none().maxDeliveries(1));
        client.queues().blocking().publish("batch", "a");
        client.queues().blocking().publish("batch", "b");
        Reports reports = new Reports();

        try (Worker _ = client.queues().worker("batch").listener(reports).handleBatch(2, Duration.ofHours(1), batch -> {
            handle(Handling.IN_FLIGHT, transaction -> {
                var _ = transaction.queues().ack(batch.getFirst());
            });
            throw new BatchFailureException("the last one has failed", List.of(batch.getLast()));
        })) {
            Eventually.until(() -> !reports.reasons.isEmpty());
        }

        assertThat(client.queues().blocking().stats("batch").deadLetters()).isEqualTo(2);
    }

    @Test
    void transactionThatOutlivesItsHandlerCannotMoveTheOffsetBack() {
        createGroup("outlived", 4);
        Transaction late = client.transaction();
        var _ = late.lists(Codec.text()).addLast("outlived:seen", List.of("late"));

        try (Worker _ = client.rooms().orderedWorker("outlived").handle(event -> {
            if (event.offset() == 0) {
                late.commitOffset(event);
                throw new PermanentFailureException("skipped");
            }
        })) {
            assertThat(recordedAtOffset("outlived", 4)).isEmpty();

            assertThat(catchThrowableOfType(SynapClientException.class, late::commitAndWait))
                    .isNotNull();
            assertThat(recordedAtOffset("outlived", 4)).isEmpty();
        }
    }

    private void createGroup(String name, int events) {
        Transaction setup = client.transaction();
        var _ = setup.rooms().create(name);
        for (int i = 0; i < events; i++) {
            var _ = setup.rooms().publish(name, "" + i);
        }
        setup.commitAndWait();
        client.groups().blocking().create(name, GroupSettings.ofRoom(name));
    }

    private void record(RoomEvent<String> event) {
        Transaction transaction = client.transaction();
        var _ = transaction.lists(Codec.text()).addLast(event.room() + ":seen", List.of(event.value()));
        transaction.commitOffset(event);
        transaction.commitAndWait();
    }

    private List<String> recordedAtOffset(String group, long offset) {
        Eventually.until(() -> client.groups()
                .blocking()
                .offsets(group)
                .getFirst()
                .committedOffset()
                .equals(OptionalLong.of(offset)));
        return Caller.await(client.lists(Codec.text()).range(group + ":seen", 0, -1));
    }
}
