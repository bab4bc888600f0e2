package io.synap.logs.export;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.redaction.TextRedactor;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Redacts log records in JSON form. Scanning for secrets dominates the cost of an export, so this class skips
 * server-generated fields and caches the results for short values. Confined to one thread.
 */
final class LogRecordRedactor {
    private static final List<String> SERVER_GENERATED_FIELDS =
            List.of("id", "project", "level", "format", "pattern_id");
    private static final int CACHE_ENTRIES_MAX = 2000;
    private static final int CACHE_KEY_CHARS_MAX = 200;

    private final TextRedactor redactor;
    /** Redacted values, keyed by field name and original value. */
    private final Map<List<String>, String> cache = new HashMap<>();

    LogRecordRedactor(TextRedactor redactor) {
        this.redactor = redactor;
    }

    /** Redacts the record in place. */
    JsonNode apply(JsonNode json) {
        ObjectNode record = (ObjectNode) json;
        // Redact the body first: its key names mark values as secret, and the redactor then recognizes those values in
        // the other fields.
        record.put("body", redactor.apply(record.path("body").asText()));
        ObjectNode attributes = record.objectNode();
        record.path("attributes")
                .forEachEntry(
                        (name, value) -> attributes.put(redactCached("", name), redactCached(name, value.asText())));
        record.set("attributes", attributes);
        for (Map.Entry<String, JsonNode> field : record.properties()) {
            if (field.getValue().isTextual()
                    && !field.getKey().equals("body")
                    && !SERVER_GENERATED_FIELDS.contains(field.getKey())) {
                field.setValue(record.textNode(redactCached("", field.getValue().asText())));
            }
        }
        return record;
    }

    private String redactCached(String name, String value) {
        if (name.length() + value.length() > CACHE_KEY_CHARS_MAX) {
            return redactor.apply(name, value);
        }
        if (cache.size() == CACHE_ENTRIES_MAX) {
            cache.clear();
        }
        return cache.computeIfAbsent(List.of(name, value), _ -> redactor.apply(name, value));
    }
}
