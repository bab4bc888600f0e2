package io.synap.server.transport.http.canonical;

import io.synap.protocol.command.Spelling.Format;
import io.vertx.core.buffer.Buffer;
import java.math.BigDecimal;
import java.time.Instant;

/**
 * Copies a JSON response in one pass. After each field that its {@link ResponseShape} lists, it inserts the canonical
 * counterpart: the same value under the API's uniform name, with times converted to milliseconds. Confined to one
 * thread.
 */
final class ResponseTranslator {
    private final JsonScanner json;
    private final Buffer out;

    /** The bytes before this index are in the output. */
    private int copied;

    ResponseTranslator(JsonScanner json) {
        this.json = json;
        this.out = Buffer.buffer(json.length() + json.length() / 4);
    }

    Buffer translate(ResponseShape shape) {
        copyUpTo(translateValue(0, shape));
        return out;
    }

    /** Translates one value, and returns the index of its end. */
    private int translateValue(int start, ResponseShape shape) {
        return switch (json.at(start)) {
            case '{' -> translateObject(start, shape);
            case '[' -> translateArray(start, shape);
            default -> json.valueEnd(start);
        };
    }

    private int translateArray(int start, ResponseShape shape) {
        int index = start + 1;
        while (json.at(index) != ']') {
            index = json.next(translateValue(index, shape));
        }
        return index + 1;
    }

    private int translateObject(int start, ResponseShape shape) {
        int index = start + 1;
        while (json.at(index) != '}') {
            int colon = json.stringEnd(index);
            index = json.next(
                    switch (shape.find(json, index + 1, colon - 1)) {
                        case null -> json.valueEnd(colon + 1);
                        case ResponseShape.Nested nested -> translateValue(colon + 1, nested.shape());
                        case ResponseShape.Translated member -> insertAfter(colon + 1, member);
                    });
        }
        return index + 1;
    }

    private int insertAfter(int start, ResponseShape.Translated member) {
        int end = json.valueEnd(start);
        copyUpTo(end);
        out.appendBytes(member.canonical());
        // A value that starts with 'n' is JSON null, which needs no conversion.
        if (member.format() == Format.SAME || json.at(start) == 'n') {
            json.appendTo(out, start, end);
        } else {
            out.appendString(millis(json.text(start, end), member.format()));
        }
        return end;
    }

    private static String millis(String value, Format format) {
        return switch (format) {
            case SAME -> value;
            case SECONDS -> new BigDecimal(value).movePointRight(3).toPlainString();
            case MICROSECONDS -> new BigDecimal(value).movePointLeft(3).toPlainString();
            case ISO_8601 ->
                Long.toString(
                        Instant.parse(value.substring(1, value.length() - 1)).toEpochMilli());
            case MILLIS_OR_TEXT, SECONDS_WITH_UNIT -> throw new IllegalStateException("only arguments are " + format);
        };
    }

    private void copyUpTo(int end) {
        json.appendTo(out, copied, end);
        copied = end;
    }
}
