package io.synap.protocol.table;

import static io.synap.protocol.command.JsonType.ANY;
import static io.synap.protocol.command.JsonType.BOOLEAN;
import static io.synap.protocol.command.JsonType.STRING;
import static io.synap.protocol.command.JsonType.anyOf;
import static io.synap.protocol.command.JsonType.arrayOf;
import static io.synap.protocol.command.JsonType.mapOf;

import io.synap.protocol.command.Field;
import io.synap.protocol.command.JsonType;
import io.synap.protocol.table.RespCommandMapping.Argument;
import java.util.List;

/** The type of a payload field, and its RESP arguments. */
@SuppressWarnings("ImmutableEnumChecker") // JsonType is immutable
public enum RespArgumentType {
    KEY(STRING),
    KEYS(arrayOf(STRING)),
    /** Text, bytes, or other JSON as its compact text. */
    VALUE(ANY),
    VALUES(arrayOf(ANY)),
    /** Values, of which an array of numbers stands for these bytes. */
    OCTETS(arrayOf(ANY)),
    TEXT(STRING),
    /** Of 64 bits, also as text. */
    INTEGER(JsonType.INTEGER),
    /** An integer that sets the length of a result. */
    COUNT(JsonType.INTEGER),
    /** Also as text, which can be {@code inf} or {@code -inf}, and begin with {@code (} for an excluded bound. */
    NUMBER(ANY),
    /** Numbers, and perhaps a unit of length. */
    NUMBERS(arrayOf(ANY)),
    /** True becomes its name. */
    FLAG(BOOLEAN),
    /** One of some words, in any case. True stands for the first and false for the second. */
    WORD(STRING),
    /** An object, or a list of {@code {field, value}}. */
    PAIRS(anyOf(mapOf(ANY), arrayOf(ANY))),
    /** A list of {@code {member, score}}, or of members whose scores are in the field {@code scores}. */
    SCORED(arrayOf(ANY)),
    /** A list of {@code {member, lon, lat}}. */
    LOCATIONS(arrayOf(mapOf(ANY))),
    /** A list of {@code {operation, offset, width, signed, value, increment, overflow}}. */
    OPERATIONS(arrayOf(mapOf(ANY)));

    private final JsonType json;

    RespArgumentType(JsonType json) {
        this.json = json;
    }

    Argument named(String name, String description) {
        return new Argument(Field.field(name, json, description), this, List.of(name), "");
    }

    /** A {@link #WORD}. */
    static Argument choice(String name, String description, String... words) {
        return new Argument(Field.string(name, description).oneOf(words), WORD, List.of(name), "");
    }
}
