package io.synap.logs.ingest.shipper;

import static io.synap.logs.ingest.shipper.IngestTextDecoder.malformed;

import com.fasterxml.jackson.core.io.JsonStringEncoder;

/** Converts an OpenTelemetry AnyValue to text. Arrays and maps become JSON. Stateless. */
public final class OtlpAnyValue {
    private static final int DEPTH_MAX = 32;

    private OtlpAnyValue() {}

    /** Returns the value as text; empty if it is unset. */
    static String text(ProtobufFieldReader value) {
        while (value.next()) {
            if (value.is(1, "stringValue")) {
                return value.text();
            }
            StringBuilder json = new StringBuilder();
            if (write(value, json, 0)) {
                boolean isQuoted = json.charAt(0) == '"';
                return isQuoted ? json.substring(1, json.length() - 1) : json.toString();
            }
        }
        return "";
    }

    /** Adds a KeyValue to attributes. */
    public static void put(ProtobufFieldReader pair, LogAttributeCollector attributes) {
        String key = "";
        String text = "";
        while (pair.next()) {
            if (pair.is(1, "key")) {
                key = pair.text();
            } else if (pair.is(2, "value")) {
                text = text(pair.message());
            }
        }
        attributes.put(key.equals("thread.name") ? "thread" : key, text);
    }

    /** Appends the current field as JSON, or returns false if its type is unknown. */
    private static boolean write(ProtobufFieldReader value, StringBuilder json, int depth) {
        if (value.is(1, "stringValue")) {
            quote(value.text(), json);
        } else if (value.is(2, "boolValue")) {
            json.append(value.booleanValue());
        } else if (value.is(3, "intValue")) {
            json.append(value.integer());
        } else if (value.is(4, "doubleValue")) {
            double number = value.doubleValue();
            json.append(Double.isFinite(number) ? Double.toString(number) : "\"" + number + "\"");
        } else if (value.is(5, "arrayValue") || value.is(6, "kvlistValue")) {
            writeAll(value.message(), value.is(6, "kvlistValue"), json, depth + 1);
        } else if (value.is(7, "bytesValue")) {
            quote(value.base64(), json);
        } else {
            return false;
        }
        return true;
    }

    private static void writeAll(ProtobufFieldReader values, boolean isMap, StringBuilder json, int depth) {
        if (depth > DEPTH_MAX) {
            throw malformed("a value is nested more than " + DEPTH_MAX + " times");
        }
        json.append(isMap ? '{' : '[');
        for (String comma = ""; values.find(1, "values"); comma = ",") {
            json.append(comma);
            ProtobufFieldReader element = values.message();
            if (isMap) {
                ProtobufFieldReader key = element.fromStart();
                quote(key.find(1, "key") ? key.text() : "", json);
                json.append(':');
            }
            boolean isWritten = false;
            if (!isMap || element.find(2, "value")) {
                ProtobufFieldReader value = isMap ? element.message() : element;
                while (!isWritten && value.next()) {
                    isWritten = write(value, json, depth);
                }
            }
            json.append(isWritten ? "" : "null");
            var _ = IngestTextDecoder.checkLength(json.length());
        }
        json.append(isMap ? '}' : ']');
    }

    private static void quote(String text, StringBuilder json) {
        JsonStringEncoder.getInstance().quoteAsString(text, json.append('"'));
        json.append('"');
    }
}
