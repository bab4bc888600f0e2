package io.synap.server.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.client.codec.Codec;
import io.synap.client.room.From;
import io.synap.client.room.GroupDelivery;
import io.synap.client.room.GroupSettings;
import io.synap.client.room.RoomEvent;
import io.synap.client.room.SharedGroup;
import io.synap.client.room.SharedGroupSettings;
import io.synap.client.room.Trim;
import io.synap.client.transport.CallObserver;
import io.synap.client.transport.Command;
import io.synap.client.work.Worker;
import io.synap.client.work.WorkerListener;
import io.synap.server.Eventually;
import io.synap.server.testkit.TestServer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.logging.Logger;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a partition has one owner at a time, and what happens to undecodable events. */
@Timeout(value = 120, unit = TimeUnit.SECONDS)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class OrderedWorkerTest {
    /** A text codec that fails to decode the value "poison". */
    private static final Codec<String> PICKY = new Codec<>() {
        @Override
        public byte[] encode(String value) {
            return Codec.text().encode(value);
        }

        @Override
        public String decode(byte[] bytes) {
            String text = Codec.text().decode(bytes);
            if (text.equals("poison")) {
                throw new NoClassDefFoundError("com/acme/Order");
            }
            return text;
        }
    };

    private final TestServer server = TestServer.inMemory();
    private final SynapClient client = server.client();
    private final SynapClient other = server.client();

    /** Records the items whose handler failed. Thread-safe. */
    private static final class Failures implements WorkerListener {
        private final Queue<Object> items = new ConcurrentLinkedQueue<>();

        @Override
        public void handlerFailed(List<?> failed, Throwable reason) {
            items.addAll(failed);
        }
    }

    /** Delays each commit until more events were handled, to simulate slow commits under load. Thread-safe. */
    private static final class SlowCommits implements CallObserver {
        private long handled;
        private boolean over;

        synchronized void handled() {
            handled++;
            notifyAll();
        }

        synchronized void end() {
            over = true;
            notifyAll();
        }

        /** Waits until others have handled so many events. */
        synchronized void awaitMore(int events) throws InterruptedException {
            long enough = handled + events;
            while (handled < enough && !over) {
                wait();
            }
        }

        @Override
        public Ending began(Command command) {
            if (command.name().equals("group.commit")) {
                try {
                    // More than there are partitions: then a handler has finished one and started the next.
                    awaitMore(5);
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                }
            }
            return failure -> {};
        }
    }

    @AfterAll
    void end() {
        client.close();
        other.close();
        server.close();
    }

    private void topic(String topic, int partitions, int events) {
        client.topics().blocking().create(topic, partitions);
        client.groups().blocking().create(topic, GroupSettings.ofTopic(topic));
        for (int partition = 0; partition < partitions; partition++) {
            for (int i = 0; i < events; i++) {
                client.rooms().blocking().publish(topic + "/" + partition, "e" + i);
            }
        }
    }

    private long lag(String group) {
        return client.groups().blocking().info(group).consumerLag();
    }

    @Test
    void partitionIsReassignedOnlyAfterInFlightEventCompletes() throws Exception {
        topic("handed", 2, 5);
        Map<String, List<String>> handled = new ConcurrentHashMap<>();
        CountDownLatch running = new CountDownLatch(2);
        CountDownLatch go = new CountDownLatch(1);
        try (Worker _ = client.rooms().orderedWorker("handed").member("a").handle(event -> {
            running.countDown();
            go.await();
            note(handled, event, "a");
        })) {
            assertThat(running.await(60, TimeUnit.SECONDS)).isTrue();
            try (Worker second =
                    other.rooms().orderedWorker("handed").member("b").handle(event -> note(handled, event, "b"))) {
                Eventually.until(() ->
                        client.groups().blocking().info("handed").members().size() == 2);
                assertThat(client.groups().blocking().assignment("handed", "b").partitions())
                        .as("the first has not released one")
                        .isEmpty();
                go.countDown();
                // The first continues with its partition until it learns that another worker shall own it.
                AtomicInteger next = new AtomicInteger(5);
                Eventually.until(() -> {
                    client.rooms().blocking().publish("handed/1", "e" + next.getAndIncrement());
                    client.rooms().blocking().publish("handed/0", "e" + (next.get() - 1));
                    return second.figures().handled() > 0;
                });
                Eventually.until(() -> lag("handed") == 0);
            }
        }
        for (List<String> each : handled.values()) {
            List<String> members = each.stream().map(one -> one.substring(0, 1)).toList();
            assertThat(members).as("one member after the other").isSorted().startsWith("a");
            assertThat(each.stream().map(one -> one.substring(2)))
                    .containsExactlyElementsOf(IntStream.range(0, each.size())
                            .mapToObj(i -> "e" + i)
                            .toList());
        }
    }

    private static void note(Map<String, List<String>> handled, RoomEvent<String> event, String member) {
        handled.compute(event.room(), (room, before) -> {
            List<String> all = before == null ? new ArrayList<>() : before;
            all.add(member + " " + event.value());
            return all;
        });
    }

    @Test
    void partitionIsReassignedWhileOtherPartitionsAreBusy() {
        topic("busy", 4, 5);
        Map<String, List<Long>> handled = new ConcurrentHashMap<>();
        SlowCommits commits = new SlowCommits();
        try (SynapClient slow = SynapClient.connect(new ClientOptions()
                        .endpoint("127.0.0.1:" + server.httpPort())
                        .observer(commits));
                Worker first = slow.rooms()
                        .orderedWorker("busy")
                        .member("a")
                        .sessionTimeout(Duration.ofMinutes(5))
                        .handle(event -> {
                            // There is always more to do.
                            client.rooms().blocking().publish(event.room(), "more");
                            if (event.room().matches("busy/[13]")) {
                                // These go to the other member, with an event in hand.
                                commits.awaitMore(50);
                            }
                            note(handled, event);
                            commits.handled();
                        })) {
            try {
                Eventually.until(() -> first.figures().handled() > 20);
                try (Worker second =
                        other.rooms().orderedWorker("busy").member("b").handle(event -> note(handled, event))) {
                    Eventually.until(() -> second.figures().handled() > 0);
                }
            } finally {
                commits.end();
            }
        }
        assertThat(handled)
                .hasSize(4)
                .allSatisfy((room, offsets) -> assertThat(offsets)
                        .as("what was handled was committed before")
                        .containsExactlyElementsOf(
                                LongStream.range(0, offsets.size()).boxed().toList()));
    }

    private static void note(Map<String, List<Long>> handled, RoomEvent<String> event) {
        handled.computeIfAbsent(event.room(), room -> new CopyOnWriteArrayList<>())
                .add(event.offset());
    }

    @Test
    void workerHandlesNoFurtherEventsOnceCloseIsCalled() throws Exception {
        topic("closed", 1, 50);
        Queue<String> handled = new ConcurrentLinkedQueue<>();
        CompletableFuture<Worker> started = new CompletableFuture<>();
        Worker worker = client.rooms().orderedWorker("closed").handle(event -> {
            handled.add(event.value());
            started.get().close();
        });
        started.complete(worker);
        worker.ended().toCompletableFuture().get(60, TimeUnit.SECONDS);
        assertThat(handled).containsExactly("e0");
        assertThat(lag("closed")).isEqualTo(49);
    }

    @Test
    void workerIsFencedWhenAnotherWorkerJoinsWithTheSameMemberId() throws Exception {
        topic("named", 2, 0);
        Map<String, List<String>> handled = new ConcurrentHashMap<>();
        Worker first = client.rooms().orderedWorker("named").member("m").handle(event -> note(handled, event, "1"));
        client.rooms().blocking().publish("named/0", "before");
        Eventually.until(() -> lag("named") == 0);
        try (Worker second =
                other.rooms().orderedWorker("named").member("m").handle(event -> note(handled, event, "2"))) {
            assertThatThrownBy(() -> first.ended().toCompletableFuture().get(60, TimeUnit.SECONDS))
                    .rootCause()
                    .hasMessageContaining("MEMBER_REPLACED");
            client.rooms().blocking().publish("named/0", "behind");
            Eventually.until(() -> lag("named") == 0);
            assertThat(second.isRunning()).isTrue();
        }
        first.close();
        assertThat(handled).containsExactly(Map.entry("named/0", List.of("1 before", "2 behind")));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void workerRestartedBeforeHandlingAnyEventResumesAtItsOriginalStartOffset(boolean atNext) {
        String group = "restarted-" + atNext;
        String room = group + "/0";
        From start = atNext ? From.next() : From.last();
        topic(group, 1, 2);
        try (Worker _ = client.rooms()
                .orderedWorker(group)
                .startAt(start)
                .listener(new Failures())
                .handle(_ -> {
                    throw new IllegalStateException("the database is down");
                })) {
            awaitSubscribers(room, 1);
        }
        awaitSubscribers(room, 0);
        client.rooms().blocking().publish(room, "e2");
        client.rooms().blocking().publish(room, "e3");
        Queue<String> handled = new ConcurrentLinkedQueue<>();
        try (Worker _ = client.rooms().orderedWorker(group).startAt(start).handle(each -> handled.add(each.value()))) {
            awaitSubscribers(room, 1);
            client.rooms().blocking().publish(room, "e4");
            Eventually.until(() -> handled.contains("e4"));
        }
        assertThat(String.join(" ", handled)).isEqualTo(atNext ? "e2 e3 e4" : "e1 e2 e3 e4");
    }

    private void awaitSubscribers(String room, int count) {
        Eventually.until(() -> client.rooms().blocking().stats(room).subscribers() == count);
    }

    @Test
    void startOffsetIsCommittedEvenForAPartitionReassignedDuringWorkerStartup() {
        topic("started", 2, 3);
        CountDownLatch rebalanced = new CountDownLatch(1);
        // The worker has joined, and its first commit has a stale generation.
        CallObserver rebalancing = command -> {
            if (command.name().equals("group.offsets") && rebalanced.getCount() > 0) {
                var _ = client.groups().blocking().join("started", "b");
                rebalanced.countDown();
            }
            return failure -> {};
        };
        try (SynapClient observed = SynapClient.connect(new ClientOptions()
                        .endpoint("127.0.0.1:" + server.httpPort())
                        .observer(rebalancing));
                Worker _ = observed.rooms()
                        .orderedWorker("started")
                        .member("a")
                        .startAt(From.next())
                        .handle(_ -> {})) {
            Eventually.until(() -> rebalanced.getCount() == 0
                    && !client.groups()
                            .blocking()
                            .assignment("started", "b")
                            .partitions()
                            .isEmpty());
            assertThat(client.groups().blocking().offsets("started"))
                    .hasSize(2)
                    .allSatisfy(each -> assertThat(each.committedOffset()).hasValue(3));
        }
    }

    @Test
    void runningWorkerReprocessesEventsAfterOffsetReset() {
        topic("reset", 1, 3);
        Queue<String> handled = new ConcurrentLinkedQueue<>();
        try (Worker _ = client.rooms().orderedWorker("reset").handle(event -> handled.add(event.value()))) {
            Eventually.until(() -> lag("reset") == 0);
            client.groups().blocking().reset("reset", Map.of(0, 1L));
            Eventually.until(() -> handled.size() == 5);
            Eventually.until(() -> lag("reset") == 0);
        }
        assertThat(handled).containsExactly("e0", "e1", "e2", "e1", "e2");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void finalCommitOfRevokedPartitionDoesNotOverwriteAnOffsetReset(boolean seesRevocationFirst) throws Exception {
        String group = "reset-revoked-" + seesRevocationFirst;
        topic(group, 2, 5);
        CountDownLatch running = new CountDownLatch(2);
        CountDownLatch go = new CountDownLatch(1);
        AtomicInteger offsetReads = new AtomicInteger();
        CallObserver counting = command -> {
            if (command.name().equals("group.offsets")) {
                offsetReads.incrementAndGet();
            }
            return failure -> {};
        };
        Map<String, List<Long>> handled = new ConcurrentHashMap<>();
        try (SynapClient counted = SynapClient.connect(new ClientOptions()
                        .endpoint("127.0.0.1:" + server.httpPort())
                        .observer(counting));
                Worker _ = counted.rooms().orderedWorker(group).member("a").handle(_ -> {
                    running.countDown();
                    go.await();
                })) {
            running.await();
            int before = offsetReads.get();
            try (Worker _ = other.rooms().orderedWorker(group).member("b").handle(event -> note(handled, event))) {
                Eventually.until(() -> seesRevocationFirst
                        ? offsetReads.get() > before
                        : client.groups().blocking().info(group).members().size() == 2);
                client.groups().blocking().reset(group, Map.of(0, 3L, 1, 3L));
                go.countDown();
                Eventually.until(() -> lag(group) == 0);
            }
        }
        assertThat(handled.values()).containsExactly(List.of(3L, 4L));
    }

    @Test
    void undecodableEventIsRetriedAndSkippedOnlyAfterItsAttempts() {
        topic("picky", 1, 0);
        for (String each : List.of("one", "poison", "two")) {
            client.rooms().blocking().publish("picky/0", each);
        }
        Failures failures = new Failures();
        Queue<String> handled = new ConcurrentLinkedQueue<>();
        try (Worker _ = client.rooms(PICKY)
                .orderedWorker("picky")
                .attempts(2)
                .listener(failures)
                .handle(event -> handled.add(event.value()))) {
            Eventually.until(() -> lag("picky") == 0);
        }
        assertThat(handled).containsExactly("one", "two");
        assertThat(failures.items).hasSize(2);
        assertThat(((RoomEvent<?>) failures.items.element()).value())
                .isEqualTo(Codec.text().encode("poison"));
    }

    @Test
    void workerOfARedisStyleConsumerGroupDeadLettersAnUndecodableEvent() {
        client.rooms().blocking().create("shared");
        SharedGroup<String> group = client.rooms().group("shared", "g");
        group.blocking().create(From.first(), SharedGroupSettings.unchanged().maxDeliveries(3));
        for (String each : List.of("one", "poison", "two")) {
            client.rooms().blocking().publish("shared", each);
        }
        Failures failures = new Failures();
        Queue<String> handled = new ConcurrentLinkedQueue<>();
        try (Worker worker = client.rooms(PICKY)
                .worker("shared", "g")
                .listener(failures)
                .handle(each -> handled.add(each.value()))) {
            Eventually.until(() -> group.blocking().info().counts().acked() == 2
                    && group.blocking().info().deadLetters() == 1);
            assertThat(worker.isRunning()).isTrue();
        }
        assertThat(handled).containsExactly("one", "two");
        assertThat(((GroupDelivery<?>) failures.items.element()).event().offset())
                .isEqualTo(1);
        assertThat(group.blocking().deadLetter(1).lastError()).get().asString().contains("CODEC_FAILED");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void stoppingAConsumerDoesNotCommitTheOffsetOfAnEventWhoseHandlerWasInterrupted(boolean rethrows) throws Exception {
        String group = "stopped-" + rethrows;
        topic(group, 1, 1);
        CountDownLatch running = new CountDownLatch(1);
        CountDownLatch polling = new CountDownLatch(1);
        CountDownLatch go = new CountDownLatch(1);
        // The worker's own thread is in a call, so it learns of the stop after the handler.
        CallObserver slowPolls = command -> {
            if (running.getCount() == 0 && command.name().equals("group.assignment")) {
                polling.countDown();
                Eventually.until(() -> go.getCount() == 0);
            }
            return failure -> {};
        };
        try (SynapClient slow = SynapClient.connect(
                new ClientOptions().endpoint("127.0.0.1:" + server.httpPort()).observer(slowPolls))) {
            Worker worker = slow.rooms().orderedWorker(group).attempts(1).handle(_ -> {
                running.countDown();
                try {
                    new CountDownLatch(1).await();
                } catch (InterruptedException e) {
                    if (rethrows) {
                        throw e;
                    }
                    Thread.currentThread().interrupt();
                }
            });
            polling.await();
            worker.stop();
            Eventually.until(() -> worker.figures().running() == 0);
            go.countDown();
            worker.ended().toCompletableFuture().get();
        }
        assertThat(lag(group)).isOne();
    }

    @Test
    void workerLogsThatEventsWereTrimmedBeforeItConsumedThem() {
        topic("trimmed", 1, 5);
        client.groups().blocking().reset("trimmed", Map.of(0, 1L));
        client.rooms().blocking().trim("trimmed/0", new Trim.KeepEvents(1));
        Queue<String> logged = new ConcurrentLinkedQueue<>();
        Logger logger = Logger.getLogger(Worker.class.getName());
        logger.setFilter(record -> !logged.add(record.getMessage()));
        try (Worker worker = client.rooms().orderedWorker("trimmed").handle(_ -> {})) {
            Eventually.until(() -> worker.figures().handled() == 1);
        } finally {
            logger.setFilter(null);
        }
        assertThat(logged).anyMatch(line -> line.contains("trimmed/0"));
    }
}
