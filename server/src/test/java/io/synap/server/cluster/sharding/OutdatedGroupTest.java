package io.synap.server.cluster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.testkit.ShardGroupCluster;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** How a group treats another one that has reported too low a feature level, or none yet. */
@Timeout(120)
@Tag("ci")
final class OutdatedGroupTest {
    private final ShardGroupCluster groups;

    OutdatedGroupTest(@TempDir Path folder) throws IOException {
        groups = new ShardGroupCluster(folder, 2, null);
        groups.startFirst(2);
        groups.add(2);
        groups.awaitKnown(2);
        groups.move("{far}", 2);
        groups.command(1, "kv.set", "{'key':'{far}key','value':'v'}");
    }

    @AfterEach
    void close() {
        groups.close();
    }

    @Test
    void requestsForAGroupBelowTheLowestLevelFailWithTheReasonUntilItIsUpgraded() {
        Runnable upgrade = new MigrationProbe(groups.member(2)).reportLevel(FeatureLevel.MIN - 1);
        Eventually.until(() -> groups.node(1).groups().leader(2) == null);
        String reason = "group 2 has feature level 8, but this version needs level 9";

        assertThat(groups.request(1, "GET", "/kv/%7Bfar%7Dkey", "")).contains("FEATURE_NOT_READY", reason);
        assertThat(groups.call(1, "GET", "{far}key")).asString().contains(reason);
        assertThat(groups.post(1, "/kv/mget", "{\"keys\":[\"near\",\"{far}key\"]}"))
                .contains(reason);
        assertThat(groups.post(1, "/command", "{\"command\":\"kv.flushall\",\"payload\":{}}"))
                .contains(reason);
        assertThat(groups.post(1, "/topics/wide", "{\"num_partitions\":256}")).contains(reason);
        assertThat(groups.post(1, "/cluster/rebalance", "{}")).contains(reason);
        assertThat(groups.tryMove("near", 2)).contains(reason);
        assertThat(groups.command(1, "kv.stats", "{}").get("missing_groups")).hasToString("[2]");
        assertThat(groups.call(1, "SET", "near", "v")).isEqualTo("OK");

        upgrade.run();
        groups.awaitKnown(2);

        assertThat(groups.request(1, "GET", "/kv/%7Bfar%7Dkey", "")).startsWith("200");
        groups.move("near", 2);
    }

    @Test
    void groupThatHasNotRespondedYetCountsAsUnavailableAtTheLowestLevel() throws IOException {
        groups.stop(2);
        groups.stop(1);
        groups.start(1);
        groups.awaitLeader(1);

        assertThat(groups.node(1).groups().featureLevel(2)).isEqualTo(FeatureLevel.MIN);
        assertThat(groups.call(1, "GET", "{far}key")).asString().contains("has no leader, or is unreachable");
        assertThat(groups.command(1, "kv.stats", "{}").get("missing_groups")).hasToString("[2]");
    }
}
