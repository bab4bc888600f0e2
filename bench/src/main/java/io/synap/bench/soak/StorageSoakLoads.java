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

/** The loads on data that is read again: keys, collections, a room and logs. Each is confined to its runner. */
final class StorageSoakLoads {
    /** The writes retained per load. */
    private static final int SIZE = 500;

    private static final int LOG_BATCHES = 20;
    private static final int LOG_LINES = 20;
    private static final Duration LOG_PATIENCE = Duration.ofSeconds(30);
    private static final Duration LOG_PAUSE = Duration.ofMillis(200);
    private static final int TTL_MILLIS_MAX = 5_000;

    private StorageSoakLoads() {}

    /** Over a WebSocket. Each step also writes a key that only its expiry removes. */
    static SoakLoad keys(SoakContext run, String name, SynapClient client) {
        BlockingKv<String> kv = client.kv().blocking();
        return new WriteReadBackLoad(
                run.verifier(name),
                SIZE,
                (number, value) ->
                        kv.get(slot(name, number)).filter(value::equals).isPresent(),
                (number, value) -> {
                    kv.set(name + ":expiring:" + number, value, Duration.ofMillis(1 + number * 37 % TTL_MILLIS_MAX));
                    kv.set(slot(name, number), value);
                });
    }

    /** Keys over HTTP, through all nodes in turn. */
    static SoakLoad http(SoakContext run, String name, HttpClient http) {
        return new WriteReadBackLoad(
                run.verifier(name),
                SIZE,
                (number, value) -> value.equals(
                        send(http, request(run, name, number, "?raw=true").GET(), true)),
                (number, value) -> send(
                        http, request(run, name, number, "").PUT(HttpRequest.BodyPublishers.ofString(value)), false));
    }

    private static HttpRequest.Builder request(SoakContext run, String name, long number, String query) {
        // The number of writes that are kept is no multiple of three, so another member reads what one has written.
        long turn = query.isEmpty() ? number : number + SIZE;
        return HttpRequest.newBuilder(URI.create(
                        "http://127.0.0.1:" + run.node(turn).httpPort() + "/api/v1/kv/" + slot(name, number) + query))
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

    /** A hash, a list, a sorted set and a set in turn, over the Redis protocol. */
    static SoakLoad collections(SoakContext run, String name, Resp resp) {
        return new WriteReadBackLoad(
                run.verifier(name),
                SIZE,
                (number, value) -> switch ((int) (number % 4)) {
                    case 0 ->
                        resp.call("HGET", name + ":hash", "f" + number % SIZE)
                                .text()
                                .equals(value);
                    case 1 -> !resp.call("LPOS", name + ":list", value).isNil();
                    case 2 ->
                        resp.call("ZSCORE", name + ":sorted", value).text().equals(Long.toString(number));
                    default ->
                        resp.call("SISMEMBER", set(name, number), value).text().equals("1");
                },
                (number, value) -> {
                    switch ((int) (number % 4)) {
                        case 0 -> resp.call("HSET", name + ":hash", "f" + number % SIZE, value);
                        case 1 -> {
                            resp.call("LTRIM", name + ":list", "0", Integer.toString(SIZE / 4));
                            resp.call("LPUSH", name + ":list", value);
                        }
                        case 2 -> {
                            resp.call("ZREMRANGEBYSCORE", name + ":sorted", "-inf", Long.toString(number - SIZE));
                            resp.call("ZADD", name + ":sorted", Long.toString(number), value);
                        }
                        default -> {
                            resp.call("DEL", set(name, number + SIZE));
                            resp.call("SADD", set(name, number), value);
                        }
                    }
                });
    }

    /** One set is written, the one before is read, and the third one is deleted. */
    private static String set(String name, long number) {
        return name + ":set:" + number / SIZE % 3;
    }

    /** A room with retention, whose events are read by their offsets. */
    static SoakLoad room(SoakContext run, String name, SynapClient client) {
        BlockingRooms<String> rooms = client.rooms().blocking();
        rooms.create(name, RoomSettings.unchanged().keepEvents(2 * SIZE));
        long[] offsets = new long[SIZE];
        AckedWriteVerifier verifier = run.verifier(name);
        return new WriteReadBackLoad(
                verifier,
                SIZE,
                (number, value) -> hasEvent(rooms, name, offsets[(int) (number % SIZE)], value),
                (number, value) -> offsets[(int) (number % SIZE)] =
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

    /** Batches of lines, each of which the search must find. */
    static SoakLoad logs(SoakContext run, String name, SynapClient client) {
        BlockingLogs logs = client.logs().blocking();
        logs.createProject(name);
        AckedWriteVerifier verifier = run.verifier(name);
        return new WriteReadBackLoad(
                verifier,
                LOG_BATCHES,
                (number, _) -> {
                    // The worker and the index are behind after a restart.
                    long deadline = System.nanoTime() + LOG_PATIENCE.toNanos();
                    while (logs.search(name, "batch" + number, LogFilter.all(), LOG_LINES)
                                    .records()
                                    .size()
                            < LOG_LINES) {
                        if (!verifier.expects(number) || System.nanoTime() - deadline > 0) {
                            return false;
                        }
                        Thread.sleep(LOG_PAUSE);
                    }
                    return true;
                },
                (number, value) -> logs.send(name, "soak", lines(number, value.length())));
    }

    private static List<String> lines(long batch, int millis) {
        List<String> lines = new ArrayList<>();
        for (int i = 0; i < LOG_LINES; i++) {
            lines.add(
                    i % 10 == 0
                            ? "ERROR payment " + (batch * LOG_LINES + i) + " failed in batch" + batch
                            : "INFO order " + i + " of batch" + batch + " took " + (millis + i) + " ms");
        }
        return lines;
    }

    private static String slot(String name, long number) {
        return name + ":" + number % SIZE;
    }

    /** A connection of the Redis protocol that continues with the next node after a failure. */
    static final class Resp implements AutoCloseable {
        private final SoakContext run;
        private long turn;
        private @Nullable BenchRespClient client;

        Resp(SoakContext run, long turn) {
            this.run = run;
            this.turn = turn;
        }

        BenchRespReply call(String... words) throws IOException {
            try {
                if (client == null) {
                    client = new BenchRespClient(run.node(turn++).port());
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
