package io.synap.server.cluster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.server.core.value.BoundedJsonParser;
import io.synap.server.testkit.ShardGroupCluster;
import io.synap.server.testkit.TestCluster;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** Requests about topics to shard groups. JSON is written with ' for ". */
record TopicCluster(ShardGroupCluster groups) {

    /** Creates a topic whose partitions 0 and 1 are in group 1, and 2 and 3 in group 2. */
    void createSpread(String topic) {
        spread(topic);
        ok(2, "POST", "/topics/" + topic, "{'num_partitions':4}");
    }

    void spread(String topic) {
        for (int partition = 0; partition < 4; partition++) {
            groups.move(topic + "/" + partition, 1 + partition / 2);
        }
        for (int partition = 0; partition < 4; partition++) {
            assertThat(groups.node(1).groups().owner(TestCluster.shardOf(topic + "/" + partition)))
                    .as("the partitions of '%s' are in different shards", topic)
                    .isEqualTo(1 + partition / 2);
        }
    }

    /** The status and the body. */
    String request(int group, String method, String path, String body) {
        return groups.request(group, method, path, body.replace('\'', '"'));
    }

    JsonNode ok(int group, String method, String path, String body) {
        String reply = request(group, method, path, body);
        assertThat(reply).startsWith("20");
        return BoundedJsonParser.read(
                (reply.length() == 4 ? "{}" : reply.substring(4)).getBytes(StandardCharsets.UTF_8));
    }

    JsonNode get(int group, String path) {
        return ok(group, "GET", path, "");
    }

    void publish(int group, String topic, int partition, String data) {
        ok(
                group,
                "POST",
                "/topics/" + topic + "/events",
                "{'event':'e','partition_id':" + partition + ",'data':'" + data + "'}");
    }

    /** The number of events in each partition. */
    List<Integer> counts(int group, String topic) {
        return numbers(get(group, "/topics/" + topic).get("partitions"), "message_count");
    }

    static List<Integer> numbers(JsonNode array, String field) {
        return array.findValues(field).stream().map(each -> each.asInt(-1)).toList();
    }

    SynapClient client(int group) {
        return SynapClient.connect(new ClientOptions().endpoint("127.0.0.1:" + groups.httpPort(group)));
    }
}
