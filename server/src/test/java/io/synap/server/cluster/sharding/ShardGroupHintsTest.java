package io.synap.server.cluster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.cluster.sharding.ShardGroupHints.PollSchedule;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests how often a member polls another group for different sequences of revision hints. */
@Timeout(60)
class ShardGroupHintsTest {
    private static final int GROUP = 2;
    private static final int ROUNDS_PER_MINUTE = 120;
    private static final int ROUNDS_PER_HINT = 4;

    private final AtomicLong nanos = new AtomicLong();
    private final ShardGroupHints hints = new ShardGroupHints(nanos::get);
    private final PollSchedule poller = hints.schedule(GROUP);

    /** The revision in the reply of the other group's leader. */
    private long revision = 7;

    @BeforeEach
    void settle() {
        hints.onHint(GROUP, revision);
        while (round()) {
            hints.onHint(GROUP, revision);
        }
    }

    /** Returns whether the poller has polled. */
    private boolean round() {
        nanos.addAndGet(ShardGroupPoller.INTERVAL.toNanos());
        if (!poller.tryBegin()) {
            return false;
        }
        hints.onPoll(GROUP, revision);
        poller.complete();
        return true;
    }

    private int pollsInAMinute(Runnable hint) {
        int polls = 0;
        for (int i = 0; i < ROUNDS_PER_MINUTE; i++) {
            if (i % ROUNDS_PER_HINT == 0) {
                hint.run();
            }
            polls += round() ? 1 : 0;
        }
        return polls;
    }

    @Test
    void metadataOfAnotherShardGroupIsPolledOnlyEveryTenSecondsWhileUnchanged() {
        assertThat(pollsInAMinute(() -> hints.onHint(GROUP, revision))).isEqualTo(6);
    }

    @Test
    void frequentMetadataPollingResumesIfVersionBroadcastsStopForThreeSeconds() {
        assertThat(pollsInAMinute(() -> {})).isEqualTo(ROUNDS_PER_MINUTE - 4);
        assertThat(pollsInAMinute(() -> hints.onHint(GROUP, revision))).isEqualTo(6);
    }

    @Test
    void metadataIsPolledFrequentlyUntilItMatchesTheAnnouncedVersion() {
        assertThat(pollsInAMinute(() -> hints.onHint(GROUP, 9))).isEqualTo(ROUNDS_PER_MINUTE);
    }

    @Test
    void shardGroupThatAnnouncesNoMetadataVersionIsPolledFrequently() {
        revision = ShardGroupHints.NO_REVISION;
        hints.onPoll(GROUP, revision);
        assertThat(pollsInAMinute(() -> hints.onHint(GROUP, revision))).isEqualTo(ROUNDS_PER_MINUTE);
    }

    @Test
    void metadataChangeIsNoticedWithinTenSecondsEvenIfBroadcastsAreStale() {
        revision = 9;
        assertThat(pollsInAMinute(() -> hints.onHint(GROUP, 7))).isGreaterThanOrEqualTo(ROUNDS_PER_MINUTE - 20);
    }

    @Test
    void staleVersionBroadcastDoesNotCancelAPendingMetadataPoll() {
        hints.onHint(GROUP, 9);
        hints.onHint(GROUP, 7);
        assertThat(round()).isTrue();

        hints.invalidate(GROUP);
        hints.onHint(GROUP, 7);
        assertThat(round()).isTrue();
        assertThat(round()).isFalse();
    }

    @Test
    void metadataPollIsRepeatedIfItFailedOrMetadataChangedMeanwhile() {
        PollSchedule accounts = hints.schedule(GROUP);
        assertThat(accounts.tryBegin()).isTrue();
        assertThat(accounts.tryBegin()).isTrue();
        hints.invalidate(GROUP);
        accounts.complete();

        assertThat(accounts.tryBegin()).isTrue();
        accounts.complete();
        assertThat(accounts.tryBegin()).isFalse();
    }

    @Test
    void newMetadataVersionSeenByOnePollerMakesTheOtherPollersRefresh() {
        PollSchedule accounts = hints.schedule(GROUP);
        assertThat(accounts.tryBegin()).isTrue();
        accounts.complete();

        hints.onPoll(GROUP, 9);
        hints.onHint(GROUP, 9);

        assertThat(accounts.tryBegin()).isTrue();
    }

    @Test
    void broadcastOfNewMetadataRevisionWakesWaitingPoller() throws Exception {
        FutureTask<Boolean> begun = new FutureTask<>(() -> {
            poller.begin();
            return true;
        });
        Thread thread = Thread.ofPlatform().daemon().start(begun);
        Eventually.until(() -> thread.getState() == Thread.State.TIMED_WAITING);

        hints.onHint(GROUP, 9);

        assertThat(begun.get()).isTrue();
    }
}
