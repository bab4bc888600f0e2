package io.synap.server.extension.logs;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.extension.LogServerFixture.Answer;
import java.util.List;
import java.util.Map;

/**
 * The knowledge base of a project, as one client uses it. Bodies have ' for ".
 *
 * @param key of the client; empty for none
 */
record KnowledgeBaseFixture(LogServerFixture server, String project, String key) {
    static KnowledgeBaseFixture in(LogServerFixture server) {
        return new KnowledgeBaseFixture(server, server.newProject(), "");
    }

    /** @param request the method, and the path below that of the project */
    Answer ask(String request, String body) {
        return send(request, body.replace('\'', '"'));
    }

    private Answer send(String request, String body) {
        String[] parts = request.split(" ", -1);
        String path = parts[1].startsWith("/api/") ? parts[1] : "/api/v1/projects/" + project + parts[1];
        return key.isEmpty()
                ? server.send(parts[0], path, body)
                : server.send(parts[0], path, body, "authorization", "Bearer " + key);
    }

    JsonNode get(String path) {
        return ask("GET " + path, "").ok();
    }

    JsonNode add(String fields) {
        return ask("POST /knowledge", "{'solution':'Restart it.'," + fields + "}")
                .ok();
    }

    JsonNode load(Object entries) {
        return post("/knowledge-import", Map.of("entries", entries));
    }

    /** Only its own, because other tests publish entries. */
    List<JsonNode> suggest(String field, String value) {
        return suggestions(field, value)
                .path("suggestions")
                .valueStream()
                .filter(each -> each.path("own").asBoolean())
                .toList();
    }

    JsonNode suggestions(String field, String value) {
        return post("/knowledge-suggestions", Map.of(field, value));
    }

    List<String> ids(String text) {
        return suggest("text", text).stream()
                .map(each -> each.path("id").asText())
                .toList();
    }

    private JsonNode post(String path, Object body) {
        return send("POST " + path, SnakeCaseJson.MAPPER.valueToTree(body).toString())
                .ok();
    }
}
