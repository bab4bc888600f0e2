package io.synap.server.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.lifecycle.SynapServer;
import io.synap.server.testkit.ThreeVoterCluster;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** On a busy machine an election outlasts the real read lease, which hides a missing wait. So this test lengthens the lease. */
@Tag("nightly")
@Timeout(180)
class FormerLeaseWaitTest {
    private static final long LEASE_NANOS = TimeUnit.SECONDS.toNanos(10);

    @Test
    void newLeaderServesOnlyAfterFormerLeaderLeaseExpires(@TempDir Path folder) throws Exception {
        try (ThreeVoterCluster cluster = new ThreeVoterCluster(folder)) {
            String leader = cluster.leader();
            List<String> followers = cluster.followers();
            for (String each : followers) {
                lengthenLease(cluster.member(each).instance());
            }
            long begin = System.nanoTime();

            cluster.member(leader).replicatedLog().stepDown(new IOException("a test"));
            Eventually.until(cluster.node(leader)::isNonLeaderMember);
            cluster.stop(leader);
            Eventually.until(() ->
                    followers.stream().anyMatch(each -> !cluster.node(each).isNonLeaderMember()));

            assertThat(System.nanoTime() - begin).isGreaterThan(LEASE_NANOS);
        }
    }

    /** The lease has no setting. With a clock that steps back at each reading, it always has that step left. */
    private static void lengthenLease(SynapServer server) throws ReflectiveOperationException {
        Object owner = server;
        for (String name : List.of("clusterComponents", "raftNode", "earlyElection", "lease")) {
            owner = field(owner, name).get(owner);
        }
        AtomicLong now = new AtomicLong(System.nanoTime());
        LongSupplier clock = () -> now.addAndGet(-LEASE_NANOS);
        synchronized (owner) {
            field(owner, "receivedNanos").set(owner, now.get());
            field(owner, "clock").set(owner, clock);
        }
    }

    private static Field field(Object owner, String name) throws NoSuchFieldException {
        Field field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }
}
