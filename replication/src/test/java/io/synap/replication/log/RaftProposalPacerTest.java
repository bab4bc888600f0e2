package io.synap.replication.log;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RaftProposalPacerTest {
    private static final long MILLI = 1_000_000;

    private final RaftProposalPacer pace = new RaftProposalPacer();

    private void write(int records) {
        for (int i = 0; i < records; i++) {
            pace.onAppend();
        }
    }

    /** An entry of three records is committed while two more wait. */
    private void commitBesideOtherClients(long now) {
        write(3);
        pace.onProposed(0);
        write(2);
        pace.onCommitted(now);
    }

    @Test
    void proposalsOfSingleClientAreNeverDelayed() {
        long now = 0;
        for (int pipeline : new int[] {1, 16, 16, 1, 2, 1}) {
            write(pipeline);
            assertThat(pace.delayNanos(100, now)).isZero();
            pace.onProposed(now);
            now += MILLI;
            pace.onCommitted(now);
        }
    }

    @Test
    void smallProposalIsDelayedWhilePreviousEntryIsUncommittedButOnlyUpToATimeLimit() {
        pace.onProposed(0);

        assertThat(pace.delayNanos(100, MILLI)).isPositive();
        assertThat(pace.delayNanos(100, RaftProposalPacer.SLOW_NANOS)).isZero();
    }

    @Test
    void smallEntriesOverlapAtEvenIntervalsAtADistance() {
        pace.setRoundTrip(40 * MILLI);
        pace.onProposed(0);

        assertThat(pace.delayNanos(100, 1)).isEqualTo(RaftProposalPacer.SPACING_NANOS_MIN - 1);
        assertThat(pace.delayNanos(100, RaftProposalPacer.SPACING_NANOS_MIN)).isZero();
    }

    @Test
    void pipelineIsSpreadOverALongRoundTrip() {
        pace.setRoundTrip((ReplicatedLog.IN_FLIGHT_MAX - 1) * 10 * MILLI);
        pace.onProposed(0);

        assertThat(pace.overlapMax()).isEqualTo(ReplicatedLog.IN_FLIGHT_MAX);
        assertThat(pace.delayNanos(100, 9 * MILLI)).isEqualTo(MILLI);
    }

    @Test
    void commitsThatAreSlowerThanTheRoundTripDoNotAddEntries() {
        pace.setRoundTrip(RaftProposalPacer.DISTANT_NANOS);
        for (int i = 0; i < pace.overlapMax(); i++) {
            pace.onProposed(0);
        }
        assertThat(pace.delayNanos(100, RaftProposalPacer.SLOW_NANOS - 1)).isPositive();

        pace.onCommitted(RaftProposalPacer.DISTANT_NANOS);
        assertThat(pace.delayNanos(100, RaftProposalPacer.DISTANT_NANOS)).isZero();
    }

    @Test
    void smallEntriesDoNotOverlapOnAFastNetwork() {
        pace.setRoundTrip(RaftProposalPacer.DISTANT_NANOS - 1);
        pace.onProposed(0);

        assertThat(pace.delayNanos(100, RaftProposalPacer.SLOW_NANOS - 1)).isPositive();
    }

    @Test
    void noEntryLingersAtADistance() {
        pace.setRoundTrip(40 * MILLI);
        commitBesideOtherClients(40 * MILLI);

        assertThat(pace.delayNanos(200, 40 * MILLI)).isZero();
    }

    @Test
    void largeEntryIsProposedWithoutDelay() {
        pace.onProposed(0);
        assertThat(pace.delayNanos(RaftProposalPacer.LARGE_BYTES, 0)).isZero();
    }

    @Test
    void noOpEntryForLinearizableReadIsProposedWithoutBatchingDelay() {
        pace.onProposed(0);
        pace.onCommitted(MILLI);

        assertThat(pace.delayNanos(WalRingBuffer.EMPTY_BYTES, MILLI)).isZero();
    }

    @Test
    void afterACommitLeaderWaitsBrieflyForTheSameClientsToWriteAgain() {
        commitBesideOtherClients(MILLI);

        write(2);
        assertThat(pace.delayNanos(400, MILLI)).isPositive();
        assertThat(pace.endsLinger(400)).isFalse();
        assertThat(pace.endsLinger(RaftProposalPacer.LARGE_BYTES)).isTrue();
        write(1);
        assertThat(pace.delayNanos(410, MILLI)).isZero();
        assertThat(pace.endsLinger(410)).isTrue();
    }

    @Test
    void leaderWaitsForAsManyWritesAsThePreviousBatchContained() {
        commitBesideOtherClients(MILLI);
        write(3);
        pace.onProposed(MILLI);
        pace.onCommitted(2 * MILLI);

        write(1);
        assertThat(pace.delayNanos(100, 2 * MILLI)).isPositive();
        write(4);
        assertThat(pace.delayNanos(500, 2 * MILLI)).isZero();
    }

    @Test
    void clientsThatStopWritingDelayOnlyOneBatch() {
        commitBesideOtherClients(MILLI);
        pace.onProposed(2 * MILLI);
        pace.onCommitted(3 * MILLI);

        write(1);
        assertThat(pace.delayNanos(100, 3 * MILLI)).isZero();
    }

    @Test
    void lingerTimeIsBoundedByPreviousCommitLatency() {
        commitBesideOtherClients(MILLI);

        assertThat(pace.delayNanos(200, MILLI)).isEqualTo(MILLI);
        assertThat(pace.delayNanos(200, 2 * MILLI)).isZero();
    }

    @Test
    void recordsAreExpectedFromSeveralClientsUntilTheLingerTimeEnds() {
        commitBesideOtherClients(MILLI);
        write(3);
        pace.onProposed(MILLI);
        assertThat(pace.expectsRecords(2 * MILLI)).isTrue();
        assertThat(pace.expectsRecords(MILLI + RaftProposalPacer.SLOW_NANOS)).isFalse();

        pace.onCommitted(3 * MILLI);
        assertThat(pace.expectsRecords(4 * MILLI)).isTrue();
        assertThat(pace.expectsRecords(5 * MILLI)).isFalse();
    }

    @Test
    void noRecordIsExpectedFromASingleClient() {
        write(1);
        pace.onProposed(0);
        assertThat(pace.expectsRecords(0)).isFalse();

        pace.onCommitted(MILLI);
        assertThat(pace.expectsRecords(MILLI)).isFalse();
    }

    @Test
    void lingerTimeIsCappedAfterSlowCommit() {
        commitBesideOtherClients(900 * MILLI);

        assertThat(pace.delayNanos(200, 900 * MILLI)).isEqualTo(RaftProposalPacer.LINGER_NANOS_MAX);
    }
}
