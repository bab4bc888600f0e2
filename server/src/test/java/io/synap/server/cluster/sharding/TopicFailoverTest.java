package io.synap.server.cluster.sharding;

import static io.synap.server.testkit.ThreeVoterCluster.succeeded;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.TestServer;
import io.synap.server.testkit.ThreeVoterCluster;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The clients of a follower use a topic whose partition 1 is in another shard group. */
@Tag("nightly")
@Timeout(240)
class TopicFailoverTest {

    @Test
    void clientOfAFollowerCanPublishAndCommitOffsetsBeforeAndAfterLeaderFailover(@TempDir Path folder)
            throws Exception {
        try (ThreeVoterCluster cluster = new ThreeVoterCluster(folder);
                TestServer _ = cluster.addGroupWith("orders/1")) {
            String leader = cluster.leader();
            String follower = cluster.followers().getFirst();
            JsonWebSocketClient requests = cluster.socket(follower, "/ws");
            succeeded(requests.ask("topic.create", "{'topic':'orders','num_partitions':2}"));
            succeeded(requests.ask("group.create", "{'group_id':'billing','topic':'orders'}"));
            JsonWebSocketClient events = cluster.socketAfter(follower, "/ws", "topic.subscribe", "{'topic':'orders'}");
            publishAndCommit(requests, events, 0);

            cluster.stop(leader);
            var _ = cluster.leader();

            publishAndCommit(requests, events, 1);
            cluster.call(follower, "topic.delete", "{'topic':'orders'}");
            assertThat(events.next().path("type").asText()).isEqualTo("deleted");
            assertThat(requests.ask("group.stats", "{'group_id':'billing'}").toString())
                    .contains("GROUP_NOT_FOUND");
            cluster.closeClients();
        }
    }

    private static void publishAndCommit(JsonWebSocketClient requests, JsonWebSocketClient events, int offset)
            throws InterruptedException {
        for (int partition = 0; partition < 2; partition++) {
            succeeded(requests.ask(
                    "topic.publish", "{'topic':'orders','event':'e','data':1,'partition_id':" + partition + "}"));
            JsonNode event = events.next();
            assertThat(event.path("room").asText()).as(event.toString()).isEqualTo("orders/" + partition);
            assertThat(event.path("offset").asInt()).isEqualTo(offset);
            succeeded(requests.ask(
                    "group.commit",
                    "{'group_id':'billing','partition_id':" + partition + ",'offset':" + (offset + 1) + "}"));
        }
        assertThat(succeeded(requests.ask("group.stats", "{'group_id':'billing'}"))
                        .path("lag")
                        .asInt(-1))
                .isZero();
    }
}
