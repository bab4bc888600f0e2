package io.synap.server.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.client.codec.Codec;
import io.synap.client.codec.JsonCodec;
import io.synap.client.collection.Lists;
import io.synap.client.collection.Scored;
import io.synap.client.collection.Sets;
import io.synap.client.collection.SortedSets;
import io.synap.client.queue.BlockingQueues;
import io.synap.client.queue.Delivery;
import io.synap.client.queue.QueueSettings;
import io.synap.client.transport.Caller;
import io.synap.client.work.Worker;
import io.synap.server.Eventually;
import io.synap.server.testkit.TestServer;
import io.synap.testoutput.TestEffort;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.function.Function;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the parts of Java client cancellation that {@code clients/conformance} cannot cover: the embedded transport,
 * races and limits.
 */
@Timeout(120)
final class ClientCancelTest {
    private static final Duration LONG = Duration.ofSeconds(30);
    private static final int RACES = TestEffort.of(100, 300);

    private static TestServer server;

    /** A reply waits for the disk, so a cancel often finds its call executed but not answered. */
    @BeforeAll
    static void start(@TempDir Path folder) throws IOException {
        server = TestServer.start(
                "persistence.dir=" + folder,
                "persistence.fsync=always",
                "persistence.segment_bytes=4mb",
                "metrics.host=false");
    }

    @AfterAll
    static void stop() {
        assertThat(server.stop()).isTrue();
    }

    private static SynapClient client(String transport) {
        return client(transport, new ClientOptions());
    }

    private static SynapClient client(String transport, ClientOptions options) {
        options.deadline(Duration.ofMinutes(1));
        return transport.equals("embedded")
                ? SynapClient.over(server.transport(), options)
                : SynapClient.connect(options.endpoint("127.0.0.1:" + server.httpPort()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"embedded", "websocket"})
    void interruptedBlockingReceiveDoesNotConsumeAMessagePublishedLater(String transport) {
        try (SynapClient client = client(transport)) {
            BlockingQueues<String> queues = client.queues().blocking();
            queues.create(transport);

            Thread.currentThread().interrupt();
            assertThatThrownBy(() -> queues.receive(transport, LONG)).hasMessageStartingWith("INTERRUPTED");
            assertThat(Thread.interrupted()).isTrue();
            queues.publish(transport, "one");

            assertThat(queues.receive(transport).map(Delivery::redelivered)).contains(false);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"embedded", "websocket"})
    void noListItemIsLostWhenPushRacesWithCancellationOfBlockingPop(String transport) {
        String key = "race-" + transport;
        try (SynapClient client = client(transport);
                SynapClient producer = client(transport)) {
            Lists<String> lists = client.lists(Codec.text());
            List<String> items =
                    IntStream.range(0, RACES).mapToObj(Integer::toString).toList();
            List<String> taken = new ArrayList<>();
            for (String item : items) {
                CompletableFuture<Optional<String>> pop =
                        lists.takeFirst(key, LONG).toCompletableFuture();
                var pushed = producer.lists(Codec.text()).addLast(key, List.of(item));
                if (item.endsWith("0")) {
                    Caller.await(pushed);
                }
                Optional<String> result = pop.cancel(false) ? Caller.await(lists.takeFirst(key, LONG)) : pop.join();
                taken.add(result.orElseThrow());
            }

            assertThat(taken).isEqualTo(items);
            assertThat(Caller.await(lists.size(key))).isZero();
        }
    }

    @Test
    void blockingPopsCanBeCancelledEvenAtTheInFlightRequestLimit() {
        try (SynapClient client = client("websocket", new ClientOptions().inFlightMax(16))) {
            Lists<String> lists = client.lists(Codec.text());
            assertThat(Caller.await(lists.size("full"))).isZero();
            var pops = IntStream.range(0, 15)
                    .mapToObj(_ -> lists.takeFirst("full", Duration.ofHours(1)).toCompletableFuture())
                    .toList();
            assertThat(Caller.await(lists.size("full"))).isZero();
            var last = lists.takeFirst("full", Duration.ofHours(1)).toCompletableFuture();

            pops.forEach(each -> each.cancel(false));

            Caller.await(lists.addLast("full", List.of("one")));
            assertThat(last.join()).contains("one");
        }
    }

    @Test
    void longBlockingPopDoesNotStallShortBlockingPops() {
        try (SynapClient client = client("websocket")) {
            Lists<String> lists = client.lists(Codec.text());
            var patient = lists.takeFirst("long", Duration.ofHours(1));

            var brief = IntStream.range(0, 5000)
                    .mapToObj(_ -> lists.takeFirst("short", Duration.ofMillis(1)))
                    .toList();

            brief.forEach(each -> assertThat(Caller.await(each)).isEmpty());
            Caller.await(lists.addLast("long", List.of("one")));
            assertThat(Caller.await(patient)).contains("one");
        }
    }

    @Test
    void itemsOfCancelledPopReturnToTheListEvenIfClientClosesImmediately() {
        try (SynapClient other = client("embedded")) {
            Lists<String> lists = other.lists(Codec.text());
            Caller.await(lists.addLast("closing", List.of("a", "b", "c")));
            try (SynapClient client = client("websocket")) {
                assertThat(Caller.await(client.lists(Codec.text()).size("closing")))
                        .isEqualTo(3);
                var pop = client.lists(Codec.text()).removeFirst("closing", 2).toCompletableFuture();
                if (!pop.cancel(false)) {
                    Caller.await(lists.addFirst("closing", pop.join().reversed()));
                }
            }

            assertThat(Caller.await(lists.range("closing", 0, -1))).containsExactly("a", "b", "c");
        }
    }

    @Test
    void cancelledPopRestoresItemsInOrderEvenIfTheyExceedTheRequestSizeLimit() {
        try (SynapClient other = client("embedded");
                SynapClient client = client("websocket")) {
            Lists<String> lists = other.lists(Codec.text());
            List<String> items = IntStream.range(0, 500)
                    .mapToObj(i -> i + "x".repeat(10_000))
                    .toList();
            addInBatches(lists, "large", items);
            assertThat(Caller.await(client.lists(Codec.text()).size("large"))).isEqualTo(500);

            var pop = client.lists(Codec.text()).removeFirst("large", 500).toCompletableFuture();
            if (!pop.cancel(false)) {
                addInBatches(lists, "large", pop.join());
            }

            // The reply of this call follows that of the pop.
            var _ = Caller.await(client.lists(Codec.text()).size("large"));
            Eventually.until(() -> Caller.await(lists.size("large")) == items.size()
                    && items.equals(Caller.await(lists.range("large", 0, -1))));
        }
    }

    record Task(String name) {}

    /** The codec drops the unknown member of the first item, and cannot decode the second. */
    @ParameterizedTest
    @ValueSource(strings = {"{\"name\":\"paint\",\"color\":\"red\"}", "no JSON"})
    void cancellingAnAlreadyExecutedPopPutsTheItemBackByteForByte(String item) {
        try (SynapClient client = client("websocket")) {
            String list = "list " + item;
            Lists<String> lists = client.lists(Codec.text());
            Caller.await(lists.addLast(list, List.of(item)));
            for (Function<Lists<Task>, CompletionStage<?>> pop : List.<Function<Lists<Task>, CompletionStage<?>>>of(
                    tasks -> tasks.removeFirst(list, 1),
                    tasks -> tasks.removeLast(list, 1),
                    tasks -> tasks.takeFirst(list, LONG))) {
                cancelAtItsReply(client, codec -> pop.apply(client.lists(codec)));
                assertThat(Caller.await(lists.range(list, 0, -1))).containsExactly(item);
            }

            String set = "set " + item;
            Sets<String> sets = client.sets(Codec.text());
            Caller.await(sets.add(set, List.of(item)));
            cancelAtItsReply(client, codec -> client.sets(codec).pop(set, 1));
            assertThat(Caller.await(sets.members(set))).containsExactly(item);

            String board = "board " + item;
            SortedSets<String> boards = client.sortedSets(Codec.text());
            Caller.await(boards.put(board, item, 0.1));
            cancelAtItsReply(client, codec -> client.sortedSets(codec).popLowest(board, 1));
            assertThat(Caller.await(boards.range(board, 0, -1))).containsExactly(new Scored<>(item, 0.1));
        }
    }

    /** Cancels a pop after the server has executed it, and before its stage completes. */
    private static void cancelAtItsReply(SynapClient client, Function<Codec<Task>, CompletionStage<?>> pop) {
        Codec<Task> json = JsonCodec.of(Task.class);
        CompletableFuture<CompletableFuture<?>> sent = new CompletableFuture<>();
        Codec<Task> cancelling = new Codec<>() {
            @Override
            public byte[] encode(Task task) {
                return json.encode(task);
            }

            @Override
            public Task decode(byte[] bytes) {
                sent.join().cancel(false);
                return json.decode(bytes);
            }
        };
        sent.complete(pop.apply(cancelling).toCompletableFuture());
        assertThatThrownBy(sent.join()::join).isInstanceOf(CancellationException.class);
        // This reply is handled after that of the pop, so later calls follow the one that gives the item back.
        var _ = client.kv().blocking().size();
    }

    @Test
    void inProcessQueueWorkerFetchesNoNewMessagesDuringGracefulShutdown() throws InterruptedException {
        try (SynapClient client = client("embedded")) {
            BlockingQueues<String> queues = client.queues().blocking();
            queues.create("draining", QueueSettings.none());
            CountDownLatch running = new CountDownLatch(1);
            CountDownLatch finish = new CountDownLatch(1);
            Worker worker = client.queues().worker("draining").handle(_ -> {
                running.countDown();
                finish.await();
            });
            queues.publishAll("draining", List.of("running", "prefetched"));
            running.await();
            Eventually.until(() -> worker.figures().waiting() == 1);

            Thread closing = Thread.startVirtualThread(worker::close);

            Eventually.until(() -> queues.stats("draining").ready() == 1);
            queues.publish("draining", "later");
            assertThat(queues.stats("draining").ready()).isEqualTo(2);
            finish.countDown();
            closing.join();
            assertThat(queues.stats("draining").counts().delivered()).isEqualTo(2);
        }
    }

    private static void addInBatches(Lists<String> lists, String key, List<String> items) {
        items.stream().gather(Gatherers.windowFixed(50)).forEach(batch -> Caller.await(lists.addLast(key, batch)));
    }
}
