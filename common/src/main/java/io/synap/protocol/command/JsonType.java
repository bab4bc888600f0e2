package io.synap.protocol.command;

import io.synap.protocol.error.ErrorCode;
import java.util.List;
import java.util.stream.Stream;

/** The type of a JSON value, in the terms of JSON Schema. Immutable. A {@link FieldSchema} is the type of an object. */
public sealed interface JsonType
        permits JsonType.Scalar,
                JsonType.Range,
                JsonType.Choice,
                JsonType.ArrayOf,
                JsonType.MapOf,
                JsonType.AnyOf,
                FieldSchema {
    JsonType ANY = new Scalar("any");
    JsonType BOOLEAN = new Scalar("boolean");
    JsonType INTEGER = new Scalar("integer");
    JsonType NULL = new Scalar("null");
    JsonType NUMBER = new Scalar("number");
    JsonType STRING = new Scalar("string");

    /** The name of an {@link ErrorCode}. */
    JsonType ERROR_CODE =
            new Choice(Stream.of(ErrorCode.values()).map(ErrorCode::name).toList());

    /** Its {@code type} in JSON Schema, or "any". */
    String kind();

    record Scalar(String kind) implements JsonType {}

    /** An integer within limits, or a string whose length is. The limits apply only to requests. */
    record Range(String kind, long min, long max) implements JsonType {}

    /** One of these strings. */
    record Choice(List<String> values) implements JsonType {
        @Override
        public String kind() {
            return "string";
        }
    }

    record ArrayOf(JsonType items) implements JsonType {
        @Override
        public String kind() {
            return "array";
        }
    }

    /** An object whose members can have any names. */
    record MapOf(JsonType values) implements JsonType {
        @Override
        public String kind() {
            return "object";
        }
    }

    record AnyOf(List<JsonType> alternatives) implements JsonType {
        @Override
        public String kind() {
            return "any";
        }
    }

    static JsonType choice(String... values) {
        return new Choice(List.of(values));
    }

    static JsonType arrayOf(JsonType items) {
        return new ArrayOf(items);
    }

    static JsonType mapOf(JsonType values) {
        return new MapOf(values);
    }

    static JsonType anyOf(JsonType... alternatives) {
        return new AnyOf(List.of(alternatives));
    }
}
