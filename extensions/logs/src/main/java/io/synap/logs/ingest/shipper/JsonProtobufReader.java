package io.synap.logs.ingest.shipper;

import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The fields of a protobuf message in JSON, with names in camel case or snake case. Confined to one thread. */
final class JsonProtobufReader implements ProtobufFieldReader {
    private final LazyJsonValue object;

    /** The current member of the JSON object; null before the first one. */
    private @Nullable LazyJsonValue member;

    /** The current field value: the member itself, or one of its elements if it is an array (a repeated field). */
    private @Nullable LazyJsonValue value;

    private String name = "";

    JsonProtobufReader(LazyJsonValue object) {
        this.object = object.requireObject();
    }

    @Override
    public boolean next() {
        do {
            value = member != null && member.isArray() ? member.nextChild(value) : null;
            while (value == null) {
                member = object.nextChild(member);
                if (member == null) {
                    return false;
                }
                name = member.name().replace("_", "");
                value = member.isArray() ? member.nextChild(null) : member;
            }
        } while (value.isNull());
        return true;
    }

    @Override
    public boolean is(int number, String fieldName) {
        return name.equalsIgnoreCase(fieldName);
    }

    @Override
    public ProtobufFieldReader fromStart() {
        return new JsonProtobufReader(object);
    }

    @Override
    public ProtobufFieldReader message() {
        return new JsonProtobufReader(value());
    }

    @Override
    public String text() {
        return value().text();
    }

    @Override
    public long integer() {
        return value().longValue();
    }

    @Override
    public double doubleValue() {
        return switch (text()) {
            case "NaN", "Infinity", "-Infinity" -> Double.parseDouble(text());
            default -> value().doubleValue();
        };
    }

    @Override
    public boolean booleanValue() {
        return text().equals("true");
    }

    @Override
    public String enumValue() {
        return text();
    }

    @Override
    public String hex() {
        return text().toLowerCase(Locale.ROOT);
    }

    @Override
    public String base64() {
        return text();
    }

    private LazyJsonValue value() {
        return Objects.requireNonNull(value);
    }
}
