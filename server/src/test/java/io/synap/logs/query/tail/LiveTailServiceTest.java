package io.synap.logs.query.tail;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.query.records.LogRecordQuery;
import io.synap.logs.store.LogProjectRooms;
import io.synap.protocol.error.SynapException;
import io.synap.server.Eventually;
import io.synap.server.extension.LogServerFixture;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class LiveTailServiceTest implements LiveTailSubscription.Listener {
    private final LogServerFixture server = LogServerFixture.shared();
    private final String project = server.newProject();
    private final BlockingQueue<List<LiveTailSubscription.Update>> received = new LinkedBlockingQueue<>(10);

    @Override
    public void onUpdates(List<LiveTailSubscription.Update> updates) {
        received.add(updates);
    }

    @Override
    public void onEnded(SynapException reason) {
        received.add(List.of());
    }

    private List<String> next(LiveTailSubscription tail) throws InterruptedException {
        tail.requestUpdates();
        return received.take().stream().map(each -> each.cursor().text()).toList();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void slowTailQueryYieldsToOtherTasksAndLosesNoRecords(boolean isPast) throws InterruptedException {
        LogProjectRooms rooms = server.store().rooms(project);
        var before = rooms.records().info();
        server.post("/api/v1/projects/" + project + "/logs", "INFO a\nINFO b\nINFO c\nINFO d\n")
                .ok();
        Eventually.until(
                () -> server.get("/api/v1/projects/" + project + "/logs").text().contains("INFO d"));
        long start = (isPast ? rooms.records().info() : before).nextOffset();
        List<String> order = isPast ? List.of("d", "c", "b", "a") : List.of("a", "b", "c", "d");
        List<String> steps = new CopyOnWriteArrayList<>();

        try (LiveTailService tails = new LiveTailService(server::store)) {
            LiveTailSubscription.RecordFormat slow = new LiveTailSubscription.RecordFormat() {
                @Override
                public byte @Nullable [] json(LogRecordQuery.Found record) {
                    steps.add(record.entry().message());
                    tails.execute(() -> steps.add("other"));
                    long startNanos = System.nanoTime();
                    Eventually.until(() -> System.nanoTime() - startNanos > LiveTailSubscription.TIME_SLICE.toNanos());
                    return record.entry().message().equals(order.getLast()) ? new byte[1] : null;
                }

                @Override
                public int pastRecordsMax() {
                    return isPast ? 1 : 0;
                }
            };
            next(tails.open(
                    project,
                    SnakeCaseJson.MAPPER.createObjectNode(),
                    new LiveTailCursor(before.epoch(), start, 0),
                    () -> slow,
                    this));
        }

        assertThat(steps).filteredOn(order::contains).startsWith(order.toArray(String[]::new));
        // The arrival of the batch can have asked for a second turn before the first one has ended.
        assertThat(steps).containsSubsequence("other", order.get(2), "other", order.get(3));
    }

    @Test
    void batchBufferedForASlowClientIsFreedAndLaterReadAgainFromStorage() throws InterruptedException {
        LogProjectRooms rooms = server.store().rooms(project);
        var records = rooms.records().info();
        byte[] noise = new byte[45_000];
        new Random(1).nextBytes(noise);
        String line = Base64.getEncoder().encodeToString(noise) + "\n";
        server.post("/api/v1/projects/" + project + "/logs", line.repeat(2)).ok();
        Eventually.until(() -> rooms.records().info().length() == 2);
        long first = records.nextOffset();
        long firstCheck = System.nanoTime() + LiveTailSubscription.CHECK_INTERVAL.toNanos();

        try (LiveTailService tails = new LiveTailService(server::store)) {
            LiveTailSubscription tail = tails.open(
                    project,
                    SnakeCaseJson.MAPPER.createObjectNode(),
                    new LiveTailCursor(records.epoch(), first, 0),
                    this);
            assertThat(next(tail)).containsExactly(records.epoch() + "-" + (first + 1) + "-0");

            // The second batch arrives, and leaves because the client does not ask for it.
            Eventually.until(() -> tails.bufferedBytes.get() > 0 || System.nanoTime() - firstCheck > 0);
            Eventually.until(() -> tails.bufferedBytes.get() == 0);

            assertThat(next(tail)).containsExactly(records.epoch() + "-" + (first + 2) + "-0");
            tail.close();
        }
    }
}
