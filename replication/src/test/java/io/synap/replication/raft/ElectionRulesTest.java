package io.synap.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.replication.log.ReplicatedLog;
import io.synap.replication.raft.v1.MembershipProtos.LeaderSuspicion;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class ElectionRulesTest {
    private static final LeaderSuspicion SUSPECTS = LeaderSuspicion.newBuilder()
            .setTerm(2)
            .setSuspects(true)
            .setLastTerm(2)
            .setLastIndex(9)
            .build();

    private long nanos;
    private final LeaderFailureDetector detector = new LeaderFailureDetector(() -> nanos);

    private void run(long millis) {
        long end = nanos + TimeUnit.MILLISECONDS.toNanos(millis);
        while (nanos < end) {
            nanos = Math.min(end, nanos + detector.tick(true));
        }
    }

    @Test
    void followerConsidersLeaderDeadAfter1200MillisWithoutHeartbeat() {
        run(1_199);
        assertThat(detector.suspectsLeader()).isFalse();
        run(1);
        assertThat(detector.suspectsLeader()).isTrue();
        detector.onAppend();
        assertThat(detector.suspectsLeader()).isFalse();
    }

    @Test
    void followerPauseDoesNotCountTowardsLeaderTimeout() {
        run(500);
        nanos += TimeUnit.MINUTES.toNanos(1);
        assertThat(detector.isOverdue()).isFalse();
        run(500);
        assertThat(detector.suspectsLeader()).isFalse();
        run(200);
        assertThat(detector.suspectsLeader()).isTrue();
    }

    @Test
    void connectionErrorsFromBeforeTheLastHeartbeatDoNotMarkTheLeaderAsDead() {
        detector.onStreamClosed();
        assertThat(detector.suspectsLeader()).isFalse();
        long before = detector.appendCount();
        detector.onAppend();
        detector.onConnectionRefused(before);
        assertThat(detector.suspectsLeader()).isFalse();
    }

    @Test
    void followerStartsAnElectionOnlyIfAMajorityConsidersTheCurrentLeaderDead() {
        assertThat(EarlyElection.shouldStartElection("a", SUSPECTS, Map.of(), 2))
                .isFalse();
        assertThat(EarlyElection.shouldStartElection("a", SUSPECTS, Map.of("b", SUSPECTS), 5))
                .isFalse();
        for (long term = 1; term <= 3; term++) {
            LeaderSuspicion third = SUSPECTS.toBuilder().setTerm(term).build();
            assertThat(EarlyElection.shouldStartElection("a", SUSPECTS, Map.of("b", SUSPECTS, "c", third), 5))
                    .isEqualTo(term == 2);
        }
    }

    @Test
    void restartedMemberAssumesThatThePreviousLeaderStillHoldsAFullLease() {
        nanos = TimeUnit.DAYS.toNanos(1);
        assertThat(new FormerLeaderLease(() -> nanos).remainingNanos(7)).isGreaterThan(ReplicatedLog.LEASE_NANOS_MAX);
    }
}
