package io.synap.server.process.linearizability;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.process.ClusterProcesses;
import io.synap.server.testkit.RespClient;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The time of a cluster when the clock of a member is wrong. */
@Tag("nightly")
@Timeout(value = 300, unit = TimeUnit.SECONDS)
class ClusterClockTest {
    private static final int FAST = 0;
    private static final int BEHIND = 1;
    private static final int THIRD = 2;

    @Test
    void ttlsDoNotExpireEarlyWhenTheLeaderRebootsWithItsClockAnHourAhead(@TempDir Path folder) throws IOException {
        AdjustableWallClock clock = AdjustableWallClock.of(folder.resolve("n" + FAST));
        try (ClusterProcesses members = new ClusterProcesses(folder)) {
            TtlWorkload.create(members, members.write("a", "1"));
            members.awaitOnAll("a", "1");
            // It lacks a write, so it cannot be elected.
            members.get(BEHIND).kill();
            TtlWorkload countdown = new TtlWorkload();
            try (RespClient client = members.connect(members.write("a", "2"), 0)) {
                assertThat(countdown.use(client, new Random(1))).isTrue();
            }
            members.get(FAST).kill();
            members.get(THIRD).kill();

            clock.step(Duration.ofHours(1));
            clock.reboot();
            members.start(BEHIND);
            members.start(FAST);

            assertThat(members.write("a", "3")).isEqualTo(FAST);
            try (RespClient client = members.connect(FAST, 0)) {
                assertThat(countdown.verify(client)).isEmpty();
            }
            members.awaitLog(FAST, "ahead of that of the cluster");
        }
    }
}
