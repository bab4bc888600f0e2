package io.synap.client.wire;

import java.util.Map;

/** Writes a value as JSON, without a JSON library. Stateless. */
public final class JsonDocuments {
    private JsonDocuments() {}

    /** Returns the JSON document of a value. Bytes are written as UTF-8 text. */
    public static String of(Value value) {
        if (value instanceof Value.Json json) {
            return json.document();
        }
        StringBuilder out = new StringBuilder();
        write(value, out);
        return out.toString();
    }

    private static void write(Value value, StringBuilder out) {
        if (value.isNull()) {
            out.append("null");
        } else if (value instanceof Value.Flag flag) {
            out.append(flag.value());
        } else if (value instanceof Value.Whole whole) {
            out.append(whole.value());
        } else if (value instanceof Value.Fraction fraction) {
            out.append(fraction.value());
        } else if (value instanceof Value.Json json) {
            out.append(json.document());
        } else if (value instanceof Value.Structure structure) {
            writeObject(structure.members(), out);
        } else if (value instanceof Value.Sequence sequence) {
            out.append('[');
            String separator = "";
            for (Value element : sequence.elements()) {
                write(element, out.append(separator));
                separator = ",";
            }
            out.append(']');
        } else {
            writeString(value.text(), out);
        }
    }

    private static void writeObject(Map<String, Value> members, StringBuilder out) {
        out.append('{');
        String separator = "";
        for (Map.Entry<String, Value> member : members.entrySet()) {
            writeString(member.getKey(), out.append(separator));
            write(member.getValue(), out.append(':'));
            separator = ",";
        }
        out.append('}');
    }

    private static void writeString(String text, StringBuilder out) {
        out.append('"');
        text.codePoints().forEach(each -> {
            if (each == '"' || each == '\\') {
                out.append('\\').append((char) each);
            } else if (each < ' ' || Character.getType(each) == Character.SURROGATE) {
                out.append(String.format("\\u%04x", each));
            } else {
                out.appendCodePoint(each);
            }
        });
        out.append('"');
    }
}
