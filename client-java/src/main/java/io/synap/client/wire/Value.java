package io.synap.client.wire;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * A value in a command's answer: null, a boolean, a number, text, bytes, an object, a list, or a JSON document.
 * Immutable, provided that its arrays are not modified.
 *
 * <p>Reading a value as the wrong type throws {@link BadFrameException}.
 */
public sealed interface Value {
    /** Returns the null value. */
    static Value nothing() {
        return Null.INSTANCE;
    }

    record Null() implements Value {
        private static final Null INSTANCE = new Null();
    }

    record Flag(boolean value) implements Value {}

    record Whole(long value) implements Value {}

    record Fraction(double value) implements Value {}

    record Text(String value) implements Value {}

    /** Bytes that are not text. */
    final class Octets implements Value {
        private final byte[] value;

        Octets(byte[] value) {
            this.value = value;
        }

        /** The array must not be modified. */
        public byte[] value() {
            return value;
        }

        @Override
        public String toString() {
            return "Octets[" + value.length + " bytes]";
        }
    }

    record Structure(Map<String, Value> members) implements Value {}

    record Sequence(List<Value> elements) implements Value {}

    /** An unchanged JSON document. */
    record Json(String document) implements Value {}

    default boolean isNull() {
        return this instanceof Null;
    }

    /** A member of an object; the null value if there is no such member. */
    default Value get(String name) {
        return members().getOrDefault(name, nothing());
    }

    default Map<String, Value> members() {
        if (this instanceof Structure structure) {
            return structure.members;
        }
        if (this instanceof Json json) {
            return ShallowJsonParser.members(json.document);
        }
        throw new BadFrameException("not an object: " + this);
    }

    /** The elements of a list. */
    default List<Value> elements() {
        if (this instanceof Sequence sequence) {
            return sequence.elements;
        }
        if (this instanceof Json json) {
            return ShallowJsonParser.elements(json.document);
        }
        throw new BadFrameException("not a list: " + this);
    }

    default boolean flag() {
        if (this instanceof Flag flag) {
            return flag.value;
        }
        if (this instanceof Json json && (json.document.equals("true") || json.document.equals("false"))) {
            return json.document.equals("true");
        }
        throw new BadFrameException("not a boolean: " + this);
    }

    /** Reads a boolean that the server omits when it is false. */
    default boolean isTrue() {
        return !isNull() && flag();
    }

    /** The value as an integer. */
    default long integer() {
        if (this instanceof Whole whole) {
            return whole.value;
        }
        if (this instanceof Fraction fraction && fraction.value == Math.rint(fraction.value)) {
            return (long) fraction.value;
        }
        if (this instanceof Json json) {
            return ShallowJsonParser.integer(json.document);
        }
        throw new BadFrameException("not an integer: " + this);
    }

    default OptionalLong integerIfAny() {
        return isNull() ? OptionalLong.empty() : OptionalLong.of(integer());
    }

    default double fraction() {
        if (this instanceof Whole whole) {
            return (double) whole.value;
        }
        if (this instanceof Fraction fraction) {
            return fraction.value;
        }
        throw new BadFrameException("not a number: " + this);
    }

    default String text() {
        if (this instanceof Text text) {
            return text.value;
        }
        if (this instanceof Octets octets) {
            return new String(octets.value, StandardCharsets.UTF_8);
        }
        if (this instanceof Json json) {
            return json.document;
        }
        throw new BadFrameException("not text: " + this);
    }

    default Optional<String> textIfAny() {
        return isNull() ? Optional.empty() : Optional.of(text());
    }

    /** The bytes; a text or a JSON document as UTF-8. */
    default byte[] bytes() {
        return this instanceof Octets octets ? octets.value : text().getBytes(StandardCharsets.UTF_8);
    }
}
