package io.synap.logs.assistant.context;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.redaction.TextRedactor;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.extension.text.TextTruncation;
import io.synap.extension.tokenbudget.OutputDetailLevel;
import java.time.Instant;
import java.util.Set;

/**
 * The fields of a kind of row that a model gets in each tier. They are redacted, and empty ones are left out. Immutable.
 *
 * <p>Each tier has its own fields and those of the tiers before it, with blanks between them. A field is {@code name}, {@code
 * name=path/to/value}, or {@code name@path} for milliseconds since 1970, which are shown as a time of ISO 8601.
 */
public record PromptFieldSelector(String minimal, String standard, String full) {
    public static final PromptFieldSelector CORRELATION = new PromptFieldSelector(
            "first=first/template then=second/template support lag_ms",
            "first_id=first/pattern_id then_id=second/pattern_id first_source=first/source then_source=second/source"
                    + " episodes direction",
            "example@example_ms explanation");

    /** The server has made them, and the next call needs them as they are. */
    private static final Set<String> IDS =
            Set.of("id", "pattern_id", "record_id", "analysis", "project", "patterns", "related_pattern_ids");

    /** An example or a template of this length can have been cut when it was stored. */
    private static final int STORED_CHARS = 499;

    private static final int WORD_CHARS_MAX = 200;

    public ObjectNode of(JsonNode row, OutputDetailLevel tier, TextRedactor redaction) {
        // A template or a message can lack the name that marks a secret.
        redaction.learn(row.path("example").asText());
        redaction.learn(row.path("body").asText());
        redaction.learn(row.at("/change/evidence").asText());
        redaction.learn(row.path("attributes").toString());
        ObjectNode shown = SnakeCaseJson.object();
        String fields = minimal + " " + (tier == OutputDetailLevel.MINIMAL ? "" : standard) + " "
                + (tier == OutputDetailLevel.FULL ? full : "");
        for (String field : fields.strip().split(" +", -1)) {
            String[] parts = field.replace('@', '=').split("=", -1);
            String path = parts[parts.length - 1];
            JsonNode value = row.at("/" + path);
            if (value.isNull() || (value.isValueNode() ? value.asText().isEmpty() : value.isEmpty())) {
                continue;
            }
            if (field.contains("@")) {
                shown.put(parts[0], Instant.ofEpochMilli(value.asLong()).toString());
            } else if ((path.endsWith("example") || path.endsWith("template")) && value.asText().length() >= STORED_CHARS) {
                shown.put(parts[0], redaction.apply(withoutLastWord(value.asText())) + "...");
            } else {
                boolean isId = IDS.contains(path.substring(path.lastIndexOf('/') + 1));
                shown.set(parts[0], isId ? value : redaction.apply(value));
            }
        }
        return shown;
    }

    /** The start of a secret is not recognized. */
    private static String withoutLastWord(String text) {
        return TextTruncation.truncate(text, Math.max(text.lastIndexOf(' ') + 1, text.length() - WORD_CHARS_MAX));
    }

    /** @param rows records or JSON objects */
    public ArrayNode ofAll(Iterable<?> rows, OutputDetailLevel tier, TextRedactor redaction) {
        ArrayNode shown = SnakeCaseJson.MAPPER.createArrayNode();
        rows.forEach(row -> shown.add(of(SnakeCaseJson.tree(row), tier, redaction)));
        return shown;
    }
}
