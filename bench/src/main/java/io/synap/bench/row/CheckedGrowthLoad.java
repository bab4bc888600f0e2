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

    /** The nodes of the shard group with which the cluster starts. */
    private final List<RestartableSynapNode> firstGroup;

    private final SynapClient writer;
    private final LoadThreads writerThread = new LoadThreads(1);
    private final List<Future<?>> writing = new ArrayList<>();
    private final List<ReceivedSequences> roomSubscribers = new ArrayList<>();
    private final List<ReceivedSequences> channelSubscribers = new ArrayList<>();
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
            writer.rooms().blocking().create(roomName(room));
            ReceivedSequences received = new ReceivedSequences();
            roomSubscribers.add(received);
            var _ = Live.forEach(reader.rooms().follow(roomName(room), From.first()), item -> {
                if (item instanceof RoomItem.Event<String> event) {
                    received.add(event.event().value());
                }
            });
        }
        subscribeAt(firstGroup.reversed());
        writing.add(writerThread.start(this::write));
    }

    /** Adds a subscriber of the channel. It must get each message that is published after this call. */
    void subscribeAt(List<RestartableSynapNode> members) {
        SynapClient client = connect(members);
        ReceivedSequences received = new ReceivedSequences();
        var _ = Live.forEach(client.pubsub().subscribe(CHANNEL), item -> {
            if (item instanceof PubSubItem.Message<String> message) {
                received.add(message.payload());
            }
        });
        // A round trip on the same connection ensures that the subscription is active.
        var _ = client.pubsub().blocking().subscribers(CHANNEL);
        received.expectFrom(step + 1);
        channelSubscribers.add(received);
    }

    private void write() throws InterruptedException {
        for (int sequenceNumber = step + 1; !stopped; sequenceNumber++) {
            int sequence = sequenceNumber;
            step = sequence;
            String text = Integer.toString(sequence);
            send(ackedKeys, sequence, () -> writer.kv().blocking().set(key(sequence), value(sequence)));
            send(ackedEvents, sequence, () -> writer.rooms().blocking().publish(roomName(sequence), text));
            send(ackedMessages, sequence, () -> writer.pubsub().blocking().publish(CHANNEL, text));
            Thread.sleep(PAUSE);
        }
    }

    /** Runs a blocking request, and records its latency and either its acknowledgement or its failure. */
    private void send(BitSet acknowledged, int sequenceNumber, Runnable request) {
        long beginNanos = System.nanoTime();
        try {
            request.run();
            acknowledged.set(sequenceNumber);
        } catch (SynapClientException e) {
            failures.add(e.toString());
        }
        slowestNanos = Math.max(slowestNanos, System.nanoTime() - beginNanos);
    }

    /** Stops the writer, waits for the last deliveries, and reads all keys through these nodes. */
    Totals finish(List<RestartableSynapNode> members) throws IOException, InterruptedException {
        stopped = true;
        writerThread.join(writing, TIMEOUT.multipliedBy(4));
        int lastMessage = ackedMessages.length() - 1;
        // Deliveries still missing after the timeout count as lost.
        var _ = writerThread.await(
                () -> eventsLost() == 0 && channelSubscribers.stream().allMatch(each -> each.has(lastMessage)),
                TIMEOUT);
        return new Totals(
                ackedKeys.cardinality(),
                keysLost(connect(members)),
                ackedEvents.cardinality(),
                eventsLost(),
                roomSubscribers.stream().mapToInt(ReceivedSequences::disordered).sum(),
                channelSubscribers.stream()
                        .mapToInt(each -> each.expected(ackedMessages))
                        .sum(),
                channelSubscribers.stream()
                        .mapToInt(each -> each.missing(ackedMessages))
                        .sum(),
                slowestNanos / 1e6,
                List.copyOf(failures));
    }

    private int eventsLost() {
        return (int) ackedEvents.stream()
                .filter(sequenceNumber ->
                        !roomSubscribers.get(sequenceNumber % ROOMS).has(sequenceNumber))
                .count();
    }

    private int keysLost(SynapClient reader) {
        int lost = 0;
        for (int first = 0; first < ackedKeys.length(); first += BATCH) {
            List<Boolean> matches = batch(
                    IntStream.range(first, first + BATCH).filter(ackedKeys::get),
                    sequenceNumber ->
                            reader.kv().get(key(sequenceNumber)).thenApply(Optional.of(value(sequenceNumber))::equals));
            lost += (int) matches.stream().filter(each -> !each).count();
        }
        return lost;
    }

    private CompletionStage<Boolean> set(int sequenceNumber) {
        return writer.kv().set(key(sequenceNumber), value(sequenceNumber)).thenApply(_ -> true);
    }

    /** Pipelines one request for each number, and waits for all. */
    private static List<Boolean> batch(IntStream numbers, IntFunction<CompletionStage<Boolean>> request) {
        List<CompletableFuture<Boolean>> sent = numbers.mapToObj(request)
                .map(CompletionStage::toCompletableFuture)
                .toList();
        return sent.stream().map(CompletableFuture::join).toList();
    }

    private static String key(int sequenceNumber) {
        return "key:" + sequenceNumber;
    }

    private static String value(int sequenceNumber) {
        return sequenceNumber + PADDING;
    }

    private static String roomName(int sequenceNumber) {
        return "room-" + sequenceNumber % ROOMS;
    }

    @Override
    public void close() {
        stopped = true;
        clients.forEach(SynapClient::close);
        writerThread.close();
    }

    /** The numbers that one subscriber has received. Thread-safe. */
    private static final class ReceivedSequences {
        private final BitSet numbers = new BitSet();

        /** The lowest sequence number that this subscriber must receive. */
        private int first;

        private int disordered;

        synchronized void expectFrom(int sequenceNumber) {
            first = sequenceNumber;
        }

        synchronized void add(String text) {
            int sequenceNumber = Integer.parseInt(text);
            // BitSet.length() is the highest number so far plus one, so a smaller number is a duplicate or out of
            // order.
            disordered += sequenceNumber < numbers.length() ? 1 : 0;
            numbers.set(sequenceNumber);
        }

        synchronized boolean has(int sequenceNumber) {
            return numbers.get(sequenceNumber);
        }

        synchronized int disordered() {
            return disordered;
        }

        synchronized int expected(BitSet published) {
            return published.get(first, Math.max(first, published.length())).cardinality();
        }

        synchronized int missing(BitSet published) {
            return (int) published.stream()
                    .filter(sequenceNumber -> sequenceNumber >= first && !numbers.get(sequenceNumber))
                    .count();
        }
    }
}
