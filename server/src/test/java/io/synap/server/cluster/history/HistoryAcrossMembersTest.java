package io.synap.server.cluster.history;

import static io.synap.server.data.stream.UncachedHistoryServer.value;
import static io.synap.server.testkit.ThreeVoterCluster.succeeded;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.core.node.DataNode;
import io.synap.server.data.stream.UncachedHistoryServer;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestServer;
import io.synap.server.testkit.ThreeVoterCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("nightly")
class HistoryAcrossMembersTest {
    private static final int EVENTS = 700;

    @Test
    void offloadedStreamEventsOfAnyShardGroupCanBeReadThroughAFollower(@TempDir Path folder) throws Exception {
        try (ThreeVoterCluster cluster = new ThreeVoterCluster(folder);
                TestServer other = cluster.addGroupWith("orders/1")) {
            String follower = cluster.followers().getFirst();
            JsonWebSocketClient requests = cluster.socket(follower, "/ws");
            succeeded(requests.ask(
                    "topic.create", "{'topic':'orders','num_partitions':2,'retention':{'memory_bytes':1}}"));
            DataNode remote = other.node();
            fill(cluster.member(cluster.leader()), "orders/0");
            fill(other, "orders/1");
            UncachedHistoryServer.dropCache(cluster.node(follower));

            JsonWebSocketClient events = cluster.socket(follower, "/ws");
            int[] next = new int[2];
            try (var stall = new UncachedHistoryServer.Stall(remote)) {
                succeeded(events.ask("topic.subscribe", "{'topic':'orders','from':'first'}"));
                stall.awaitLoad();
                receive(events, next, EVENTS);
                assertThat(next).containsExactly(EVENTS, 0);
                JsonWebSocketClient tail = cluster.socket(follower, "/ws");
                succeeded(tail.ask("topic.subscribe", "{'topic':'orders'}"));
                try (RespClient writer = connect(other)) {
                    UncachedHistoryServer.append(writer, "orders/1", EVENTS, EVENTS + 1);
                }
                assertThat(tail.next().path("data").asText()).isEqualTo(value(EVENTS));
            }
            receive(events, next, EVENTS + 1);

            for (String room : List.of("orders/0", "orders/1")) {
                JsonNode event = requests.ask("stream.get", "{'room':'" + room + "','offset':5}");
                assertThat(event.at("/payload/data").asText()).isEqualTo(value(5));
            }
            try (RespClient reader = connect(cluster.member(follower))) {
                assertThat((List<?>) reader.call("XRANGE", "orders/0", "-", "+"))
                        .hasSize(EVENTS);
            }
        }
    }

    private static RespClient connect(TestServer member) throws IOException {
        RespClient client = new RespClient(member.respPort());
        assertThat(client.call("AUTH", ThreeVoterCluster.KEY)).isEqualTo("OK");
        return client;
    }

    private static void fill(TestServer leader, String room) throws Exception {
        DataNode node = leader.node();
        UncachedHistoryServer.dropCache(node);
        try (RespClient writer = connect(leader)) {
            UncachedHistoryServer.append(writer, room, 0, EVENTS);
        }
        UncachedHistoryServer.awaitSealed(node);
    }

    private static void receive(JsonWebSocketClient events, int[] next, int count) throws InterruptedException {
        for (int i = 0; i < count; i++) {
            JsonNode event = events.next();
            int partition = event.path("room").asText().endsWith("/0") ? 0 : 1;
            assertThat(event.path("data").asText()).isEqualTo(value(next[partition]++));
        }
    }
}
