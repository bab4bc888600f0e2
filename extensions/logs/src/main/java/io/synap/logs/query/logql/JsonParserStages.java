package io.synap.logs.query.logql;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The parsers {@code json} and {@code unpack}. Labels extracted before a syntax error are kept. Stateless. */
final class JsonParserStages {
    private static final String ERROR = "JSONParserErr";

    private static final JsonFactory FACTORY = JsonFactory.builder()
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .enable(JsonReadFeature.ALLOW_UNESCAPED_CONTROL_CHARS)
            .build();

    private interface JsonConsumer {
        void read(JsonParser json) throws IOException;
    }

    private JsonParserStages() {}

    /** Makes a label of every string, number and boolean outside of arrays. */
    static void flatten(LogQlPipelineLine entry) {
        read(entry, /* allowsArray= */ false, json -> flatten(json, new StringBuilder(), entry));
    }

    /** Makes labels of the strings of an object, and takes its field {@code _entry} as the line. */
    static void unpack(LogQlPipelineLine entry) {
        if (entry.text().isEmpty()) {
            return;
        }
        read(
                entry,
                /* allowsArray= */ false,
                json -> {
                    Map<String, String> fields = new LinkedHashMap<>();
                    while (json.nextToken() == JsonToken.FIELD_NAME) {
                        if (json.nextToken() == JsonToken.VALUE_STRING) {
                            fields.put(json.currentName(), json.getText());
                        }
                        json.skipChildren();
                    }
                    String text = fields.remove("_entry");
                    if (text != null) {
                        entry.text(text);
                        fields.forEach((key, value) -> entry.extract(LabelSets.toLabelName(key), value));
                    }
                });
    }

    /** Makes a label of the value at a path. An object or an array stays JSON; a missing value is empty. */
    static void select(LogQlPipelineLine entry, String name, List<Object> path) {
        String text = entry.text();
        if (text.isEmpty()) {
            return;
        }
        read(
                entry,
                /* allowsArray= */ true,
                json -> {
                    String label = entry.extractedName(name);
                    // Make the label exist, with its current or an empty value, even if the path is missing.
                    entry.set(label, entry.get(label));
                    for (Object step : path) {
                        if (!enter(json, step)) {
                            return;
                        }
                    }
                    if (json.currentToken().isStructStart()) {
                        int start = (int) json.currentTokenLocation().getCharOffset();
                        entry.set(label, text.substring(start, (int)
                                json.skipChildren().currentLocation().getCharOffset()));
                    } else {
                        entry.set(label, json.currentToken() == JsonToken.VALUE_NULL ? "" : json.getText());
                    }
                });
    }

    /**
     * Parses a path such as {@code servers[0].headers["User-Agent"]} into keys and indexes.
     *
     * @throws IllegalArgumentException if the path is malformed
     */
    static List<Object> parsePath(String expression) {
        String text = expression.strip();
        List<Object> path = new ArrayList<>();
        int next = 0;
        do {
            int end = text.startsWith("[\"", next) ? GoStringLiterals.findEnd(text, next + 1) : text.indexOf(']', next);
            String inner = text.startsWith("[", next) && text.startsWith("]", end) ? text.substring(next + 1, end) : "";
            if (inner.startsWith("\"") || inner.matches("[0-9]{1,9}")) {
                path.add(inner.startsWith("\"") ? GoStringLiterals.unquote(inner) : Integer.valueOf(inner));
                next = end + 1;
                continue;
            }
            int start = next == 0 ? 0 : next + 1;
            end = start;
            while (end < text.length() && LabelSets.isNameChar(text.charAt(end))) {
                end++;
            }
            if (end == start || LogQlLexer.isDigit(text.charAt(start)) || (next > 0 && text.charAt(next) != '.')) {
                throw new IllegalArgumentException(
                        "cannot parse expression [" + expression + "]: write a path such as a.b[0][\"c-d\"]");
            }
            path.add(text.substring(start, end));
            next = end;
        } while (next < text.length());
        return path;
    }

    /**
     * Advances the parser to the value with this object key (String) or array index (Integer). Returns false if there
     * is none.
     */
    private static boolean enter(JsonParser json, Object step) throws IOException {
        if (json.currentToken() != (step instanceof Integer ? JsonToken.START_ARRAY : JsonToken.START_OBJECT)) {
            return false;
        }
        for (int index = 0; !json.nextToken().isStructEnd(); index++) {
            Object key = index;
            if (json.currentToken() == JsonToken.FIELD_NAME) {
                key = json.currentName();
                json.nextToken();
            }
            if (key.equals(step)) {
                return true;
            }
            json.skipChildren();
        }
        return false;
    }

    /** All nesting levels share one name buffer. A copy per level could take a thousand times the size of the line. */
    private static void flatten(JsonParser json, StringBuilder name, LogQlPipelineLine entry) throws IOException {
        int prefixLength = name.length();
        while (!entry.isFull() && json.nextToken() == JsonToken.FIELD_NAME) {
            String key = prefixLength == 0
                    ? LabelSets.toLabelName(json.currentName())
                    : LabelSets.sanitized(json.currentName());
            name.setLength(prefixLength);
            name.append(prefixLength == 0 || key.isEmpty() ? "" : "_").append(key);
            JsonToken value = json.nextToken();
            if (value == JsonToken.START_OBJECT) {
                flatten(json, name, entry);
            } else if (value.isScalarValue() && value != JsonToken.VALUE_NULL) {
                entry.extract(name.toString(), json.getText());
            } else {
                json.skipChildren();
            }
        }
    }

    private static void read(LogQlPipelineLine entry, boolean allowsArray, JsonConsumer consumer) {
        String text = entry.text().stripLeading();
        if (!text.startsWith("{") && !(allowsArray && text.startsWith("["))) {
            entry.fail(ERROR, "the line is not a JSON object");
            return;
        }
        try (JsonParser json = FACTORY.createParser(entry.text())) {
            json.nextToken();
            consumer.read(json);
        } catch (IOException _) {
            entry.fail(ERROR, "the line is not valid JSON");
        }
    }
}
