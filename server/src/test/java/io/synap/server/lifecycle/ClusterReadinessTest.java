package io.synap.server.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.replication.replica.ClientPorts;
import io.synap.server.cluster.forwarding.SteppedMemberLinks;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.topology.LeaderTracker;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the readiness of a node after its start. */
class ClusterReadinessTest {
    private final SteppedMemberLinks cluster = new SteppedMemberLinks();
    private final DataNode node = cluster.add();
    private final LeaderTracker tracker = Objects.requireNonNull(node.leaderTracker());
    private final ClusterReadiness readiness = new ClusterReadiness(node, null, () -> 0);

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void followerIsNotReadyUntilItHasCaughtUpWithTheLeader() {
        assertThat(readiness.notReadyReason()).startsWith("the cluster has no leader");

        followWithLag(5_000);
        assertThat(readiness.notReadyReason()).isEqualTo("this member is catching up with the leader");

        followWithLag(100);
        assertThat(readiness.notReadyReason()).isNull();
    }

    @Test
    void followerThatHasCaughtUpStaysReadyDuringAShortLag() {
        followWithLag(100);
        assertThat(readiness.notReadyReason()).isNull();

        followWithLag(5_000);
        assertThat(readiness.notReadyReason()).isNull();
    }

    @Test
    void leaderHasNothingToCatchUpWith() {
        cluster.elect(0);

        assertThat(readiness.notReadyReason()).isNull();
    }

    private void followWithLag(long millis) {
        tracker.setLeader("leader");
        tracker.add(new LeaderTracker.Server("leader", "127.0.0.1", new ClientPorts(1, 2), "token"));
        tracker.setStalenessSource(() -> millis);
    }
}
