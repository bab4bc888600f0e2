package io.synap.server.transport.http.canonical;

import io.vertx.core.buffer.Buffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Locates the values in compact JSON that the server has written, without parsing them. Stored values are thus copied
 * byte for byte, need no nesting limit, and allocate no tree. White space may occur only inside values that are skipped
 * as a whole. Immutable.
 */
final class JsonScanner {
    /** The byte range of a value; {@code end} is exclusive. */
    record Span(int start, int end) {}

    private final byte[] json;
    private final int length;

    JsonScanner(byte[] json, int length) {
        this.json = json;
        this.length = length;
    }

    int length() {
        return length;
    }

    byte at(int index) {
        return json[index];
    }

    /** The index after the closing quote. */
    int stringEnd(int start) {
        int index = start + 1;
        while (json[index] != '"') {
            index += json[index] == '\\' ? 2 : 1;
        }
        return index + 1;
    }

    /** The index of the comma or bracket that follows a member's value or an element. */
    int valueEnd(int start) {
        int depth = 0;
        int index = start;
        while (true) {
            byte current = json[index];
            if (current == '"') {
                index = stringEnd(index);
                continue;
            }
            if (current == '{' || current == '[') {
                depth++;
            } else if (depth == 0 && (current == ',' || current == '}' || current == ']')) {
                return index;
            } else if (current == '}' || current == ']') {
                depth--;
            }
            index++;
        }
    }

    /** The start of the member or element after this end, or the closing bracket. */
    int next(int end) {
        return json[end] == ',' ? end + 1 : end;
    }

    /** The values of an object, by their names as they are written. */
    Map<String, Span> members(int start) {
        Map<String, Span> members = new LinkedHashMap<>();
        for (int index = start + 1; json[index] != '}'; ) {
            int colon = stringEnd(index);
            Span value = new Span(colon + 1, valueEnd(colon + 1));
            members.put(text(index + 1, colon - 1), value);
            index = next(value.end());
        }
        return members;
    }

    List<Span> elements(int start) {
        if (json[start] != '[') {
            throw new IllegalStateException("the response has no array where its descriptor declares one");
        }
        List<Span> elements = new ArrayList<>();
        for (int index = start + 1;
                json[index] != ']';
                index = next(elements.getLast().end())) {
            elements.add(new Span(index, valueEnd(index)));
        }
        return elements;
    }

    boolean regionEquals(int start, int end, byte[] expected) {
        return end - start == expected.length && Arrays.equals(json, start, end, expected, 0, expected.length);
    }

    String text(int start, int end) {
        return new String(json, start, end - start, StandardCharsets.UTF_8);
    }

    byte[] copy(int start, int end) {
        return Arrays.copyOfRange(json, start, end);
    }

    void appendTo(Buffer target, int start, int end) {
        target.appendBytes(json, start, end - start);
    }
}
