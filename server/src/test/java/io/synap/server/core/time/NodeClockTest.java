package io.synap.server.core.time;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.synap.replication.clock.ClusterTime;
import io.synap.replication.clock.PersistedClock;
import java.time.Clock;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests node time across wall clock steps, system suspends and reboots. */
final class NodeClockTest {
    private static final long HOUR = 3_600_000;
    private static final long NOON = Instant.parse("2026-06-01T12:00:00Z").toEpochMilli();

    private final Machine machine = new Machine();
    private PersistedClock kept = PersistedClock.NONE;

    /** A machine whose clocks a test moves. */
    private static final class Machine {
        long wall = NOON;
        long awake = 5_000;
        long slept;
        String boot = "first";
        PersistedClock kept = PersistedClock.NONE;

        void pass(long millis) {
            wall += millis;
            awake += millis;
        }

        void sleep(long millis) {
            wall += millis;
            slept += millis;
        }

        void startAgain(long downMillis) {
            wall += downMillis;
            awake = 1_000;
            slept = 0;
            boot += "'";
        }

        ClockSources clocks() {
            Clock clock = ((InstantSource) () -> Instant.ofEpochMilli(wall)).withZone(ZoneOffset.UTC);
            return new ClockSources(clock, () -> awake * 1_000_000, () -> boot.isEmpty() ? -1 : awake + slept, boot);
        }
    }

    @Test
    void offsetCountsAsReceivedOnlyFromALeaderWithTheSameCorrection() {
        NodeClock follower = member(machine, PersistedClock.NONE);

        follower.followLeader(new ClusterTime(NOON, 0, 60_000, /* estimated= */ false, /* correctionId= */ 7), 0);
        assertThat(follower.offsetReceivedMillis()).isZero();

        follower.followLeader(new ClusterTime(NOON, 0, 0), 0);
        assertThat(follower.offsetReceivedMillis()).isEqualTo(NOON);
    }

    private NodeClock start(long lastMillis) {
        return new NodeClock(machine.clocks(), kept, lastMillis, false, now -> kept = now);
    }

    private static NodeClock member(Machine machine, PersistedClock before) {
        return new NodeClock(machine.clocks(), before, 0, true, now -> machine.kept = now);
    }

    /** Advances time on two servers and polls their clocks, as their expiry threads do. */
    private static void pass(long millis, Machine one, NodeClock first, Machine other, NodeClock second) {
        for (long rest = millis; rest > 0; rest -= 100) {
            one.pass(100);
            other.pass(100);
            first.checkAndPersist();
            second.checkAndPersist();
        }
    }

    private static void assertTime(NodeClock clock, long now, long wallAhead) {
        // In this order: a sleep is noticed by the wall clock.
        assertThat(clock.currentClientOffsetMillis()).isEqualTo(wallAhead);
        assertThat(clock.now()).isEqualTo(now);
    }

    @Test
    void wallClockStepDoesNotChangeNodeTime() {
        NodeClock clock = start(0);
        assertTime(clock, NOON, 0);
        machine.wall += HOUR;
        machine.pass(10);
        assertTime(clock, NOON + 10, HOUR);
        machine.wall -= 3 * HOUR;
        assertTime(clock, NOON + 10, -2 * HOUR);
        machine.wall += 2 * HOUR;
        assertTime(clock, NOON + 10, 0);
    }

    @Test
    void correctionStepsOnlyTheClientOffset() {
        NodeClock clock = member(machine, PersistedClock.NONE);
        machine.wall -= 2 * HOUR;
        assertThat(clock.clusterTime().skewMillis()).isEqualTo(-2 * HOUR);

        clock.applyCorrection(new ClockCorrection(NOON, -2 * HOUR));

        assertTime(clock, NOON, -2 * HOUR);
        assertThat(clock.clientClock().millis()).isEqualTo(machine.wall);
    }

    @Test
    void leaderTimeFromBeforeACorrectionDoesNotUndoIt() {
        NodeClock follower = member(machine, PersistedClock.NONE);
        ClusterTime uncorrected = new ClusterTime(NOON, 0, 0);
        follower.followLeader(uncorrected, 0);
        follower.applyCorrection(new ClockCorrection(NOON, -2 * HOUR));

        follower.followLeader(uncorrected, 0);
        machine.pass(1000);
        follower.checkAndPersist();
        assertTime(follower, NOON + 1000, -2 * HOUR);

        follower.followLeader(new ClusterTime(NOON + 1000, -HOUR, -HOUR, /* estimated= */ false, NOON), 0);
        assertTime(follower, NOON + 1000, -HOUR);
    }

    @Test
    void restartDoesNotRepeatACorrectionAfterTheOffsetHasMovedOn() {
        NodeClock clock = member(machine, PersistedClock.NONE);
        ClockCorrection correction = new ClockCorrection(NOON, -2 * HOUR);
        clock.applyCorrection(correction);
        clock.followGroup(new ClusterTime(NOON, -HOUR, -HOUR), 0);
        clock.checkAndPersist();

        NodeClock restarted = member(machine, machine.kept);
        restarted.applyCorrection(correction);

        assertTime(restarted, NOON, -HOUR);
    }

    @Test
    void singleServerIgnoresTheCorrectionInItsDataAlsoWhenItBecomesAMember() {
        ClockCorrection correction = new ClockCorrection(NOON - HOUR, -2 * HOUR);
        NodeClock single = start(0);
        single.applyCorrection(correction);
        single.checkAndPersist();
        assertTime(single, NOON, 0);

        NodeClock member = member(machine, kept);
        member.applyCorrection(correction);
        assertTime(member, NOON, 0);
    }

    @Test
    void wallClockJumpFrom1970ToPresentLeavesMonotonicNodeTimeUnchanged() {
        machine.wall = 60_000;
        NodeClock clock = start(0);
        machine.wall = NOON;
        assertTime(clock, 60_000, NOON - 60_000);
    }

    @Test
    void systemSuspendCountsAsElapsedTime() {
        NodeClock clock = start(0);
        machine.sleep(8 * HOUR);
        assertTime(clock, NOON + 8 * HOUR, 0);
        machine.sleep(HOUR);
        machine.wall -= 2 * HOUR;
        assertTime(clock, NOON + 9 * HOUR, -2 * HOUR);
    }

    @Test
    void systemSuspendDoesNotCountAsElapsedTimeIfOsProvidesNoBootTimeClock() {
        machine.boot = "";
        NodeClock clock = start(0);
        machine.sleep(HOUR);
        assertTime(clock, NOON, HOUR);
    }

    @Test
    void processRestartIgnoresWallClockStepsDuringDowntime() {
        var _ = start(0);
        machine.pass(100);
        machine.sleep(HOUR);
        machine.wall -= 5 * HOUR;
        assertTime(start(NOON + 50), NOON + 100 + HOUR, -5 * HOUR);
        machine.wall += 5 * HOUR;
        assertTime(start(NOON + 50), NOON + 100 + HOUR, 0);
    }

    @Test
    void downtimeAcrossARebootIsMeasuredByTheWallClock() {
        NodeClock clock = start(0);
        machine.wall += HOUR;
        clock.checkAndPersist();
        machine.startAgain(60_000);
        assertTime(start(NOON), NOON + 60_000, HOUR);
    }

    @Test
    void nodeTimeNeverPrecedesTheLastStoredTimestamp() {
        assertTime(start(NOON + HOUR), NOON + HOUR, -HOUR);
        machine.startAgain(0);
        machine.wall = 0;
        assertTime(start(NOON + HOUR), NOON + HOUR, -NOON - HOUR);
    }

    @Test
    void smallWallClockJitterIsIgnored() {
        NodeClock clock = start(0);
        machine.wall += 2;
        assertTime(clock, NOON, 0);
        assertTime(start(0), NOON, 0);
    }

    @ParameterizedTest
    @ValueSource(longs = {HOUR, -HOUR})
    void newLeaderContinuesClusterTimeDespiteClockSkew(long ahead) {
        Machine other = new Machine();
        other.wall += ahead;
        other.awake += 70_000;
        NodeClock first = member(machine, PersistedClock.NONE);
        NodeClock second = member(other, PersistedClock.NONE);
        first.becomeLeader(0);
        second.followLeader(first.clusterTime(), 0);
        assertTime(second, NOON, 0);
        assertThat(second.aheadOfClusterMillis()).isEqualTo(ahead);

        // A follower keeps the common clock, and the next leader lets it approach its own.
        pass(20_000, machine, first, other, second);
        assertTime(second, NOON + 20_000, 0);
        second.becomeLeader(NOON + 20_005);
        pass(20_000, machine, first, other, second);
        assertThat(second.now()).isEqualTo(NOON + 40_005);
        assertThat(second.currentClientOffsetMillis()).isEqualTo(ahead > 0 ? 2_000 : -2_000);
        assertThat(second.clientClock().millis()).isEqualTo(second.now() + second.currentClientOffsetMillis());
        first.followLeader(second.clusterTime(), 0);
        pass(20_000, machine, first, other, second);
        assertThat(first.currentClientOffsetMillis()).isEqualTo(second.currentClientOffsetMillis());
        pass(10 * HOUR, machine, first, other, second);
        assertThat(second.clientClock().millis()).isEqualTo(other.wall);
        assertThat(second.aheadOfClusterMillis()).isZero();
        assertThat(first.clientClock().millis()).isCloseTo(other.wall, within(5L));
    }

    @ParameterizedTest
    @ValueSource(longs = {40, -40})
    void clusterTimeDoesNotJumpOnFailoverBetweenNodesWithSynchronizedClocks(long skew) {
        Machine other = new Machine();
        other.wall += skew;
        NodeClock first = member(machine, PersistedClock.NONE);
        NodeClock second = member(other, PersistedClock.NONE);
        first.becomeLeader(0);
        second.followLeader(first.clusterTime(), 0);
        second.becomeLeader(0);
        pass(20_000, machine, first, other, second);
        assertTime(second, NOON + 20_000, 0);
        assertTime(member(other, other.kept), NOON + 20_000, 0);
    }

    @Test
    void clusterTimeSurvivesARestart() {
        NodeClock first = member(machine, PersistedClock.NONE);
        first.followLeader(new ClusterTime(NOON - HOUR, 0, 7_000), 0);
        first.checkAndPersist();
        machine.wall += 9 * HOUR;
        assertTime(member(machine, machine.kept), NOON - HOUR, 7_000);
    }

    @Test
    void clusterTimeIsFlaggedAsEstimateAfterRebootUntilSyncedWithLeader() {
        NodeClock before = member(machine, PersistedClock.NONE);
        before.becomeLeader(0);
        before.checkAndPersist();
        assertThat(member(machine, machine.kept).clusterTime().estimated()).isFalse();

        machine.startAgain(HOUR);
        assertThat(member(machine, machine.kept).clusterTime().estimated()).isTrue();
        NodeClock again = member(machine, machine.kept);
        assertThat(again.clusterTime().estimated()).as("after another start").isTrue();

        again.followLeader(new ClusterTime(NOON + 5 * HOUR, 0, 0, true), 0);
        assertThat(again.clusterTime())
                .as("after the guess of a leader")
                .isEqualTo(new ClusterTime(NOON + HOUR, 0, 0, true));

        again.followLeader(new ClusterTime(NOON + HOUR, 0, 0), 0);
        again.checkAndPersist();
        assertThat(member(machine, machine.kept).clusterTime().estimated()).isFalse();
    }

    @Test
    void followerCompensatesForNetworkDelayWhenSyncingItsClockToTheLeader() {
        NodeClock first = member(machine, PersistedClock.NONE);
        first.followLeader(new ClusterTime(NOON - 50, 0, 0), 100);
        assertTime(first, NOON, 0);
        first.followLeader(new ClusterTime(NOON - 500, 0, 0), 100);
        assertTime(first, NOON - 400, 0);
        first.followLeader(new ClusterTime(NOON + 500, 0, 0), 100);
        assertTime(first, NOON + 500, 0);
    }

    @Test
    void leaderAdoptsNewWallTimeImmediatelyWhenSystemClockJumpsFrom1970ToPresent() {
        machine.wall = 60_000;
        NodeClock first = member(machine, PersistedClock.NONE);
        first.becomeLeader(0);
        machine.wall = NOON;
        machine.awake += 10;
        first.checkAndPersist();
        assertTime(first, 60_010, NOON - 60_010);
    }
}
