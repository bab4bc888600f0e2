package io.synap.monitoring.replay;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.node.TextNode;
import io.synap.extension.redaction.InvisibleCharacterFilter;
import io.synap.extension.redaction.SecretFieldFinder;
import java.io.IOException;

/**
 * Redacts JSON or JSON lines in place, so that numbers, blanks and repeated names stay. What follows a cut or an error of syntax is
 * redacted as text. Confined to one thread.
 */
final class JsonRedactor {
    /** The limit bounds the recursion of a comparison too. */
    static final JsonFactory FACTORY = JsonFactory.builder()
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .streamReadConstraints(
                    StreamReadConstraints.builder().maxNestingDepth(64).build())
            .build();

    private final HttpRedactor redactor;
    private final String place;
    private final String text;
    private final StringBuilder result = new StringBuilder();
    private int copied;

    /** The end of the last whole token. */
    private int read;

    /** The name that marks the next value as secret; empty if there is none. */
    private String secretName = "";

    /** The same for a field {@code value}, as in {@code {"name": "password", "value": "x"}}. */
    private String announced = "";

    private JsonRedactor(HttpRedactor redactor, String place, String text) {
        this.redactor = redactor;
        this.place = place;
        this.text = text;
    }

    static String redact(HttpRedactor redactor, String place, String text) {
        return new JsonRedactor(redactor, place, text).redact();
    }

    private String redact() {
        try (JsonParser parser = FACTORY.createParser(text.toCharArray())) {
            for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
                if (token == JsonToken.FIELD_NAME) {
                    name(parser);
                } else {
                    value(parser, token);
                }
            }
            return result.append(text, copied, text.length()).toString();
        } catch (IOException malformed) {
            int from = Math.max(read, copied);
            result.append(text, copied, from);
            if (secretName.isEmpty()) {
                return result + redactor.text(place, text.substring(from));
            }
            // The end of the value is not known.
            redactor.note(place, () -> "/" + secretName);
            return result + ":\"[secret]";
        }
    }

    private void name(JsonParser parser) throws IOException {
        String name = parser.currentName();
        int start = (int) parser.currentTokenLocation().getCharOffset();
        read = start + 1;
        while (text.charAt(read) != '"') {
            read += text.charAt(read) == '\\' ? 2 : 1;
        }
        read++;
        replace(parser, start, name, redactor.field("", name));
        secretName = SecretFieldFinder.isSecret(InvisibleCharacterFilter.of(name))
                ? name
                : name.equals("value") ? announced : "";
    }

    private void value(JsonParser parser, JsonToken token) throws IOException {
        int start = (int) parser.currentTokenLocation().getCharOffset();
        String value = parser.getText();
        boolean isWhole = token.isStructStart() && !secretName.isEmpty();
        if (isWhole) {
            parser.skipChildren();
        }
        read = token == JsonToken.VALUE_STRING || isWhole
                ? (int) parser.currentLocation().getCharOffset()
                : start + value.length();
        if (token == JsonToken.VALUE_STRING || token.isNumeric() || isWhole) {
            value = isWhole ? text.substring(start, read) : value;
            replace(parser, start, value, redactor.field(secretName, value));
        }
        if (token.isStructEnd() || "name".equals(parser.currentName()) || "key".equals(parser.currentName())) {
            announced = SecretFieldFinder.isSecret(value) ? value : "";
        }
        secretName = "";
    }

    private void replace(JsonParser parser, int start, String original, String redacted) {
        if (!redacted.equals(original)) {
            result.append(text, copied, start).append(TextNode.valueOf(redacted));
            copied = read;
            redactor.note(
                    place, () -> parser.getParsingContext().pathAsPointer().toString());
        }
    }
}
