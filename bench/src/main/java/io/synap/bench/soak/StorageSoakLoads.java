package io.synap.bench.soak;

import io.synap.bench.load.BenchRespClient;
import io.synap.bench.load.BenchRespReply;
import io.synap.client.SynapClient;
import io.synap.client.error.RejectedException;
import io.synap.client.kv.BlockingKv;
import io.synap.client.logs.BlockingLogs;
import io.synap.client.logs.LogFilter;
import io.synap.client.room.BlockingRooms;
import io.synap.client.room.RoomSettings;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Creates the soak test loads that verify writes by reading them back: keys, collections, a room (a stream) and logs. A
 * {@link WriteReadBackLoad} takes two functions of a write's sequence number and value: the first checks that an
 * earlier write exists, and the second sends a write. Each load is confined to the thread that runs it.
 */
final class StorageSoakLoads {
    /** The number of collection types that writes rotate over: hash, list, sorted set and set. */
    private static final int COLLECTION_TYPES = 4;

    /** The number of writes that a load retains. Each write is read back this many steps later. */
    private static final int RETAINED_WRITES = 500;

    private static final int LOG_BATCHES = 20;
    private static final int LOG_LINES = 20;
    private static final Duration LOG_SEARCH_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration LOG_PAUSE = Duration.ofMillis(200);
    private static final int TTL_MILLIS_MAX = 5_000;

    private StorageSoakLoads() {}

    /** Writes keys over a WebSocket. Each step also writes a key that only its TTL removes. */
    static SoakLoad keys(SoakContext context, String name, SynapClient client) {
        BlockingKv<String> kv = client.kv().blocking();
        return new WriteReadBackLoad(
                context.verifier(name),
                RETAINED_WRITES,
                (number, value) ->
                        kv.get(slotKey(name, number)).filter(value::equals).isPresent(),
                (number, value) -> {
                    // Multiplying by a prime spreads the TTLs over their range.
                    kv.set(name + ":expiring:" + number, value, Duration.ofMillis(1 + number * 37 % TTL_MILLIS_MAX));
                    kv.set(slotKey(name, number), value);
                });
    }

    /** Writes keys over HTTP, round-robin across the nodes. */
    static SoakLoad http(SoakContext context, String name, HttpClient http) {
        return new WriteReadBackLoad(
                context.verifier(name),
                RETAINED_WRITES,
                (number, value) -> value.equals(
                        send(http, request(context, name, number, "?raw=true").GET(), /* mayBeMissing= */ true)),
                (number, value) -> send(
                        http,
                        request(context, name, number, "").PUT(HttpRequest.BodyPublishers.ofString(value)),
                        /* mayBeMissing= */ false));
    }

    private static HttpRequest.Builder request(SoakContext context, String name, long number, String query) {
        // Only reads have a query string. RETAINED_WRITES is not a multiple of three, so adding it sends the read to a
        // different node than the write.
        long nodeIndex = query.isEmpty() ? number : number + RETAINED_WRITES;
        return HttpRequest.newBuilder(URI.create("http://127.0.0.1:"
                        + context.node(nodeIndex).httpPort() + "/api/v1/kv/" + slotKey(name, number) + query))
                .timeout(SoakContext.DEADLINE);
    }

    static String send(HttpClient http, HttpRequest.Builder request, boolean mayBeMissing)
            throws IOException, InterruptedException {
        HttpResponse<String> response = http.send(request.build(), HttpResponse.BodyHandlers.ofString());
        if (response.statusCode() / 100 != 2 && !(mayBeMissing && response.statusCode() == 404)) {
            throw new IOException("status " + response.statusCode() + ": " + response.body());
        }
        return response.body();
    }

    /** Rotates writes over a hash, a list, a sorted set and a set, using RESP. */
    static SoakLoad collections(SoakContext context, String name, FailoverRespClient resp) {
        return new WriteReadBackLoad(
                context.verifier(name),
                RETAINED_WRITES,
                (number, value) -> switch ((int) (number % COLLECTION_TYPES)) {
                    case 0 ->
                        resp.call("HGET", name + ":hash", "f" + number % RETAINED_WRITES)
                                .text()
                                .equals(value);
                    case 1 -> !resp.call("LPOS", name + ":list", value).isNil();
                    case 2 ->
                        resp.call("ZSCORE", name + ":sorted", value).text().equals(Long.toString(number));
                    default ->
                        resp.call("SISMEMBER", setKey(name, number), value)
                                .text()
                                .equals("1");
                },
                (number, value) -> {
                    switch ((int) (number % COLLECTION_TYPES)) {
                        case 0 -> resp.call("HSET", name + ":hash", "f" + number % RETAINED_WRITES, value);
                        case 1 -> {
                            resp.call(
                                    "LTRIM", name + ":list", "0", Integer.toString(RETAINED_WRITES / COLLECTION_TYPES));
                            resp.call("LPUSH", name + ":list", value);
                        }
                        case 2 -> {
                            resp.call(
                                    "ZREMRANGEBYSCORE",
                                    name + ":sorted",
                                    "-inf",
                                    Long.toString(number - RETAINED_WRITES));
                            resp.call("ZADD", name + ":sorted", Long.toString(number), value);
                        }
                        default -> {
                            resp.call("DEL", setKey(name, number + RETAINED_WRITES));
                            resp.call("SADD", setKey(name, number), value);
                        }
                    }
                });
    }

    /**
     * Returns one of three rotating set keys: the current one is written, the previous one is read, and the next one is
     * deleted.
     */
    private static String setKey(String name, long number) {
        return name + ":set:" + number / RETAINED_WRITES % 3;
    }

    /** A room with retention, whose events are read by their offsets. */
    static SoakLoad room(SoakContext context, String name, SynapClient client) {
        BlockingRooms<String> rooms = client.rooms().blocking();
        rooms.create(name, RoomSettings.unchanged().keepEvents(2 * RETAINED_WRITES));
        long[] offsets = new long[RETAINED_WRITES];
        AckedWriteVerifier verifier = context.verifier(name);
        return new WriteReadBackLoad(
                verifier,
                RETAINED_WRITES,
                (number, value) -> hasEvent(rooms, name, offsets[(int) (number % RETAINED_WRITES)], value),
                (number, value) -> offsets[(int) (number % RETAINED_WRITES)] =
                        rooms.publish(name, value).offset());
    }

    static boolean hasEvent(BlockingRooms<String> rooms, String room, long offset, String value) {
        try {
            return value.equals(rooms.get(room, offset).value());
        } catch (RejectedException e) {
            if (e.code().endsWith("_NOT_FOUND") || e.code().equals("OFFSET_OUT_OF_RANGE")) {
                return false;
            }
            throw e;
        }
    }

    /** Ingests batches of log lines, and verifies that search finds each batch. */
    static SoakLoad logs(SoakContext context, String name, SynapClient client) {
        BlockingLogs logs = client.logs().blocking();
        logs.createProject(name);
        AckedWriteVerifier verifier = context.verifier(name);
        return new WriteReadBackLoad(
                verifier,
                LOG_BATCHES,
                (number, _) -> {
                    // Retries, because ingestion and indexing lag after a restart.
                    long deadline = System.nanoTime() + LOG_SEARCH_TIMEOUT.toNanos();
                    while (logs.search(name, "batch" + number, LogFilter.all(), LOG_LINES)
                                    .records()
                                    .size()
                            < LOG_LINES) {
                        if (!verifier.isStillExpected(number) || System.nanoTime() - deadline > 0) {
                            return false;
                        }
                        Thread.sleep(LOG_PAUSE);
                    }
                    return true;
                },
                (number, value) -> logs.send(name, "soak", lines(number, value.length())));
    }

    private static List<String> lines(long batch, int fakeDurationMillis) {
        List<String> lines = new ArrayList<>();
        for (int i = 0; i < LOG_LINES; i++) {
            lines.add(
                    i % 10 == 0
                            ? "ERROR payment " + (batch * LOG_LINES + i) + " failed in batch" + batch
                            : "INFO order " + i + " of batch" + batch + " took " + (fakeDurationMillis + i) + " ms");
        }
        return lines;
    }

    /** Returns the key of a write. Keys are reused after {@link #RETAINED_WRITES} writes, so the data does not grow. */
    private static String slotKey(String name, long number) {
        return name + ":" + number % RETAINED_WRITES;
    }

    /** A RESP connection that fails over to the next node after an error. */
    static final class FailoverRespClient implements AutoCloseable {
        private final SoakContext context;
        private long nodeIndex;
        private @Nullable BenchRespClient client;

        FailoverRespClient(SoakContext context, long nodeIndex) {
            this.context = context;
            this.nodeIndex = nodeIndex;
        }

        BenchRespReply call(String... words) throws IOException {
            try {
                if (client == null) {
                    client = new BenchRespClient(context.node(nodeIndex++).port());
                }
                BenchRespReply reply = client.call(words);
                if (reply.isError()) {
                    throw new IOException(words[0] + " returned: " + reply.text());
                }
                return reply;
            } catch (IOException e) {
                close();
                throw e;
            }
        }

        @Override
        public void close() throws IOException {
            if (client != null) {
                client.close();
                client = null;
            }
        }
    }
}
