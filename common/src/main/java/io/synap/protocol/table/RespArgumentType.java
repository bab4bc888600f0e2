package io.synap.protocol.table;

import static io.synap.protocol.command.Field.any;
import static io.synap.protocol.command.Field.flag;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.JsonType.ANY;
import static io.synap.protocol.command.JsonType.BOOLEAN;
import static io.synap.protocol.command.JsonType.STRING;
import static io.synap.protocol.command.JsonType.anyOf;
import static io.synap.protocol.command.JsonType.arrayOf;
import static io.synap.protocol.command.JsonType.mapOf;

import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.JsonType;
import io.synap.protocol.table.RespCommandMapping.Argument;
import java.util.List;

/** The type of a JSON request field, which determines how the field is converted to RESP arguments. */
@SuppressWarnings("ImmutableEnumChecker") // JsonType is immutable
public enum RespArgumentType {
    KEY(STRING),
    KEYS(arrayOf(STRING)),
    /** Text, bytes, or other JSON as its compact text. */
    VALUE(ANY),
    VALUES(arrayOf(ANY)),
    /** A list of values, in which an array of numbers is read as raw bytes. */
    OCTETS(arrayOf(ANY)),
    TEXT(STRING),
    /** A 64-bit integer, given as a number or a string. */
    INTEGER(JsonType.INTEGER),
    /** An integer that sets the length of a result. */
    COUNT(JsonType.INTEGER),
    /**
     * A number, or a string that may also be {@code inf} or {@code -inf}, or start with {@code (} for an exclusive
     * bound.
     */
    NUMBER(ANY),
    /** A list of numbers with an optional distance unit. */
    NUMBERS(arrayOf(ANY)),
    /** A boolean. If it is true, the field's name is sent as a keyword. */
    FLAG(BOOLEAN),
    /** One of a fixed set of keywords, case-insensitive. True selects the first keyword, and false the second. */
    WORD(STRING),
    /** An object, or a list of {@code {field, value}}. */
    PAIRS(anyOf(mapOf(ANY), arrayOf(FieldSchema.of(any("field", "The field."), any("value", "Its value."))))),
    /** A list of {@code {member, score}}, or of members whose scores are in the field {@code scores}. */
    SCORED(arrayOf(ANY)),
    /** A list of {@code {member, lon, lat}}. */
    LOCATIONS(arrayOf(FieldSchema.of(
            any("member", "The member."),
            any("lon", "The longitude in degrees."),
            any("lat", "The latitude in degrees.")))),
    /** A list of {@code {operation, offset, width, signed, value, increment, overflow}}. */
    OPERATIONS(arrayOf(FieldSchema.of(
            string("operation", "get, set or incrby."),
            integer("offset", "The first bit."),
            integer("width", "The number of bits."),
            FieldSchema.optional(
                    flag("signed", "Whether the integer is signed."),
                    integer("value", "The value, for set."),
                    integer("increment", "The amount to add, for incrby."),
                    string("overflow", "wrap, sat or fail; wrap by default.")))));

    private final JsonType json;

    RespArgumentType(JsonType json) {
        this.json = json;
    }

    Argument named(String name, String description) {
        return new Argument(Field.field(name, json, description), this, List.of(name), "");
    }

    /** Creates a {@link #WORD} argument that accepts the given keywords. */
    static Argument choice(String name, String description, String... words) {
        return new Argument(Field.string(name, description).oneOf(words), WORD, List.of(name), "");
    }
}
