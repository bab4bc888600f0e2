package io.synap.logs.admin.benchmark;

import io.synap.client.SynapClient;
import io.synap.client.codec.Codec;
import io.synap.client.kv.BlockingKv;
import io.synap.client.live.Live;
import io.synap.client.live.LiveItems;
import io.synap.client.pubsub.BlockingPubSub;
import io.synap.client.pubsub.PubSubItem;
import io.synap.client.queue.BlockingQueues;
import io.synap.client.room.BlockingRooms;
import io.synap.client.room.From;
import io.synap.client.room.NewEvent;
import io.synap.client.room.ReadOptions;
import io.synap.client.room.RoomSettings;
import io.synap.client.transport.Caller;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import io.synap.extension.storage.ReservedNames;
import io.synap.extension.storage.StorageCalls;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * The operations and test data of one benchmark run. All key, queue, room and channel names contain the run's random
 * id. Confined to one thread; each {@link ClientLoad} is confined to its own client thread.
 */
final class BuiltInBenchmarkLoad implements AutoCloseable {
    static final List<String> FAMILIES = List.of("kv", "queue", "stream", "pubsub");

    /** The free memory that a run requires. It exceeds the run's data: 4 MB of keys and a room of about 1 MiB. */
    static final long FREE_BYTES_MIN = 16 << 20;

    private static final int KEYS = 1000;
    private static final long ROOM_BYTES = 1 << 20;
    private static final int PAGE_EVENTS = 100;
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    /** The approximate size of an operation log record without its value. */
    private static final int RECORD_OVERHEAD_BYTES = 100;

    /** Executes the measured calls of one client. */
    interface ClientLoad {
        void execute(int iteration);
    }

    /**
     * An operation to measure.
     *
     * @param loggedBytes the approximate bytes that one call appends to the operation log
     * @param clientFactory creates the load of the client with a given index
     */
    record Operation(String resourceName, int loggedBytes, IntFunction<ClientLoad> clientFactory) {}

    private final SynapClient client;
    private final BlockingKv<byte[]> kv;
    private final BlockingQueues<byte[]> queues;
    private final BlockingRooms<byte[]> rooms;
    private final String resourceName;
    private final byte[] value;
    private final List<String> keys;
    private final List<LiveItems<PubSubItem<byte[]>>> subscriptions = new ArrayList<>();

    BuiltInBenchmarkLoad(SynapClient client, BuiltInBenchmarkRun run) {
        this.client = client;
        kv = client.kv(Codec.bytes()).blocking();
        queues = client.queues(Codec.bytes()).blocking();
        rooms = client.rooms(Codec.bytes()).blocking();
        resourceName = ReservedNames.PREFIX + "benchmark:" + run.id();
        value = "x".repeat(run.valueBytes()).getBytes(StandardCharsets.US_ASCII);
        keys = IntStream.range(0, KEYS).mapToObj(i -> resourceName + ":" + i).toList();
    }

    /**
     * Checks that enough memory is free, because writing to a full server would evict user keys.
     *
     * @throws SynapException OUT_OF_MEMORY
     */
    static void ensureMemory(SynapClient client) {
        Value memory = Caller.await(client.command("info", new Arguments().text("section", "memory")));
        // Check both limits that INFO reports: maxmemory and maxmemory_messages.
        for (String suffix : List.of("", "_messages")) {
            long max = memory.get("maxmemory" + suffix).integer();
            if (max > 0 && max - memory.get("used_memory" + suffix).integer() < FREE_BYTES_MIN) {
                throw new SynapException(
                        ErrorCode.OUT_OF_MEMORY,
                        "a benchmark needs " + (FREE_BYTES_MIN >> 20) + " MiB of free memory below maxmemory" + suffix);
            }
        }
    }

    /** Creates the test data of a command family, and returns the operations to measure. */
    List<Operation> prepare(String family) {
        int loggedBytes = value.length + RECORD_OVERHEAD_BYTES;
        return switch (family) {
            case "kv" -> {
                keys.stream().map(key -> kv.async().set(key, value)).toList().forEach(Caller::await);
                yield List.of(
                        new Operation("kv.set", loggedBytes, _ -> i -> kv.set(key(i), value)),
                        new Operation(
                                "kv.get", 0, _ -> i -> expect(kv.get(key(i)).isPresent(), "a key")));
            }
            case "queue" -> {
                var _ = queues.create(resourceName);
                yield List.of(new Operation(
                        "queue.cycle", loggedBytes + 2 * RECORD_OVERHEAD_BYTES, _ -> _ -> publishReceiveAndAck()));
            }
            case "stream" -> {
                rooms.create(resourceName, RoomSettings.unchanged().keepBytes(ROOM_BYTES));
                var _ = rooms.publishAll(resourceName, Collections.nCopies(PAGE_EVENTS, NewEvent.of(value)));
                ReadOptions page = ReadOptions.from(From.first()).limit(PAGE_EVENTS);
                yield List.of(
                        new Operation("stream.publish", loggedBytes, _ -> _ -> rooms.publish(resourceName, value)),
                        new Operation(
                                "stream.read",
                                0,
                                _ -> _ -> expect(
                                        rooms.read(resourceName, page).events().size() == PAGE_EVENTS, "an event")));
            }
            case "pubsub" -> List.of(new Operation("pubsub.deliver", 0, this::subscribe));
            default -> throw new IllegalArgumentException(family);
        };
    }

    private String key(int number) {
        return keys.get(Math.floorMod(number, KEYS));
    }

    private void publishReceiveAndAck() {
        var _ = queues.publish(resourceName, value);
        queues.ack(queues.receive(resourceName).orElseThrow(() -> missing("a message")));
    }

    private ClientLoad subscribe(int clientIndex) {
        String channel = resourceName + ":" + clientIndex;
        BlockingPubSub<byte[]> channels = client.pubsub(Codec.bytes()).blocking();
        LiveItems<PubSubItem<byte[]>> messages =
                Live.items(client.pubsub(Codec.bytes()).subscribe(channel));
        subscriptions.add(messages);
        // Poll, because the client does not signal when a subscription becomes active.
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (channels.subscribers(channel) == 0) {
            expect(deadline - System.nanoTime() > 0, "a subscription");
            LockSupport.parkNanos(1_000_000);
        }
        return _ -> {
            var _ = channels.publish(channel, value);
            expect(messages.poll(TIMEOUT).isPresent(), "a message");
        };
    }

    private static void expect(boolean isPresent, String description) {
        if (!isPresent) {
            throw missing(description);
        }
    }

    private static SynapException missing(String description) {
        return new SynapException(ErrorCode.CONDITION_FAILED, description + " of the benchmark is missing");
    }

    /** Removes all data that the run may have created, even in an earlier server process. */
    @Override
    public void close() {
        subscriptions.forEach(LiveItems::close);
        var _ = kv.deleteAll(keys);
        var _ = StorageCalls.runIgnoring(ErrorCode.QUEUE_NOT_FOUND, () -> queues.delete(resourceName));
        var _ = StorageCalls.runIgnoring(ErrorCode.ROOM_NOT_FOUND, () -> rooms.delete(resourceName));
    }
}
