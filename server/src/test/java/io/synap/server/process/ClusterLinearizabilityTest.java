package io.synap.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Clients use a cluster while faults happen to its members; afterwards it must have answered as one server would.
 * -Dsynap.seconds=N sets for how long, -Dsynap.seed=N the faults, and -Dsynap.confirm=lease how the leader reads. From a minute on,
 * members also lose their data, are removed and added again, and their clocks are set.
 */
@Tag("ci")
@Timeout(value = 3, unit = TimeUnit.HOURS)
class ClusterLinearizabilityTest {
    private static final long SECONDS = Long.getLong("synap.seconds", 8);
    private static final String CONFIRM = System.getProperty("synap.confirm", "quorum");
    private static final long SEED = Long.getLong("synap.seed", System.nanoTime());
    /** The longest is longer than most pauses, so that a paused leader still answers, and must not show what is old by then. */
    private static final int[] REPLY_MILLIS_MAX = {500, 1_500, 8_000};

    /** How many requests a client sends to a member before it asks another one. */
    private static final int REQUESTS_MEAN = 20;

    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(3);

    private static final Logger LOG = LoggerFactory.getLogger(ClusterLinearizabilityTest.class);

    @TempDir
    Path folder;

    private final List<AdjustableWallClock> clocks = new ArrayList<>();
    private final RegisterWorkload registers = new RegisterWorkload("");
    private final QueueDeliveryWorkload jobs = new QueueDeliveryWorkload("");
    private final RoomOffsetWorkload events = new RoomOffsetWorkload("");
    private volatile boolean over;

    @Test
    void membersTogetherAnswerAsOneServer() throws Exception {
        for (int i = 0; SECONDS >= 60 && i < ClusterProcesses.COUNT; i++) {
            clocks.add(AdjustableWallClock.of(folder.resolve("n" + i)));
        }
        try (NetworkNamespaces hosts = hosts();
                ClusterProcesses members = ClusterProcesses.on(hosts, folder, "cluster.confirm=" + CONFIRM)) {
            disturb(members, hosts);
        }
    }

    /** Hosts of their own for the members; null if this machine does not allow them. */
    private static @Nullable NetworkNamespaces hosts() {
        try {
            return new NetworkNamespaces(ClusterProcesses.COUNT);
        } catch (IOException refused) {
            LOG.warn("the network is not cut, because that needs root and the program ip: {}", refused.getMessage());
            return null;
        }
    }

    private void disturb(ClusterProcesses members, @Nullable NetworkNamespaces hosts) throws Exception {
        int leader = members.write("ready", "yes");
        members.awaitOnAll("ready", "yes");
        jobs.create(members, leader);
        events.create(members, leader);
        TtlWorkload.create(members, leader);
        TtlWorkload countdown = new TtlWorkload();

        // Who only reads is never held up by a write that a leader without the others cannot confirm.
        List<ClusterWorkload.Use> uses = List.of(
                registers::use,
                registers::use,
                registers::use,
                registers::use,
                registers::use,
                registers::read,
                registers::read,
                registers::read,
                jobs::use,
                jobs::use,
                events::use,
                events::use,
                countdown::use);
        List<Thread> clients = new ArrayList<>();
        for (ClusterWorkload.Use each : uses) {
            Random random = new Random(SEED + 1 + clients.size());
            clients.add(Thread.ofVirtual().start(() -> use(members, each, random)));
        }
        int faults = new ClusterFaultInjector(members, hosts, clocks, new Random(SEED)).disturb(SECONDS);
        members.write("ready", "again");
        members.awaitOnAll("ready", "again");
        over = true;
        for (Thread each : clients) {
            each.join();
        }
        LOG.info(
                "seed {}: {} faults, {} writes and reads of keys, {} of a queue, {} of a room",
                SEED,
                faults,
                registers.size(),
                jobs.size(),
                events.size());
        List<ClusterWorkload> loads = List.of(registers, jobs, events, countdown);
        assertThat(loads).allMatch(each -> each.size() > 0);
        assertThat(ClusterWorkload.verify(members, loads))
                .as("-Dsynap.seed=%d", SEED)
                .isEmpty();
    }

    private void use(ClusterProcesses members, ClusterWorkload.Use use, Random random) {
        while (!over) {
            int patience = REPLY_MILLIS_MAX[random.nextInt(REPLY_MILLIS_MAX.length)];
            try (RespClient client = members.connect(random.nextInt(ClusterProcesses.COUNT), patience)) {
                boolean useful = true;
                while (useful && !over) {
                    useful = use.use(client, random) && random.nextInt(REQUESTS_MEAN) > 0;
                    LockSupport.parkNanos(PAUSE_NANOS);
                }
            } catch (IOException away) {
                // Another member is asked.
            }
            LockSupport.parkNanos(PAUSE_NANOS);
        }
    }
}
