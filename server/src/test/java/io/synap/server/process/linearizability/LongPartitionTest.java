package io.synap.server.process.linearizability;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.process.ClusterProcesses;
import io.synap.server.process.NetworkNamespaces;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestSeed;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Partitions a cluster for up to two minutes, which is longer than every timeout between members. The majority must serve meanwhile, the
 * history must be linearizable, and nothing that TCP delivers after the partition may take effect after its reply.
 *
 * <p>The test needs root. {@code -Dsynap.partitions=REGEX} selects partitions by name, such as {@code FOLLOWER_ISOLATED_8}.
 */
@Tag("nightly")
@Timeout(value = 20, unit = TimeUnit.MINUTES)
class LongPartitionTest {
    /** The member that is cut off from the two others, and the directions in which packets are lost. */
    private enum Shape {
        FOLLOWER_ISOLATED(false, true, true),
        FOLLOWER_CANNOT_SEND(false, true, false),
        FOLLOWER_CANNOT_RECEIVE(false, false, true),
        LEADER_ISOLATED(true, true, true),
        LEADER_CANNOT_RECEIVE(true, false, true);

        private final boolean cutsLeader;
        private final boolean losesOutgoing;
        private final boolean losesIncoming;

        Shape(boolean cutsLeader, boolean losesOutgoing, boolean losesIncoming) {
            this.cutsLeader = cutsLeader;
            this.losesOutgoing = losesOutgoing;
            this.losesIncoming = losesIncoming;
        }
    }

    private record Partition(Shape shape, int seconds) {
        String name() {
            return shape + "_" + seconds;
        }
    }

    /**
     * Linux retransmits about 7, 13, 26, 53 and 106 seconds after the first attempt. Each partition ends soon after one of these, so that a
     * retry on another connection overtakes the original request.
     */
    private static final List<Partition> PARTITIONS = List.of(
            new Partition(Shape.FOLLOWER_ISOLATED, 8),
            new Partition(Shape.LEADER_CANNOT_RECEIVE, 15),
            new Partition(Shape.FOLLOWER_CANNOT_RECEIVE, 30),
            new Partition(Shape.FOLLOWER_CANNOT_SEND, 60),
            new Partition(Shape.LEADER_ISOLATED, 120),
            new Partition(Shape.FOLLOWER_ISOLATED, 120));

    /** After this time, the leader has ended the waits of a member that is cut off, and that member is not ready. */
    private static final int DETECTION_SECONDS_MAX = 30;

    /** Linux waits at most two minutes between two retransmissions. */
    private static final Duration RETRANSMISSION_MAX = Duration.ofMinutes(3);

    private static final int REQUESTS_PER_SECOND = 50;
    private static final String SELECTED = System.getProperty("synap.partitions", ".*");
    private static final Logger LOG = LoggerFactory.getLogger(LongPartitionTest.class);

    @TempDir
    Path folder;

    private final Random random = new Random(TestSeed.get());
    private final List<String> violations = new ArrayList<>();

    @Test
    void longNetworkPartitionLosesNoWriteAndNoRequestTakesEffectAfterItWasAnswered() throws Exception {
        List<Partition> selected = PARTITIONS.stream()
                .filter(each -> each.name().matches(SELECTED))
                .toList();
        assertThat(selected).as("the partitions named %s", SELECTED).isNotEmpty();
        try (NetworkNamespaces hosts = new NetworkNamespaces(ClusterProcesses.COUNT);
                ClusterProcesses members = ClusterProcesses.on(hosts, folder, "cluster.reads=member")) {
            members.awaitVoters();
            TtlWorkload.create(members, members.awaitLeader());
            TtlWorkload countdown = new TtlWorkload();
            for (Partition each : selected) {
                run(each, hosts, members, countdown);
            }
        }
        assertThat(violations).isEmpty();
    }

    private void run(Partition partition, NetworkNamespaces hosts, ClusterProcesses members, TtlWorkload countdown)
            throws Exception {
        String name = partition.name();
        int leader = members.awaitLeader();
        int victim = partition.shape().cutsLeader ? leader : (leader + 1) % ClusterProcesses.COUNT;
        try (ClusterHistoryRound history = new ClusterHistoryRound(members, name, countdown);
                LateRequestWorkload lateRequests = new LateRequestWorkload(members, name)) {
            history.start(random, REQUESTS_PER_SECOND);
            String list = name + ":list";
            try (RespClient worker = members.connect(victim, 0)) {
                worker.send("BLPOP", list, "0");
                worker.flush();
                Eventually.untilAskingRarely(
                        () -> String.valueOf(members.call(members.awaitLeader(), "INFO", "clients"))
                                .matches("(?s).*blocked_clients:[1-9].*"));
                cut(hosts, partition.shape(), victim);
            }
            long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(partition.seconds());
            lateRequests.start();
            members.write(name, "the majority serves", victim);
            Eventually.within(RETRANSMISSION_MAX, () -> System.nanoTime() - end > 0);
            if (partition.seconds() >= DETECTION_SECONDS_MAX) {
                checkThatMemberIsGivenUp(members, victim, name, list);
            }
            hosts.heal();
            long healed = System.nanoTime();
            lateRequests.awaitReplies();
            members.awaitVoters();
            Eventually.untilAskingRarely(() -> members.isReady(victim));
            LOG.info(
                    "{}: n{} is ready {} after the partition",
                    name,
                    victim,
                    Duration.ofNanos(System.nanoTime() - healed));
            Eventually.within(RETRANSMISSION_MAX, () -> !hosts.isRetransmitting());

            history.verify().forEach(each -> violations.add(name + ": " + each));
            violations.addAll(ClusterWorkload.verify(members, List.of(lateRequests)));
            LOG.info(
                    "{} of n{}: {} definite replies, {}; violations so far: {}",
                    name,
                    victim,
                    lateRequests.size(),
                    history,
                    violations);
        }
    }

    private static void cut(NetworkNamespaces hosts, Shape shape, int victim) throws IOException {
        for (int other = 0; other < ClusterProcesses.COUNT; other++) {
            if (other != victim && shape.losesOutgoing) {
                hosts.cut(victim, other);
            }
            if (other != victim && shape.losesIncoming) {
                hosts.cut(other, victim);
            }
        }
    }

    /**
     * The client that was blocked on the list has disconnected, and its partitioned member could not notify the leader.
     */
    private void checkThatMemberIsGivenUp(ClusterProcesses members, int victim, String name, String list) {
        if (members.isReady(victim)) {
            violations.add(name + ": the member that is cut off passes its readiness probe");
        }
        Eventually.untilAskingRarely(() -> members.call(members.awaitLeader(), "RPUSH", list, "item") instanceof Long);
        int leader = members.write(name, "the item is pushed", victim);
        if (Long.valueOf(0).equals(members.call(leader, "LLEN", list))) {
            violations.add(name + ": the wait of a disconnected worker has taken an item");
        }
    }
}
