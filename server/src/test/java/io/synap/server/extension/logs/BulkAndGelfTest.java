package io.synap.server.extension.logs;

import static io.synap.server.extension.logs.ShipperFixture.at;
import static io.synap.server.extension.logs.ShipperFixture.bodies;
import static io.synap.server.extension.logs.ShipperFixture.path;
import static io.synap.server.extension.logs.ShipperFixture.records;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.extension.LogServerFixture.Answer;
import java.net.URLEncoder;
import java.util.List;
import org.junit.jupiter.api.Test;

class BulkAndGelfTest {
    private final LogServerFixture server = LogServerFixture.shared();
    private final String project = LogServerFixture.newId();

    @Test
    void bulkResponseHasAStatusPerAction() {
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
    void elasticsearchHealthAndVersionProbesSucceed() {
        String base = path(project) + "/elasticsearch";

        assertThat(server.get("/_cat/health").status()).isEqualTo(200);
        assertThat(server.get(base + "/_cluster/health").ok().path("status").asText())
                .isEqualTo("green");
        assertThat(server.get(base).ok().at("/version/number").asText()).startsWith("8.");
        assertThat(server.post(base + "/_bulk", "{\"index\":{}}\n{}\n\n").text())
                .isEqualTo("{\"took\":0,\"errors\":false,\"items\":[{\"index\":{\"status\":201}}]}");
    }

    @Test
    void logLevelInMessageTextOverridesLevelInferredFromStdoutOrStderr() {
        server.post(path(project) + "/gelf", """
            {"_container_id":"ab","level":6,"short_message":"{\\"level\\":\\"error\\",\\"msg\\":\\"failed\\"}"}
            {"_container_id":"ab","level":3,"short_message":"INFO started"}
            {"_container_id":"ab","level":3,"short_message":"no such file"}
            {"level":4,"short_message":"INFO is the level of this logger"}
            """).ok();
        server.post(path(project) + "/_bulk", """
            {"index":{}}
            {"message":"level=error msg=failed","priority":"info","timereported":"2026-03-01T10:00:00Z"}
            """).ok();
        server.post(path(project) + "/logs", """
            <30>Mar  1 10:00:00 web1 ab12[7]: ERROR failed
            <27>Mar  1 10:00:00 web1 ab12[7]: INFO started
            """).ok();

        assertThat(records(project, 7))
                .map(each -> each.path("level").asText())
                .containsExactly("error", "info", "error", "warn", "error", "error", "info");
    }

    @Test
    void kubernetesMetadataOfIngestedLogsIsQueryableAsLokiLabels() {
        String documents = """
            {"log":"a","kubernetes":{"namespace_name":"shop","pod_name":"p1","container_name":"c","labels":{"app":"till"}}}
            {"message":"b","kubernetes":{"pod_namespace":"shop","pod_name":"p2","container_name":"till","pod_labels":null}}
            {"message":"c","kubernetes":{"namespace":"shop","pod":{"name":"p3"},"labels":{"app_kubernetes_io/name":"till"}}}
            """;
        server.post(path(project) + "/_bulk", documents.replaceAll("(?m)^", "{\"index\":{}}\n"))
                .ok();

        assertThat(records(project, 3))
                .map(each -> at(each, "/attributes/k8s.namespace.name /attributes/app"))
                .containsOnly(List.of("shop", "till"));
        String query = URLEncoder.encode("{namespace=\"shop\",service_name=\"till\"}", UTF_8);
        Eventually.until(() -> server.get("/loki/api/v1/label/pod/values?query=" + query, "x-scope-orgid", project)
                .text()
                .contains("[\"p1\",\"p2\",\"p3\"]"));
    }

    @Test
    void gelfEndpointAcceptsSingleAndBatchedMessages() {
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
