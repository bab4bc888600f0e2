package io.synap.server.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.replication.raft.ClusterMember;
import io.synap.replication.raft.ClusterStatus;
import io.synap.replication.raft.ClusterStatus.MemberProgress;
import io.synap.replication.raft.ClusterStatus.Role;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class UpgradeHandoverPolicyTest {
    private static final ClusterStatus STATUS = new ClusterStatus(
            "n1", 2, List.of(member("n1", Role.LEADER, 0), member("n2", Role.VOTER, 0), member("n3", Role.VOTER, 0)));

    private final AtomicLong nanos = new AtomicLong(-5);
    private final UpgradeHandoverPolicy policy = new UpgradeHandoverPolicy("n1", nanos::get);

    private static MemberProgress member(String name, Role role, long lag) {
        return new MemberProgress(new ClusterMember(name, "127.0.0.1:1"), role, /* reachable= */ true, lag, 0);
    }

    @Test
    void predecessorDoesNotGetTheLeadershipBackAtOnce() {
        policy.onLeader("n2");
        nanos.addAndGet(UpgradeHandoverPolicy.PREDECESSOR_PAUSE_NANOS);
        policy.onLeader("n1");
        assertThat(policy.candidates(STATUS)).containsExactly("n3");

        nanos.addAndGet(UpgradeHandoverPolicy.PREDECESSOR_PAUSE_NANOS);
        assertThat(policy.candidates(STATUS)).containsExactly("n2", "n3");
    }

    @Test
    void voterGetsTheLeadershipOnlyOnce() {
        policy.onTransferred("n2");
        policy.onLeader("n2");
        policy.onLeader("n1");
        nanos.addAndGet(UpgradeHandoverPolicy.PREDECESSOR_PAUSE_NANOS);

        assertThat(policy.candidates(STATUS)).containsExactly("n3");
    }

    @Test
    void failedTransferIsRetriedAfterAPauseAndThenGivenUp() {
        for (int attempt = 0; attempt < UpgradeHandoverPolicy.ATTEMPTS_MAX; attempt++) {
            assertThat(policy.candidates(STATUS)).contains("n2");
            policy.onFailed("n2");
            assertThat(policy.candidates(STATUS)).isEmpty();
            nanos.addAndGet(UpgradeHandoverPolicy.RETRY_NANOS);
        }

        assertThat(policy.candidates(STATUS)).containsExactly("n3");
    }

    @Test
    void laggingVoterIsNoCandidate() {
        MemberProgress lagging = member("n2", Role.VOTER, LeadershipTransfer.UP_TO_DATE_LAG_MAX + 1);

        assertThat(policy.candidates(new ClusterStatus("n1", 2, List.of(member("n1", Role.LEADER, 0), lagging))))
                .isEmpty();
    }
}
