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
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * The operations of one run, and their data. All names contain the random id of the run. The methods are for one thread, and each
 * {@link Calls} is for a further one.
 */
final class BuiltInBenchmarkLoad implements AutoCloseable {
    static final List<String> FAMILIES = List.of("kv", "queue", "stream", "pubsub");

    /** More than the data of a run: 4 MB of keys, and a room of about 1 MiB. */
    static final long FREE_BYTES_MIN = 16 << 20;

    private static final int KEYS = 1000;
    private static final long ROOM_BYTES = 1 << 20;
    private static final int PAGE_EVENTS = 100;
    private static final Duration WAIT = Duration.ofSeconds(5);

    /** About what the log needs for an operation beside its value. */
    private static final int RECORD_BYTES = 100;

    /** The calls of one client. */
    interface Calls {
        void make(int number);
    }

    /**
     * @param loggedBytes about what one call adds to the operation log
     * @param client prepares the calls of the client with this number
     */
    record Operation(String name, int loggedBytes, IntFunction<Calls> client) {}

    private final SynapClient client;
    private final BlockingKv<byte[]> kv;
    private final BlockingQueues<byte[]> queues;
    private final BlockingRooms<byte[]> rooms;
    private final String name;
    private final byte[] value;
    private final List<String> keys;
    private final List<LiveItems<PubSubItem<byte[]>>> subscriptions = new ArrayList<>();

    BuiltInBenchmarkLoad(SynapClient client, BuiltInBenchmarkRun run) {
        this.client = client;
        kv = client.kv(Codec.bytes()).blocking();
        queues = client.queues(Codec.bytes()).blocking();
        rooms = client.rooms(Codec.bytes()).blocking();
        name = ReservedNames.PREFIX + "benchmark:" + run.id();
        value = "x".repeat(run.valueBytes()).getBytes(StandardCharsets.US_ASCII);
        keys = IntStream.range(0, KEYS).mapToObj(i -> name + ":" + i).toList();
    }

    /**
     * A write to a full server would evict the keys of users.
     *
     * @throws SynapException OUT_OF_MEMORY
     */
    static void ensureMemory(SynapClient client) {
        Value memory = Caller.await(client.command("info", new Arguments().text("section", "memory")));
        for (String part : List.of("", "_messages")) {
            long max = memory.get("maxmemory" + part).integer();
            if (max > 0 && max - memory.get("used_memory" + part).integer() < FREE_BYTES_MIN) {
                throw new SynapException(
                        ErrorCode.OUT_OF_MEMORY,
                        "a benchmark needs " + (FREE_BYTES_MIN >> 20) + " MiB of free memory below maxmemory" + part);
            }
        }
    }

    /** Creates the data of a family. */
    List<Operation> prepare(String family) {
        int logged = value.length + RECORD_BYTES;
        return switch (family) {
            case "kv" -> {
                keys.forEach(key -> kv.set(key, value));
                yield List.of(
                        new Operation("kv.set", logged, _ -> i -> kv.set(key(i), value)),
                        new Operation(
                                "kv.get", 0, _ -> i -> expect(kv.get(key(i)).isPresent(), "a key")));
            }
            case "queue" -> {
                var _ = queues.create(name);
                yield List.of(new Operation("queue.cycle", logged + 2 * RECORD_BYTES, _ -> _ -> cycle()));
            }
            case "stream" -> {
                rooms.create(name, RoomSettings.unchanged().keepBytes(ROOM_BYTES));
                IntStream.range(0, PAGE_EVENTS).forEach(_ -> rooms.publish(name, value));
                ReadOptions page = ReadOptions.from(From.first()).limit(PAGE_EVENTS);
                yield List.of(
                        new Operation("stream.publish", logged, _ -> _ -> rooms.publish(name, value)),
                        new Operation(
                                "stream.read",
                                0,
                                _ -> _ -> expect(rooms.read(name, page).events().size() == PAGE_EVENTS, "an event")));
            }
            case "pubsub" -> List.of(new Operation("pubsub.deliver", 0, this::subscriber));
            default -> throw new IllegalArgumentException(family);
        };
    }

    private String key(int number) {
        return keys.get(Math.floorMod(number, KEYS));
    }

    private void cycle() {
        var _ = queues.publish(name, value);
        queues.ack(queues.receive(name).orElseThrow(() -> missing("a message")));
    }

    private Calls subscriber(int number) {
        String channel = name + ":" + number;
        BlockingPubSub<byte[]> channels = client.pubsub(Codec.bytes()).blocking();
        LiveItems<PubSubItem<byte[]>> messages =
                Live.items(client.pubsub(Codec.bytes()).subscribe(channel));
        subscriptions.add(messages);
        // The client does not tell when a subscription has started.
        long deadline = System.nanoTime() + WAIT.toNanos();
        while (channels.subscribers(channel) == 0) {
            expect(deadline - System.nanoTime() > 0, "a subscription");
            LockSupport.parkNanos(1_000_000);
        }
        return _ -> {
            var _ = channels.publish(channel, value);
            expect(messages.poll(WAIT).isPresent(), "a message");
        };
    }

    private static void expect(boolean isThere, String what) {
        if (!isThere) {
            throw missing(what);
        }
    }

    private static SynapException missing(String what) {
        return new SynapException(ErrorCode.CONDITION_FAILED, what + " of the benchmark is missing");
    }

    /** Removes all data that the run can have made, also in an earlier process. */
    @Override
    public void close() {
        subscriptions.forEach(LiveItems::close);
        var _ = kv.deleteAll(keys);
        var _ = StorageCalls.unless(ErrorCode.QUEUE_NOT_FOUND, () -> queues.delete(name));
        var _ = StorageCalls.unless(ErrorCode.ROOM_NOT_FOUND, () -> rooms.delete(name));
    }
}
