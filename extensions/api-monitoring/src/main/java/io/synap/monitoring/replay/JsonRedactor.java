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
 * Redacts JSON or NDJSON in place, preserving number formats, whitespace and duplicate keys. From a truncation or
 * syntax error on, the rest is redacted as plain text. Confined to one thread.
 */
final class JsonRedactor {
    /** The nesting limit also bounds the recursion of {@link ResponseComparison}. */
    static final JsonFactory FACTORY = JsonFactory.builder()
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .streamReadConstraints(
                    StreamReadConstraints.builder().maxNestingDepth(64).build())
            .build();

    private final HttpRedactor redactor;
    private final String location;
    private final String text;
    private final StringBuilder result = new StringBuilder();
    private int copiedEnd;

    /** The end offset of the last complete token. */
    private int tokenEnd;

    /** The name that marks the next value as secret; empty if there is none. */
    private String secretName = "";

    /**
     * The name that marks a sibling {@code value} field as secret, as in {@code {"name": "password", "value": "x"}}.
     */
    private String siblingSecretName = "";

    private JsonRedactor(HttpRedactor redactor, String location, String text) {
        this.redactor = redactor;
        this.location = location;
        this.text = text;
    }

    static String redact(HttpRedactor redactor, String location, String text) {
        return new JsonRedactor(redactor, location, text).redact();
    }

    private String redact() {
        try (JsonParser parser = FACTORY.createParser(text.toCharArray())) {
            for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
                if (token == JsonToken.FIELD_NAME) {
                    redactName(parser);
                } else {
                    redactValue(parser, token);
                }
            }
            return result.append(text, copiedEnd, text.length()).toString();
        } catch (IOException e) {
            int from = Math.max(tokenEnd, copiedEnd);
            result.append(text, copiedEnd, from);
            if (secretName.isEmpty()) {
                return result + redactor.redactText(location, text.substring(from));
            }
            // The end of the secret value is unknown, so drop the remaining text.
            redactor.recordLocation(location, () -> "/" + secretName);
            return result + ":\"[secret]";
        }
    }

    private void redactName(JsonParser parser) throws IOException {
        String name = parser.currentName();
        int start = (int) parser.currentTokenLocation().getCharOffset();
        tokenEnd = start + 1;
        // Find the name's closing quote in the source text, skipping escaped characters.
        while (text.charAt(tokenEnd) != '"') {
            tokenEnd += text.charAt(tokenEnd) == '\\' ? 2 : 1;
        }
        tokenEnd++;
        replace(parser, start, name, redactor.redactField("", name));
        secretName = SecretFieldFinder.isSecret(InvisibleCharacterFilter.strip(name))
                ? name
                : name.equals("value") ? siblingSecretName : "";
    }

    private void redactValue(JsonParser parser, JsonToken token) throws IOException {
        int start = (int) parser.currentTokenLocation().getCharOffset();
        String value = parser.getText();
        boolean isSecretContainer = token.isStructStart() && !secretName.isEmpty();
        if (isSecretContainer) {
            parser.skipChildren();
        }
        tokenEnd = token == JsonToken.VALUE_STRING || isSecretContainer
                ? (int) parser.currentLocation().getCharOffset()
                : start + value.length();
        if (token == JsonToken.VALUE_STRING || token.isNumeric() || isSecretContainer) {
            value = isSecretContainer ? text.substring(start, tokenEnd) : value;
            replace(parser, start, value, redactor.redactField(secretName, value));
        }
        if (token.isStructEnd() || "name".equals(parser.currentName()) || "key".equals(parser.currentName())) {
            siblingSecretName = SecretFieldFinder.isSecret(value) ? value : "";
        }
        secretName = "";
    }

    private void replace(JsonParser parser, int start, String original, String redacted) {
        if (!redacted.equals(original)) {
            result.append(text, /* start= */ copiedEnd, /* end= */ start).append(TextNode.valueOf(redacted));
            copiedEnd = tokenEnd;
            redactor.recordLocation(
                    location, () -> parser.getParsingContext().pathAsPointer().toString());
        }
    }
}
