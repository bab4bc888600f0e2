package io.synap.server.cluster.sharding;

import io.synap.server.Eventually;
import io.synap.server.testkit.TwoGroupCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A queue with the limit of dead letters that version 1.2 stored by default migrates to another shard group. */
@Tag("ci")
@Timeout(120)
class DeadLetterLimitMigrationTest {
    private static final String QUEUE = "/queues/orders";

    @Test
    void newOwnerLiftsTheFormerDefault(@TempDir Path folder) throws IOException {
        try (TwoGroupCluster groups = new TwoGroupCluster(folder).join()) {
            var _ = groups.json(1, "PUT", QUEUE, "{'dead_letters_max':100000}");

            groups.move("orders", 2);
            String expiring = String.join(",", Collections.nCopies(1_000, "{'payload':1,'ttl_ms':1}"));
            var _ = groups.json(2, "POST", QUEUE + "/messages", "{'messages':[" + expiring + "]}");

            Eventually.holds(() -> groups.json(2, "GET", QUEUE, "")
                            .findPath("dead_letters_max")
                            .asInt()
                    == Integer.MAX_VALUE);
        }
    }
}
