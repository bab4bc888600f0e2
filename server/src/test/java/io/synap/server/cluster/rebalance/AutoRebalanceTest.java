package io.synap.server.cluster.rebalance;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.Eventually;
import io.synap.server.testkit.ShardGroupCluster;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("nightly")
@Timeout(240)
class AutoRebalanceTest {
    @Test
    void shardsMoveAutomaticallyToANewGroupButNotToOneThatAnOperatorEmptied(@TempDir Path folder) throws IOException {
        try (ShardGroupCluster groups = new ShardGroupCluster(folder, 3, null)) {
            groups.startFirst(3);
            groups.add(2);
            groups.add(3);
            groups.awaitKnown(3);
            groups.move("key", 2);
            groups.move("key", 1);

            groups.stop(1);
            groups.start(1, "cluster.auto_rebalance=true");
            groups.awaitLeader(1);

            Eventually.untilAskingRarely(
                    () -> groups.request(1, "GET", "/cluster/rebalance", "").contains("\"state\":\"done\",\"auto"));
            assertThat(groups.json(1, "GET", "/cluster/groups", "").findValues("shards"))
                    .extracting(JsonNode::size)
                    .containsExactly(32, 0, 32);
        }
    }
}
