package io.synap.extension.text;

import com.fasterxml.jackson.databind.JsonNode;

/** Builds HTML. Tags come only from templates, and every value is escaped. Confined to one thread. */
public final class HtmlBuilder {
    private static final String PLACEHOLDER = "{}";
    private static final int CODE_CHARS_MAX = 400;

    private final StringBuilder html = new StringBuilder();

    /** The text of a field; empty if it is null or absent. */
    public static String text(JsonNode json, String name) {
        return json.path(name).asText("");
    }

    /** @param template a constant, in which each {@code {}} stands for the next value. Attributes have double quotes */
    public HtmlBuilder add(String template, Object... values) {
        int from = 0;
        for (Object value : values) {
            int placeholderIndex = template.indexOf(PLACEHOLDER, from);
            html.append(template, from, placeholderIndex).append(escape(value.toString()));
            from = placeholderIndex + PLACEHOLDER.length();
        }
        html.append(template, from, template.length());
        return this;
    }

    /** Appends a log line or pattern template as code, with its wildcards highlighted. */
    public HtmlBuilder code(String text) {
        String prefix = TextTruncation.truncate(text, CODE_CHARS_MAX);
        html.append("<code>")
                .append(escape(prefix).replace("&lt;*&gt;", "<var>&lt;*&gt;</var>"))
                .append(prefix.length() < text.length() ? " …" : "")
                .append("</code>");
        return this;
    }

    private static String escape(String text) {
        StringBuilder safe = new StringBuilder(text.length());
        for (int i = 0; i < text.length(); i++) {
            char character = text.charAt(i);
            switch (character) {
                case '&' -> safe.append("&amp;");
                case '<' -> safe.append("&lt;");
                case '>' -> safe.append("&gt;");
                case '"' -> safe.append("&quot;");
                case '\n', '\r', '\t' -> safe.append(character);
                default ->
                    safe.append(Character.isISOControl(character) || isBidiControl(character) ? '\uFFFD' : character);
            }
        }
        return safe.toString();
    }

    /** Bidirectional control characters can reverse how the following text is displayed. */
    private static boolean isBidiControl(char character) {
        return (character >= 0x202a && character <= 0x202e) || (character >= 0x2066 && character <= 0x2069);
    }

    @Override
    public String toString() {
        return html.toString();
    }
}
