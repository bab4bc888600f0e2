package io.synap.server.extension.logs;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.server.extension.LogServerFixture;
import java.util.Map;
import java.util.stream.Stream;

/** Explanations and chats about one analysed log, over HTTP. */
record AssistantFixture(AnalysisFixture analyses, String analysis) {

    static AssistantFixture about(LogServerFixture server, String log) {
        AnalysisFixture analyses = AnalysisFixture.of(server);
        return new AssistantFixture(analyses, analyses.of(log).path("id").asText());
    }

    FakeAiProvider.Model newModel(String type) {
        return FakeAiProvider.choose(analyses.server(), analyses.project(), type);
    }

    /** @param fields names and values in turn */
    LogServerFixture.Answer post(String path, Object... fields) {
        return analyses.server().post(analyses.path(path), body(fields));
    }

    static String body(Object... fields) {
        ObjectNode body = SnakeCaseJson.MAPPER.createObjectNode();
        for (int i = 0; i < fields.length; i += 2) {
            body.set((String) fields[i], SnakeCaseJson.MAPPER.valueToTree(fields[i + 1]));
        }
        return body.toString();
    }

    JsonNode explain(Object... fields) {
        return post("/explain", fields).ok();
    }

    JsonNode chat(Object... fields) {
        return analyses.server()
                .post(analyses.path("/chat"), body(fields), "Accept", "application/json")
                .ok();
    }

    /** The id of the pattern whose template contains this. */
    String pattern(String part) {
        return patterns()
                .filter(each -> each.path("template").asText().contains(part))
                .findFirst()
                .orElseThrow()
                .path("id")
                .asText();
    }

    Stream<JsonNode> patterns() {
        return analyses.server()
                .get(analyses.path("/patterns"))
                .ok()
                .path("data")
                .valueStream();
    }

    static Map<String, String> said(String role, String content) {
        return Map.of("role", role, "content", content);
    }
}
