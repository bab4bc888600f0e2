package io.synap.client.wire;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Parses one level of a JSON document: strings become text, null becomes null, and everything else remains an unchanged
 * JSON document. Confined to one call.
 */
final class ShallowJsonParser {
    private final String document;
    private int position;

    private ShallowJsonParser(String document) {
        this.document = document;
    }

    static Map<String, Value> members(String document) {
        ShallowJsonParser text = new ShallowJsonParser(document);
        Map<String, Value> members = new LinkedHashMap<>();
        text.expect('{');
        while (!text.consumeEndOrComma('}', members.isEmpty())) {
            text.skipWhitespace();
            String name = text.string();
            text.expect(':');
            members.put(name, text.value());
        }
        return members;
    }

    static List<Value> elements(String document) {
        ShallowJsonParser text = new ShallowJsonParser(document);
        List<Value> elements = new ArrayList<>();
        text.expect('[');
        while (!text.consumeEndOrComma(']', elements.isEmpty())) {
            elements.add(text.value());
        }
        return List.copyOf(elements);
    }

    static long integer(String document) {
        try {
            return Long.parseLong(document);
        } catch (NumberFormatException e) {
            throw new BadFrameException("not an integer: " + document);
        }
    }

    private Value value() {
        skipWhitespace();
        int start = position;
        char first = peek();
        if (first == '"') {
            return new Value.Text(string());
        }
        if (first == '{' || first == '[') {
            skipNested();
        } else {
            while (position < document.length() && ",]} \t\r\n".indexOf(document.charAt(position)) < 0) {
                position++;
            }
        }
        String part = document.substring(start, position);
        return part.equals("null") ? Value.nothing() : new Value.Json(part);
    }

    private void skipNested() {
        int depth = 0;
        do {
            char each = peek();
            if (each == '"') {
                string();
                continue;
            }
            depth += each == '{' || each == '[' ? 1 : 0;
            depth -= each == '}' || each == ']' ? 1 : 0;
            position++;
        } while (depth > 0);
    }

    private String string() {
        expect('"');
        StringBuilder text = new StringBuilder();
        for (char each = take(); each != '"'; each = take()) {
            text.append(each == '\\' ? escaped() : each);
        }
        return text.toString();
    }

    private char escaped() {
        char kind = take();
        return switch (kind) {
            case 'n' -> '\n';
            case 't' -> '\t';
            case 'r' -> '\r';
            case 'b' -> '\b';
            case 'f' -> '\f';
            case 'u' -> hexadecimal();
            default -> kind;
        };
    }

    private char hexadecimal() {
        if (position + 4 > document.length()) {
            throw malformed();
        }
        try {
            int code = Integer.parseInt(document, position, position + 4, 16);
            position += 4;
            return (char) code;
        } catch (NumberFormatException e) {
            throw malformed();
        }
    }

    private boolean consumeEndOrComma(char end, boolean first) {
        skipWhitespace();
        if (peek() == end) {
            position++;
            return true;
        }
        if (!first) {
            expect(',');
        }
        return false;
    }

    private void skipWhitespace() {
        while (position < document.length() && document.charAt(position) <= ' ') {
            position++;
        }
    }

    private void expect(char expected) {
        skipWhitespace();
        if (take() != expected) {
            throw malformed();
        }
    }

    private char take() {
        char each = peek();
        position++;
        return each;
    }

    private char peek() {
        if (position >= document.length()) {
            throw malformed();
        }
        return document.charAt(position);
    }

    private BadFrameException malformed() {
        return new BadFrameException("invalid JSON at character " + position + ": " + document);
    }
}
