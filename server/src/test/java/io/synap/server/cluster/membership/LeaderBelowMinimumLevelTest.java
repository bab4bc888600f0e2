package io.synap.server.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.synap.server.Eventually;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.testkit.ThreeVoterCluster;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** A node of this version in a cluster of release 1.2 that has not reached the lowest supported feature level. */
@Timeout(120)
@Tag("ci")
class LeaderBelowMinimumLevelTest {
    private static final String SET = "{'command':'kv.set','payload':{'key':'k','value':'v'}}";

    private final Logger logger = (Logger) LoggerFactory.getLogger(MemberStatusPoller.class);
    private final ListAppender<ILoggingEvent> lines = new ListAppender<>();

    @BeforeEach
    void captureLog() {
        lines.list = new CopyOnWriteArrayList<>();
        lines.start();
        logger.addAppender(lines);
    }

    @AfterEach
    void releaseLog() {
        logger.detachAppender(lines);
    }

    /** This version has no other way to a level below the minimum. */
    private static void setLevel(DataNode node, int level) throws ReflectiveOperationException {
        Field field = FeatureLevel.class.getDeclaredField("level");
        field.setAccessible(true);
        field.setInt(node.featureLevel(), level);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void nodeForwardsNothingUntilTheLeaderHasRaisedTheLevel(boolean isSpare, @TempDir Path folder) throws Exception {
        try (ThreeVoterCluster cluster = new ThreeVoterCluster(folder)) {
            String leader = cluster.leader();
            String name = isSpare ? "s1" : cluster.followers().getFirst();
            if (isSpare) {
                cluster.addAddress(name);
            } else {
                assertThat(cluster.stop(name)).isTrue();
            }
            Eventually.until(() -> cluster.node(leader).records().haveListenersCaughtUp());
            setLevel(cluster.node(leader), 1);

            cluster.start(name);

            Eventually.until(() -> lines.list.stream()
                    .anyMatch(line -> line.getFormattedMessage().contains(leader + " has feature level 1,")));
            assertThat(cluster.tracker(name).leader()).isNull();
            assertThat(cluster.request(leader, "GET", "/cluster", "").join().body())
                    .contains("\"feature_level\":1,");

            setLevel(cluster.node(leader), FeatureLevel.MIN);

            assertThat(cluster.leader()).isEqualTo(leader);
            // The spare restarts after its full sync, which can close the connection of a request.
            Eventually.until(() -> cluster.request(name, "POST", "/command", SET)
                    .handle((response, _) -> response != null && response.body().contains("\"success\":true"))
                    .join());
        }
    }
}
