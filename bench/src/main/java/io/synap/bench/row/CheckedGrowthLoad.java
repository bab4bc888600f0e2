package io.synap.bench.row;

import io.synap.bench.load.LoadThreads;
import io.synap.bench.server.RestartableSynapNode;
import io.synap.client.SynapClient;
import io.synap.client.error.SynapClientException;
import io.synap.client.live.Live;
import io.synap.client.pubsub.PubSubItem;
import io.synap.client.room.From;
import io.synap.client.room.RoomItem;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * The load that runs while a cluster grows. Each step writes a key, appends an event to a stream (a "room") and
 * publishes a pub/sub message, all with the step's sequence number. At the end, it checks that everything acknowledged
 * was stored or delivered. Confined to the measuring thread; the writer's state is read only after its thread has
 * ended.
 */
final class CheckedGrowthLoad implements AutoCloseable {
    private static final int ROOMS = 16;
    private static final int BATCH = 500;
    private static final String CHANNEL = "growth";
    private static final String PADDING = "x".repeat(200);
    private static final Duration PAUSE = Duration.ofMillis(20);
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /**
     * The verification results.
     *
     * @param eventsDisordered the number of events that arrived twice, or out of order within their room
     */
    record Totals(
            int writes,
            int writesLost,
            int events,
            int eventsLost,
            int eventsDisordered,
            int messages,
            int messagesLost,
            double slowestMillis,
            List<String> failures) {}

    private final List<SynapClient> clients = new ArrayList<>();
    private final List<RestartableSynapNode> firstGroup;
    private final SynapClient writer;
    private final LoadThreads thread = new LoadThreads(1);
    private final List<Future<?>> writing = new ArrayList<>();
    private final List<Received> rooms = new ArrayList<>();
    private final List<Received> channels = new ArrayList<>();
    private volatile boolean stopped;

    /** The number of the step that the writer has begun. */
    private volatile int step;

    // The writer's state: the numbers that were acknowledged.
    private final BitSet ackedKeys = new BitSet();
    private final BitSet ackedEvents = new BitSet();
    private final BitSet ackedMessages = new BitSet();
    private final List<String> failures = new ArrayList<>();
    private long slowestNanos;

    CheckedGrowthLoad(List<RestartableSynapNode> firstGroup) {
        this.firstGroup = firstGroup;
        writer = connect(firstGroup);
    }

    private SynapClient connect(List<RestartableSynapNode> members) {
        String[] endpoints =
                members.stream().map(each -> "127.0.0.1:" + each.httpPort()).toArray(String[]::new);
        clients.add(SynapClient.connect(endpoints).within(TIMEOUT));
        return clients.getLast();
    }

    /** Stores some keys, subscribes, and starts the writer. */
    void start(int initialKeys) {
        for (int first = 0; first < initialKeys; first += BATCH) {
            var _ = batch(IntStream.range(first, Math.min(initialKeys, first + BATCH)), this::set);
        }
        ackedKeys.set(0, initialKeys);
        step = initialKeys - 1;
        SynapClient reader = connect(firstGroup.reversed());
        for (int room = 0; room < ROOMS; room++) {
            writer.rooms().blocking().create(room(room));
            Received received = new Received();
            rooms.add(received);
            var _ = Live.forEach(reader.rooms().follow(room(room), From.first()), item -> {
                if (item instanceof RoomItem.Event<String> event) {
                    received.add(event.event().value());
                }
            });
        }
        subscribeAt(firstGroup.reversed());
        writing.add(thread.start(this::write));
    }

    /** Adds a subscriber of the channel. It must get each message that is published after this call. */
    void subscribeAt(List<RestartableSynapNode> members) {
        SynapClient client = connect(members);
        Received received = new Received();
        var _ = Live.forEach(client.pubsub().subscribe(CHANNEL), item -> {
            if (item instanceof PubSubItem.Message<String> message) {
                received.add(message.payload());
            }
        });
        // A round trip on the same connection ensures that the subscription is active.
        var _ = client.pubsub().blocking().subscribers(CHANNEL);
        received.expectFrom(step + 1);
        channels.add(received);
    }

    private void write() throws InterruptedException {
        for (int number = step + 1; !stopped; number++) {
            int sequence = number;
            step = sequence;
            String text = Integer.toString(sequence);
            send(ackedKeys, sequence, () -> writer.kv().blocking().set(key(sequence), value(sequence)));
            send(ackedEvents, sequence, () -> writer.rooms().blocking().publish(room(sequence), text));
            send(ackedMessages, sequence, () -> writer.pubsub().blocking().publish(CHANNEL, text));
            Thread.sleep(PAUSE);
        }
    }

    private void send(BitSet acknowledged, int number, Runnable request) {
        long beginNanos = System.nanoTime();
        try {
            request.run();
            acknowledged.set(number);
        } catch (SynapClientException e) {
            failures.add(e.toString());
        }
        slowestNanos = Math.max(slowestNanos, System.nanoTime() - beginNanos);
    }

    /** Stops the writer, waits for the last deliveries, and reads all keys through these nodes. */
    Totals finish(List<RestartableSynapNode> members) throws IOException, InterruptedException {
        stopped = true;
        thread.join(writing, TIMEOUT.multipliedBy(4));
        int lastMessage = ackedMessages.length() - 1;
        // Deliveries still missing after the timeout count as lost.
        var _ = thread.await(
                () -> eventsLost() == 0 && channels.stream().allMatch(each -> each.has(lastMessage)), TIMEOUT);
        return new Totals(
                ackedKeys.cardinality(),
                keysLost(connect(members)),
                ackedEvents.cardinality(),
                eventsLost(),
                rooms.stream().mapToInt(Received::disordered).sum(),
                channels.stream().mapToInt(each -> each.expected(ackedMessages)).sum(),
                channels.stream().mapToInt(each -> each.missing(ackedMessages)).sum(),
                slowestNanos / 1e6,
                List.copyOf(failures));
    }

    private int eventsLost() {
        return (int) ackedEvents.stream()
                .filter(number -> !rooms.get(number % ROOMS).has(number))
                .count();
    }

    private int keysLost(SynapClient reader) {
        int lost = 0;
        for (int first = 0; first < ackedKeys.length(); first += BATCH) {
            List<Boolean> matches = batch(
                    IntStream.range(first, first + BATCH).filter(ackedKeys::get),
                    number -> reader.kv().get(key(number)).thenApply(Optional.of(value(number))::equals));
            lost += (int) matches.stream().filter(each -> !each).count();
        }
        return lost;
    }

    private CompletionStage<Boolean> set(int number) {
        return writer.kv().set(key(number), value(number)).thenApply(_ -> true);
    }

    /** Pipelines one request for each number, and waits for all. */
    private static List<Boolean> batch(IntStream numbers, IntFunction<CompletionStage<Boolean>> request) {
        List<CompletableFuture<Boolean>> sent = numbers.mapToObj(request)
                .map(CompletionStage::toCompletableFuture)
                .toList();
        return sent.stream().map(CompletableFuture::join).toList();
    }

    private static String key(int number) {
        return "key:" + number;
    }

    private static String value(int number) {
        return number + PADDING;
    }

    private static String room(int number) {
        return "room-" + number % ROOMS;
    }

    @Override
    public void close() {
        stopped = true;
        clients.forEach(SynapClient::close);
        thread.close();
    }

    /** The numbers that one subscriber has received. Thread-safe. */
    private static final class Received {
        private final BitSet numbers = new BitSet();
        private int first;
        private int disordered;

        synchronized void expectFrom(int number) {
            first = number;
        }

        synchronized void add(String text) {
            int number = Integer.parseInt(text);
            disordered += number < numbers.length() ? 1 : 0;
            numbers.set(number);
        }

        synchronized boolean has(int number) {
            return numbers.get(number);
        }

        synchronized int disordered() {
            return disordered;
        }

        synchronized int expected(BitSet published) {
            return published.get(first, Math.max(first, published.length())).cardinality();
        }

        synchronized int missing(BitSet published) {
            return (int) published.stream()
                    .filter(number -> number >= first && !numbers.get(number))
                    .count();
        }
    }
}
