package io.synap.server.core.tiering;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.client.room.BlockingRooms;
import io.synap.replication.tiering.DiskHistoryFileStore;
import io.synap.server.Eventually;
import io.synap.server.core.node.DataNode;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.testkit.RespClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A server with persistence, and a client of the Redis protocol. Event n of a room has the id n-1. Confined to one thread. */
final class HistoryServer implements AutoCloseable {
    static final int EVENT_BYTES = 16 << 10;
    static final int EVENTS_PER_MB = (1 << 20) / EVENT_BYTES;

    final LogServerFixture http;
    final RespClient redis;

    HistoryServer(Path data, String... settings) throws IOException {
        List<String> all = new ArrayList<>(
                List.of("persistence.enabled=true", "persistence.dir=" + data, "resp.enabled=true", "resp.port=0"));
        all.addAll(List.of(settings));
        http = LogServerFixture.start(all.toArray(String[]::new));
        redis = new RespClient(http.server().respPort());
    }

    DataNode node() {
        return http.node();
    }

    DiskHistoryFileStore store() {
        return Objects.requireNonNull(node().history().store());
    }

    BlockingRooms<String> rooms() {
        return http.client().rooms().blocking();
    }

    static String value(int number) {
        return String.format("%08d", number).repeat(EVENT_BYTES / 8);
    }

    @Nullable
    Object append(String room, int number) throws IOException {
        return redis.call("XADD", room, number + "-1", "v", value(number));
    }

    /** Appends the events from {@code from} to before {@code to}. */
    void append(String room, int from, int to) throws IOException {
        for (int number = from; number < to; number++) {
            assertThat(append(room, number)).isEqualTo(number + "-1");
        }
    }

    /** Compares the whole room with the events from {@code from} to before {@code to}. */
    void assertHas(String room, int from, int to) throws IOException {
        assertThat(redis.call("XLEN", room)).isEqualTo((long) to - from);
        for (int first = from; first < to; first += EVENTS_PER_MB) {
            List<Object> expected = new ArrayList<>();
            for (int number = first; number < Math.min(to, first + EVENTS_PER_MB); number++) {
                expected.add(List.of(number + "-1", List.of("v", value(number))));
            }
            Object page = redis.call("XRANGE", room, first + "-1", "+", "COUNT", Integer.toString(EVENTS_PER_MB));
            assertThat(expected.equals(page)).as("the events from %d on", first).isTrue();
        }
    }

    /** Waits until the room has at most this much in memory, and the rest is in files. */
    void awaitMemory(String room, long bytesMax) {
        Eventually.until(() -> rooms().history(room).memoryBytes() <= bytesMax && store().unwrittenBytes() == 0);
    }

    @Override
    public void close() throws IOException {
        try (http) {
            redis.close();
        }
    }
}
