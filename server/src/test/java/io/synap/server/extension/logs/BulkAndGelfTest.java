package io.synap.server.extension.logs;

import static io.synap.server.extension.logs.ShipperFixture.at;
import static io.synap.server.extension.logs.ShipperFixture.bodies;
import static io.synap.server.extension.logs.ShipperFixture.path;
import static io.synap.server.extension.logs.ShipperFixture.records;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.extension.LogServerFixture;
import io.synap.server.extension.LogServerFixture.Answer;
import java.util.List;
import org.junit.jupiter.api.Test;

class BulkAndGelfTest {
    private final LogServerFixture server = LogServerFixture.shared();
    private final String project = LogServerFixture.newId();

    @Test
    void eachActionGetsItsOwnResult() {
        byte[] body = """
            {"index":{"_index":"shop"}}
            {"message":"café"}
            {"delete":{"_id":"1"}}
            {"update":{"_id":"1"}}
            {"index":{}}
            {"index":{}}
            {"message":"broken
            no action
            {"create":{}}\r
            {"message":"b"}\r

            {"create":{}}
            """.getBytes(ISO_8859_1);

        Answer answer = server.send("POST", path(project) + "/other/_bulk?timeout=60s", body);

        assertThat(answer.header("X-Elastic-Product")).isEqualTo("Elasticsearch");
        assertThat(answer.ok().path("errors").booleanValue()).isTrue();
        assertThat(answer.ok().path("items").valueStream())
                .map(item -> item.fieldNames().next() + " " + item.findValue("status"))
                .containsExactly(
                        "index 201", "delete 400", "update 400", "index 400", "index 400", "create 201", "create 400");
        assertThat(records(project, 2))
                .map(each -> at(each, "/source /message /attributes/index"))
                .containsExactly(List.of("bulk", "caf\ufffd", "shop"), List.of("bulk", "b", "other"));
    }

    @Test
    void clientsOfElasticsearchGetTheirFirstQuestionsAnswered() {
        String base = path(project) + "/elasticsearch";

        assertThat(server.get("/_cat/health").status()).isEqualTo(200);
        assertThat(server.get(base + "/_cluster/health").ok().path("status").asText())
                .isEqualTo("green");
        assertThat(server.get(base).ok().at("/version/number").asText()).startsWith("8.");
        assertThat(server.post(base + "/_bulk", "{\"index\":{}}\n{}\n\n").text())
                .isEqualTo("{\"took\":0,\"errors\":false,\"items\":[{\"index\":{\"status\":201}}]}");
    }

    @Test
    void gelfTakesOneMessageOrSeveral() {
        String gelf = path(project) + "/gelf";

        Answer one = server.post(gelf, "{\n\"short_message\": \"a\",\n\"level\": 4\n}");
        Answer several = server.post(
                gelf, "{\"short_message\":\"broken\n{\"short_message\":\"b\"}\0{\"short_message\":\"c\"}\n{}");
        Answer none = server.post(gelf, "{\"host\":\"web1\"}");

        assertThat(List.of(one.status(), several.status())).containsOnly(202);
        assertThat(at(several.json(), "/accepted /rejected")).containsExactly("2", "2");
        assertThat(none.toString()).startsWith("400").contains("no short_message");
        assertThat(bodies(project, 3)).containsExactly("a", "b", "c");
    }
}
