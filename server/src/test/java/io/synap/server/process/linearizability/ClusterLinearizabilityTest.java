package io.synap.server.process.linearizability;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.process.ClusterProcesses;
import io.synap.server.process.NetworkNamespaces;
import io.synap.server.testkit.TestSeed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Clients use a cluster during fault injection, and the history must be linearizable. -Dsynap.seconds=N sets the
 * duration, -Dsynap.seed=N the faults, and -Dsynap.confirm=lease the leader's read mode. In runs of a minute or more,
 * members also lose their data, are removed and re-added, and have their clocks changed. -Dsynap.rate=N limits the
 * requests per second.
 */
@Tag("ci")
@Timeout(value = 3, unit = TimeUnit.HOURS)
class ClusterLinearizabilityTest {
    private static final long SECONDS = Long.getLong("synap.seconds", 8);
    private static final String CONFIRM = System.getProperty("synap.confirm", "quorum");
    private static final long SEED = TestSeed.get();
    private static final int RATE = Integer.getInteger("synap.rate", 4_000);

    /** Each round has its own history, which bounds the memory and the time of the check. */
    private static final long ROUND_SECONDS = Long.getLong("synap.round_seconds", 180);

    private static final Logger LOG = LoggerFactory.getLogger(ClusterLinearizabilityTest.class);

    @TempDir
    Path folder;

    private final List<AdjustableWallClock> clocks = new ArrayList<>();

    @Test
    void historyIsLinearizableUnderRandomFaults() throws Exception {
        for (int i = 0; SECONDS >= 60 && i < ClusterProcesses.COUNT; i++) {
            clocks.add(AdjustableWallClock.of(folder.resolve("n" + i)));
        }
        try (NetworkNamespaces hosts = hosts();
                ClusterProcesses members =
                        ClusterProcesses.on(hosts, folder, "cluster.confirm=" + CONFIRM, "cluster.reads=member")) {
            disturb(members, hosts);
        }
    }

    /** Returns a network namespace for each member, or null if this machine does not allow namespaces. */
    private static @Nullable NetworkNamespaces hosts() {
        try {
            return new NetworkNamespaces(ClusterProcesses.COUNT);
        } catch (IOException e) {
            LOG.warn("the network is not cut, because that needs root and the program ip: {}", e.getMessage());
            return null;
        }
    }

    private void disturb(ClusterProcesses members, @Nullable NetworkNamespaces hosts) throws Exception {
        int leader = members.write("ready", "yes");
        members.awaitOnAll("ready", "yes");
        TtlWorkload.create(members, leader);
        TtlWorkload countdown = new TtlWorkload();
        ClusterFaultInjector injector = new ClusterFaultInjector(members, hosts, clocks, new Random(SEED));
        Random seeds = new Random(SEED + 1);
        long begin = System.nanoTime();
        long seconds = 0;
        int faults = 0;
        for (int number = 1; seconds < SECONDS; number++) {
            String name = "round" + number;
            try (ClusterHistoryRound round = new ClusterHistoryRound(members, name, countdown)) {
                round.start(seeds, RATE);
                faults += injector.disturb(Math.min(ROUND_SECONDS, SECONDS - seconds));
                members.write("ready", name);
                members.awaitOnAll("ready", name);
                List<String> violations = round.verify();
                seconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - begin);
                LOG.info(
                        "round {}, {} of {} s: {} violations in {}",
                        number,
                        seconds,
                        SECONDS,
                        violations.size(),
                        round);
                assertThat(violations).isEmpty();
            }
        }
        LOG.info("verdict: no violation in {} s with {} faults, seed {}", seconds, faults, SEED);
    }
}
