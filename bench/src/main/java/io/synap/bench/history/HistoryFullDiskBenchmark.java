package io.synap.bench.history;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.load.BenchRespClient;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.ServerLaunchOptions;
import io.synap.bench.server.SmallDiskSynapLauncher;
import io.synap.bench.server.SynapLauncher;
import io.synap.bench.system.MeasurementException;
import io.synap.client.SynapClient;
import io.synap.client.error.SynapClientException;
import io.synap.client.room.BlockingRooms;
import io.synap.client.room.BlockingSharedGroup;
import io.synap.client.room.From;
import io.synap.client.room.GroupDelivery;
import io.synap.client.room.NewEvent;
import io.synap.client.room.RoomSettings;
import io.synap.client.room.SharedGroupSettings;
import io.synap.protocol.error.ErrorCode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * Fills a small disk with the history of a room and trims the room, ten times, and measures how soon appends resume.
 * One event in a hundred is a dead letter, so every file has to be rewritten. Confined to the measuring thread.
 */
public final class HistoryFullDiskBenchmark implements BenchmarkScenario {
    private static final String ID = "history.full-disk.";
    private static final String ROOM = "orders";
    private static final String FILE_BYTES = "synap_history_disk_bytes";
    private static final int DISK_MIB = 128;
    private static final int CYCLES = 10;
    private static final int BATCH = 50;
    private static final int BATCHES_PER_SNAPSHOT = 5;
    private static final int EVENTS_PER_DEAD_LETTER = 100;

    /** Base64 makes 8,000 characters of these bytes. */
    private static final int RANDOM_BYTES = 6000;

    /** A recovery must delete this much history, so that a mere trim of the write-ahead log does not count. */
    private static final long FREED_BYTES_MIN = 8 << 20;

    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Duration POLL = Duration.ofMillis(100);

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        env.assumeStartable();
        env.assumeInstalled("unshare");
        SmallDiskSynapLauncher launcher = new SmallDiskSynapLauncher(SynapLauncher.of(env.synap()), DISK_MIB);
        Path folder = env.newFolder(launcher);
        env.assume(launcher.canMount(folder), "this user cannot create a mount namespace for a small disk");
        ServerLaunchOptions options = ServerLaunchOptions.of(BenchPersistenceMode.EVERYSEC, folder)
                .withSettings("persistence.segment_bytes=4mb");
        try (BenchServer server = env.launch(launcher, options)) {
            server.awaitReady(BenchmarkEnvironment.READY_TIMEOUT);
            try (SynapClient client = SynapClient.connect("127.0.0.1:" + server.httpPort())) {
                measureCycles(env, new Workload(server, client));
            }
        }
    }

    private static void measureCycles(BenchmarkEnvironment env, Workload workload) throws IOException {
        long slowestMillis = 0;
        for (int cycle = 1; cycle <= CYCLES; cycle++) {
            long events = workload.fill();
            long millis = workload.trimAndAwaitRecovery().toMillis();
            slowestMillis = Math.max(slowestMillis, millis);
            env.synapMetric(ID + "recovery", "from a trim until appends resume", "ms")
                    .unguarded()
                    .add((double) millis);
            env.printProgress("cycle %d: full after %,d events, recovered in %,d ms", cycle, events, millis);
        }
        env.synapMetric(ID + "recovery.max", "the slowest of ten recoveries", "ms")
                .unguarded()
                .add((double) slowestMillis);
        env.note(
                "the disk recovered %d times; all %,d dead letters were then redriven, and compared byte by byte",
                CYCLES, workload.verifyDeadLetters());
    }

    /** The producer and the consumer of the room. */
    private static final class Workload {
        private final BenchServer server;
        private final BlockingRooms<String> rooms;
        private final BlockingSharedGroup<String> group;
        private final SplittableRandom random = new SplittableRandom(1);
        private final Map<Long, String> deadLetters = new HashMap<>();

        Workload(BenchServer server, SynapClient client) {
            this.server = server;
            rooms = client.rooms().blocking();
            rooms.create(ROOM, RoomSettings.unchanged(), 4 << 20);
            group = client.rooms().group(ROOM, "billing").blocking();
            var _ = group.create(From.first(), SharedGroupSettings.unchanged());
        }

        /** Appends until the disk is full, and returns the number of events. */
        long fill() throws IOException {
            BenchRespClient.run(server.port(), "SCONFIGURE", ROOM, "MAXLEN", "1000000");
            long batches = 0;
            while (tryAppendAndConsume()) {
                // Keep the write-ahead log short, so that it is history that fills the disk.
                if (++batches % BATCHES_PER_SNAPSHOT == 0) {
                    BenchRespClient.run(server.port(), "SAVE");
                }
            }
            return batches * BATCH;
        }

        Duration trimAndAwaitRecovery() throws IOException {
            double fullBytes = server.metric(FILE_BYTES);
            long startNanos = System.nanoTime();
            // Retention keeps the dead letters, which XTRIM would remove.
            BenchRespClient.run(server.port(), "SCONFIGURE", ROOM, "MAXLEN", Integer.toString(BATCH));
            while (server.metric(FILE_BYTES) > fullBytes - FREED_BYTES_MIN || !tryAppendAndConsume()) {
                if (System.nanoTime() - startNanos > TIMEOUT.toNanos()) {
                    throw new MeasurementException("the disk is still full " + TIMEOUT.toSeconds() + " s after a trim");
                }
                LockSupport.parkNanos(POLL.toNanos());
            }
            return Duration.ofNanos(System.nanoTime() - startNanos);
        }

        /** Returns false if the batch is refused with DISK_FULL. */
        private boolean tryAppendAndConsume() {
            try {
                var _ = rooms.publishAll(
                        ROOM, Stream.generate(this::randomEvent).limit(BATCH).toList());
            } catch (SynapClientException e) {
                if (e.is(ErrorCode.DISK_FULL)) {
                    return false;
                }
                throw e;
            }
            List<String> receipts = new ArrayList<>();
            for (GroupDelivery<String> delivery : receive(BATCH)) {
                if (delivery.event().offset() % EVENTS_PER_DEAD_LETTER == 0) {
                    group.reject(delivery, "invalid order");
                    deadLetters.put(delivery.event().offset(), delivery.value());
                } else {
                    receipts.add(delivery.receipt());
                }
            }
            var _ = group.ackAll(receipts);
            return true;
        }

        private NewEvent<String> randomEvent() {
            byte[] bytes = new byte[RANDOM_BYTES];
            random.nextBytes(bytes);
            return NewEvent.of(Base64.getEncoder().encodeToString(bytes));
        }

        private List<GroupDelivery<String>> receive(int count) {
            List<GroupDelivery<String>> deliveries = new ArrayList<>();
            while (deliveries.size() < count) {
                if (!deliveries.addAll(group.receive("consumer", count - deliveries.size(), Duration.ofSeconds(5)))) {
                    throw new MeasurementException("received only " + deliveries.size() + " of " + count + " events");
                }
            }
            return deliveries;
        }

        /** Redrives and compares all dead letters, and returns their number. */
        int verifyDeadLetters() {
            deadLetters.forEach((offset, data) -> {
                var _ = group.redrive(List.of(offset));
                GroupDelivery<String> delivery = receive(1).getFirst();
                if (!delivery.value().equals(data)) {
                    throw new MeasurementException("the dead letter at offset " + offset + " has changed");
                }
                group.ack(delivery);
            });
            return deadLetters.size();
        }
    }
}
