package io.synap.server.cluster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class RemovedGroupReadinessTest {
    @Test
    void groupWithoutShardsIsReadyUntilItIsRemoved(@TempDir Path folder) throws IOException {
        try (TwoGroupCluster groups = new TwoGroupCluster(folder).join()) {
            assertThat(probe(groups, 2)).startsWith("200");

            assertThat(groups.post(1, "/cluster/remove-group", "{\"group\":2}")).startsWith("200");

            Eventually.untilAskingRarely(() -> probe(groups, 2).contains("group 2 does not belong to the cluster"));
            assertThat(probe(groups, 2)).startsWith("503");
            assertThat(probe(groups, 1)).startsWith("200");
        }
    }

    private static String probe(TwoGroupCluster groups, int group) {
        return groups.request(group, "GET", "/health/ready", "");
    }
}
