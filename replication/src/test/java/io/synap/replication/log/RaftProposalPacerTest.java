package io.synap.replication.log;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RaftProposalPacerTest {
    private static final long MILLI = 1_000_000;

    private final RaftProposalPacer pace = new RaftProposalPacer();

    private void write(int records) {
        for (int i = 0; i < records; i++) {
            pace.appending();
        }
    }

    /** An entry of three records is committed while two more wait. */
    private void commitBesideOtherClients(long now) {
        write(3);
        pace.proposed(0);
        write(2);
        pace.committed(now);
    }

    @Test
    void aSingleClientNeverWaits() {
        long now = 0;
        for (int pipeline : new int[] {1, 16, 16, 1, 2, 1}) {
            write(pipeline);
            assertThat(pace.delay(100, now)).isZero();
            pace.proposed(now);
            now += MILLI;
            pace.committed(now);
        }
    }

    @Test
    void aSmallEntryWaitsForTheOneBeforeUnlessThatIsSlow() {
        pace.proposed(0);

        assertThat(pace.delay(100, MILLI)).isPositive();
        assertThat(pace.delay(100, RaftProposalPacer.SLOW_NANOS)).isZero();
    }

    @Test
    void aLargeEntryDoesNotWait() {
        pace.proposed(0);
        assertThat(pace.delay(RaftProposalPacer.LARGE_BYTES, 0)).isZero();
    }

    @Test
    void aReadBarrierDoesNotWaitForMoreReaders() {
        pace.proposed(0);
        pace.committed(MILLI);

        assertThat(pace.delay(WalRingBuffer.EMPTY_BYTES, MILLI)).isZero();
    }

    @Test
    void anEntryWaitsUntilTheClientsOfTheOneBeforeAreBack() {
        commitBesideOtherClients(MILLI);

        write(2);
        assertThat(pace.delay(400, MILLI)).isPositive();
        assertThat(pace.endsLinger(400)).isFalse();
        assertThat(pace.endsLinger(RaftProposalPacer.LARGE_BYTES)).isTrue();
        write(1);
        assertThat(pace.delay(410, MILLI)).isZero();
        assertThat(pace.endsLinger(410)).isTrue();
    }

    @Test
    void clientsThatSharedAnEntryShareTheNextOne() {
        commitBesideOtherClients(MILLI);
        write(3);
        pace.proposed(MILLI);
        pace.committed(2 * MILLI);

        write(1);
        assertThat(pace.delay(100, 2 * MILLI)).isPositive();
        write(4);
        assertThat(pace.delay(500, 2 * MILLI)).isZero();
    }

    @Test
    void clientsThatHaveLeftAreAwaitedOnlyOnce() {
        commitBesideOtherClients(MILLI);
        pace.proposed(2 * MILLI);
        pace.committed(3 * MILLI);

        write(1);
        assertThat(pace.delay(100, 3 * MILLI)).isZero();
    }

    @Test
    void anEntryWaitsForClientsAtMostAsLongAsTheOneBeforeTook() {
        commitBesideOtherClients(MILLI);

        assertThat(pace.delay(200, MILLI)).isEqualTo(MILLI);
        assertThat(pace.delay(200, 2 * MILLI)).isZero();
    }

    @Test
    void aSlowEntryDoesNotProlongTheWaitForClients() {
        commitBesideOtherClients(900 * MILLI);

        assertThat(pace.delay(200, 900 * MILLI)).isEqualTo(RaftProposalPacer.LINGER_NANOS_MAX);
    }
}
