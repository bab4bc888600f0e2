package io.synap.server.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.replication.clock.ClusterTime;
import io.synap.replication.clock.PersistedClock;
import io.synap.replication.raft.ClusterMember;
import io.synap.replication.scheduler.ClusterScheduler;
import io.synap.server.core.time.ClockSources;
import io.synap.server.core.time.NodeClock;
import java.io.IOException;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A member whose clock shows 12 o'clock after a reboot is elected. */
final class ClusterTimeResolverTest {
    private static final long HOUR = 3_600_000;

    private final NodeClock clock = new NodeClock(
            ClockSources.of(Clock.fixed(Instant.ofEpochMilli(12 * HOUR), ZoneOffset.UTC)),
            PersistedClock.NONE,
            0,
            true,
            kept -> {});

    /** Resolves the time from the other members, each of which knows the hour, guesses it, or is unreachable. */
    private void learn(String... others) throws IOException {
        ClusterTimeResolver.resolve(
                ClusterScheduler.system(),
                clock,
                List.of(others).stream()
                        .map(each -> new ClusterMember(each, ""))
                        .toList(),
                other -> {
                    String[] words = other.name().split(" ", 2);
                    if (words[0].equals("away")) {
                        throw new IOException("it does not answer");
                    }
                    return new ClusterTime(Long.parseLong(words[1]) * HOUR, 0, 0, words[0].equals("guesses"));
                });
    }

    @ParameterizedTest
    @CsvSource({
        "knows 9,    guesses 12, 9",
        "away,       knows 15,   15",
        "guesses 9,  guesses 10, 10",
        "guesses 1,  guesses 13, 12",
        "guesses 9,  away,       9",
        "guesses 15, away,       12"
    })
    void oneMemberWhoseClockIsAheadCannotAdvanceTheClusterTime(String first, String second, long hour)
            throws IOException {
        learn(first, second);

        assertThat(clock.now() / HOUR).isEqualTo(hour);
        assertThat(clock.clusterTime().estimated()).isFalse();
    }

    @Test
    void resolvingTimeFailsWithoutReachableMajority() {
        assertThatThrownBy(() -> learn("away", "away")).hasMessageContaining("no majority answers");
    }

    @Test
    void newLeaderContinuesFromThePreviousLeadersTimeRatherThanItsOwnClock() throws IOException {
        clock.followLeader(new ClusterTime(11 * HOUR, 0, 0), 0);

        learn("knows 9", "away");

        assertThat(clock.now()).isEqualTo(11 * HOUR);
    }
}
