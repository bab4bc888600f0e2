package io.synap.server.cluster.rebalance;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.Eventually;
import io.synap.server.cluster.sharding.ShardSizeGate;
import io.synap.server.testkit.TestServer;
import io.synap.server.testkit.ThreeVoterCluster;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The leader of group 1 coordinates a rebalance, and is also the source of its migrations. */
@Tag("nightly")
@Timeout(240)
class RebalanceFailoverTest {
    private static final int KEYS = 200;

    @Test
    void shardRebalanceInterruptedByFailoverIsCompletedByTheNewLeader(@TempDir Path folder) throws IOException {
        try (ThreeVoterCluster cluster = new ThreeVoterCluster(folder);
                TestServer second = cluster.addGroupWith("first")) {
            String leader = cluster.leader();
            String survivor = cluster.followers().getFirst();
            for (int key = 0; key < KEYS; key++) {
                cluster.call(leader, "kv.set", "{'key':'key" + key + "','value':'" + value(key) + "'}");
            }
            assertThat(status(cluster, survivor).path("state").asText())
                    .as("a joining group starts nothing by default")
                    .isEqualTo("none");
            ShardSizeGate gate = new ShardSizeGate(second.node());

            cluster.call(survivor, "cluster.rebalance", "{}");
            Eventually.until(() -> status(cluster, survivor).path("moved").asInt() > 0);
            cluster.stop(leader);
            gate.open();
            var _ = cluster.leader();

            Eventually.untilAskingRarely(
                    () -> status(cluster, survivor).path("state").asText().equals("done"));
            JsonNode done = status(cluster, survivor);
            assertThat(done.path("id").asInt()).isEqualTo(1);
            assertThat(done.findValuesAsText("state")).containsOnly("done");
            assertThat(done.findValuesAsText("shard")).doesNotHaveDuplicates();
            assertThat(done.at("/groups/1/bytes").asDouble()
                            / done.at("/groups/0/bytes").asDouble())
                    .isBetween(0.9, 1.12);
            for (int key = 0; key < KEYS; key++) {
                assertThat(cluster.call(survivor, "kv.get", "{'key':'key" + key + "'}")
                                .asText())
                        .isEqualTo(value(key));
            }
        }
    }

    private static String value(int key) {
        return key + "x".repeat(4000);
    }

    private static JsonNode status(ThreeVoterCluster cluster, String member) {
        return cluster.call(member, "cluster.rebalance_status", "{}");
    }
}
