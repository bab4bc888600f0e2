package io.synap.protocol.command;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An argument of a command, or a member of its result. Immutable. It is required unless declared {@link #optional}.
 *
 * @param spelling how the field appears in the canonical HTTP API (the routes under /api/v1, with snake-case names
 *     and times in milliseconds)
 */
public record Field(String name, JsonType type, String description, boolean required, Spelling spelling)
        implements FieldSchemaPart {
    public static Field field(String name, JsonType type, String description) {
        return new Field(name, type, description, /* required= */ true, Spelling.Plain.CANONICAL);
    }

    public static Field string(String name, String description) {
        return field(name, JsonType.STRING, description);
    }

    public static Field integer(String name, String description) {
        return field(name, JsonType.INTEGER, description);
    }

    public static Field number(String name, String description) {
        return field(name, JsonType.NUMBER, description);
    }

    public static Field flag(String name, String description) {
        return field(name, JsonType.BOOLEAN, description);
    }

    public static Field any(String name, String description) {
        return field(name, JsonType.ANY, description);
    }

    public static Field array(String name, JsonType items, String description) {
        return field(name, JsonType.arrayOf(items), description);
    }

    public static Field map(String name, JsonType values, String description) {
        return field(name, JsonType.mapOf(values), description);
    }

    /** An optional argument that SDKs of the hivellm/synap-compatible API send, and that changes nothing here. */
    public static Field withoutEffect(String name, JsonType type) {
        return field(name, type, "Accepted for the hivellm/synap-compatible API; it has no effect.")
                .optional()
                .superseded();
    }

    /**
     * Returns a copy that limits an integer's value or a string's length to this inclusive range. The contract test
     * proves that the server enforces the limits.
     */
    public Field range(long min, long max) {
        return withType(new JsonType.Range(type.kind(), min, max));
    }

    /** The limits of a time in milliseconds. */
    public Field range(long minMillis, Duration max) {
        return range(minMillis, max.toMillis());
    }

    public Field atLeast(long min) {
        return range(min, Long.MAX_VALUE);
    }

    public Field oneOf(String... values) {
        return withType(JsonType.choice(values));
    }

    public Field orNull() {
        return withType(JsonType.anyOf(type, JsonType.NULL));
    }

    /** Returns a copy with another type. */
    public Field withType(JsonType other) {
        return new Field(name, other, description, required, spelling);
    }

    /** Returns a copy with another name, which is canonical. */
    public Field named(String other) {
        return new Field(other, type, description, required, Spelling.Plain.CANONICAL);
    }

    /** Returns a copy with another description. */
    public Field about(String other) {
        return new Field(name, type, other, required, spelling);
    }

    public Field optional() {
        return new Field(name, type, description, /* required= */ false, spelling);
    }

    /** Omits the field from the canonical HTTP API, because another field replaces it. */
    public Field superseded() {
        return new Field(name, type, description, required, Spelling.Plain.SUPERSEDED);
    }

    /** Gives the field another name in the canonical HTTP API, with the same value. */
    public Field withCanonicalName(String canonicalName) {
        return withCanonicalName(canonicalName, Spelling.Format.SAME);
    }

    /**
     * Gives the field another name in the canonical HTTP API, where its value is in milliseconds instead of the
     * declared format.
     */
    public Field withCanonicalName(String canonicalName, Spelling.Format declaredFormat) {
        return withCanonicalName(canonicalName, declaredFormat, "");
    }

    public Field withCanonicalName(String canonicalName, Spelling.Format declaredFormat, String canonicalDescription) {
        return new Field(
                name,
                type,
                description,
                required,
                new Spelling.Translated(canonicalName, declaredFormat, canonicalDescription));
    }

    /** Returns the field as it appears in the canonical HTTP API, or null if it is superseded. */
    public @Nullable Field toCanonicalField() {
        if (!(spelling instanceof Spelling.Translated translated)) {
            return spelling == Spelling.Plain.CANONICAL ? this : null;
        }
        Field renamed = named(translated.name());
        if (translated.declared() != Spelling.Format.SAME) {
            boolean isFraction = translated.declared() == Spelling.Format.MICROSECONDS || type.equals(JsonType.NUMBER);
            renamed = renamed.withType(isFraction ? JsonType.NUMBER : JsonType.INTEGER);
            if (type instanceof JsonType.AnyOf any && any.alternatives().contains(JsonType.NULL)) {
                renamed = renamed.orNull();
            }
        }
        return translated.description().isEmpty() ? renamed : renamed.about(translated.description());
    }

    /** Whether a number, or the length of a string, is within its limits. */
    public boolean isInRange(long value) {
        return value >= min() && value <= max();
    }

    /** The values of {@link #oneOf}; empty if it has none. */
    public List<String> choices() {
        return type instanceof JsonType.Choice choice ? choice.values() : List.of();
    }

    public long min() {
        return type instanceof JsonType.Range range ? range.min() : Long.MIN_VALUE;
    }

    public long max() {
        return type instanceof JsonType.Range range ? range.max() : Long.MAX_VALUE;
    }

    @Override
    public List<Field> fields() {
        return List.of(this);
    }

    /** Its name, for error messages. */
    @Override
    public String toString() {
        return name;
    }
}
