package io.synap.server.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.synap.server.Eventually;
import io.synap.server.TestPorts;
import io.synap.server.cluster.membership.MemberFullSync;
import io.synap.server.core.node.ReplicationRole;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** A spare starts with the directory that it had in another cluster, whose sequences are higher in all shards. */
@Tag("nightly")
@Timeout(120)
final class ForeignSpareTest {
    @TempDir
    Path folder;

    private final String formerLeader = "a@127.0.0.1:" + TestPorts.free();
    private final String leader = "b@127.0.0.1:" + TestPorts.free();
    private final String spare = "s@127.0.0.1:" + TestPorts.free();

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void itNeitherVotesNorServesReads(boolean formerClusterRuns) throws IOException {
        try (InProcessServerFixture present = start("b", false, leader)) {
            try (InProcessServerFixture former = start("a", false, formerLeader)) {
                write(former, 2_000, "former");
                try (InProcessServerFixture copy = start("s", true, formerLeader, spare)) {
                    copy.awaitCopyOf(former);
                }
                write(present, 1, "present");
                if (formerClusterRuns) {
                    assertNoVote(present);
                }
            }
            if (!formerClusterRuns) {
                assertNoVote(present);
            }
        }
    }

    private void assertNoVote(InProcessServerFixture present) throws IOException {
        Logger logger = (Logger) LoggerFactory.getLogger(MemberFullSync.class);
        AtomicBoolean hasWarned = new AtomicBoolean();
        AppenderBase<ILoggingEvent> warnings = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                hasWarned.compareAndSet(false, event.getMessage().contains("from another cluster"));
            }
        };
        warnings.start();
        logger.addAppender(warnings);
        try (InProcessServerFixture moved = start("s", false, leader, spare)) {
            // This takes several polls of the leader, each of which can promote the spare.
            Eventually.until(hasWarned::get);
            assertThat(Objects.requireNonNull(moved.server().storage().node().leadership())
                            .hasLeaderContact())
                    .as("it may serve local reads")
                    .isFalse();
            assertThat(moved.server().storage().following().isPrimary())
                    .as("it has ended its full sync, to vote")
                    .isFalse();
            assertThat(present.redis("GET", "key0")).isEqualTo("present");
        } finally {
            logger.detachAppender(warnings);
        }
    }

    private InProcessServerFixture start(String name, boolean isSpare, String... nodes) throws IOException {
        return new InProcessServerFixture(
                folder.resolve(name),
                "cluster.enabled=true",
                "cluster.spare=" + isSpare,
                "cluster.node=" + name,
                "cluster.nodes=[" + String.join(",", nodes) + "]");
    }

    private static void write(InProcessServerFixture member, int keys, String value) {
        Eventually.until(() -> member.server().storage().node().role() == ReplicationRole.PRIMARY);
        String[] command = IntStream.range(0, keys)
                .mapToObj(i -> " key" + i + " " + value)
                .reduce("MSET", String::concat)
                .split(" ");
        assertThat(member.redis(command)).isEqualTo("OK");
    }
}
