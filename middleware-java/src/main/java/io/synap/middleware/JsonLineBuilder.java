package io.synap.middleware;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Writes one JSON object as a line, so that the module needs no library. Confined to one thread. */
final class JsonLineBuilder {
    private final StringBuilder out = new StringBuilder(512).append('{');

    /** Adds a string member, unless the value is null. */
    JsonLineBuilder text(String name, @Nullable String value) {
        if (value != null) {
            name(name);
            quote(value);
        }
        return this;
    }

    /** Adds an unquoted value, such as a number or a boolean. */
    JsonLineBuilder literal(String name, Object value) {
        name(name);
        out.append(value);
        return this;
    }

    JsonLineBuilder texts(String name, Map<String, String> values, Predicate<String> names) {
        open(name);
        values.forEach((each, value) -> text(each, names.test(each) ? value : null));
        return close();
    }

    JsonLineBuilder open(String name) {
        return literal(name, '{');
    }

    JsonLineBuilder close() {
        out.append('}');
        return this;
    }

    byte[] line() {
        return out.append("}\n").toString().getBytes(StandardCharsets.UTF_8);
    }

    private void name(String name) {
        if (out.charAt(out.length() - 1) != '{') {
            out.append(',');
        }
        quote(name);
        out.append(':');
    }

    private void quote(String text) {
        out.append('"');
        for (int i = 0; i < text.length(); i++) {
            char each = text.charAt(i);
            if (each < ' ') {
                out.append("\\u").append(HexFormat.of().toHexDigits(each));
            } else {
                out.append(each == '"' || each == '\\' ? "\\" : "").append(each);
            }
        }
        out.append('"');
    }
}
