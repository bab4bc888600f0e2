package io.synap.logs.export;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.redaction.TextRedactor;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Redacts the JSON of records. The search takes far more time than the rest of an export, so it skips what the server has made,
 * and remembers short values. Confined to one thread.
 */
final class LogRecordRedactor {
    private static final List<String> OWN_FIELDS = List.of("id", "project", "level", "format", "pattern_id");
    private static final int KNOWN_MAX = 2000;
    private static final int KNOWN_CHARS_MAX = 200;

    private final TextRedactor redaction;
    /** By the name of a field and its value. */
    private final Map<List<String>, String> known = new HashMap<>();

    LogRecordRedactor(TextRedactor redaction) {
        this.redaction = redaction;
    }

    /** Changes the record. */
    JsonNode apply(JsonNode json) {
        ObjectNode record = (ObjectNode) json;
        // The body first: it has the names that mark a value as secret, which is then also found in the other fields.
        record.put("body", redaction.apply(record.path("body").asText()));
        ObjectNode attributes = record.objectNode();
        record.path("attributes")
                .forEachEntry((name, value) -> attributes.put(text("", name), text(name, value.asText())));
        record.set("attributes", attributes);
        for (Map.Entry<String, JsonNode> field : record.properties()) {
            if (field.getValue().isTextual()
                    && !field.getKey().equals("body")
                    && !OWN_FIELDS.contains(field.getKey())) {
                field.setValue(record.textNode(text("", field.getValue().asText())));
            }
        }
        return record;
    }

    private String text(String name, String value) {
        if (name.length() + value.length() > KNOWN_CHARS_MAX) {
            return redaction.apply(name, value);
        }
        if (known.size() == KNOWN_MAX) {
            known.clear();
        }
        return known.computeIfAbsent(List.of(name, value), _ -> redaction.apply(name, value));
    }
}
