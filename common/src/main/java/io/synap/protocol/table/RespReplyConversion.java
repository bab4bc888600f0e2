package io.synap.protocol.table;

import static io.synap.protocol.command.JsonType.ANY;
import static io.synap.protocol.command.JsonType.BOOLEAN;
import static io.synap.protocol.command.JsonType.NULL;
import static io.synap.protocol.command.JsonType.STRING;
import static io.synap.protocol.command.JsonType.anyOf;
import static io.synap.protocol.command.JsonType.arrayOf;
import static io.synap.protocol.command.JsonType.mapOf;

import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.JsonType;
import io.synap.protocol.table.RespCommandMapping.Result;

/** Converts a RESP reply to a result field. */
@SuppressWarnings("ImmutableEnumChecker") // JsonType is immutable
public enum RespReplyConversion {
    /** Ignores the reply, and echoes the request field of the same name. */
    ECHO(ANY),
    /** Always true. */
    TRUE(BOOLEAN),
    /** True if the reply is not null. */
    FOUND(BOOLEAN),
    /** True if the reply is not 0. */
    FLAG(BOOLEAN),
    FLAGS(arrayOf(BOOLEAN)),
    INTEGER(JsonType.INTEGER),
    /** An integer, and its text in {@code NAME_text} if a double cannot hold it. */
    SUM(JsonType.INTEGER),
    /** An integer; null if there is none, or it is negative. */
    POSITION(anyOf(JsonType.INTEGER, NULL)),
    /** A number, "inf", "-inf" or null. */
    NUMBER(ANY),
    /** The reply as it is. */
    VALUE(ANY),
    /** The reply as a list. A null reply becomes an empty list. */
    VALUES(arrayOf(ANY)),
    /** The number of elements or pairs in the reply. */
    SIZE(JsonType.INTEGER),
    /** The name-value pairs as an object. Pairs whose names are not UTF-8 go to {@code NAME_base64}. */
    OBJECT(mapOf(ANY)),
    /** An object like {@link #OBJECT}, whose names come from the request's {@code fields}. */
    REQUESTED_FIELDS(mapOf(ANY)),
    /** A list of {@code {field, value}}. */
    PAIRS(arrayOf(ANY)),
    /** A list of {@code {member, score}}. */
    SCORED(arrayOf(ANY)),
    /** {@code {limit, cursor}}; the cursor is null after the last page. */
    PAGE(CommonCommandFields.PAGE),
    /** A list of {@code {lon, lat}} or null. */
    POINTS(arrayOf(ANY)),
    /** A list of {@code {member, distance, hash, coord}}. */
    PLACES(arrayOf(ANY)),
    /** The SHA-1 of the payload's {@code script}. */
    DIGEST(STRING);

    private final JsonType json;

    RespReplyConversion(JsonType json) {
        this.json = json;
    }

    Result named(String name, String description) {
        return named(name, json, description);
    }

    /** Creates a result whose JSON type is more specific than the conversion's default. */
    Result named(String name, JsonType type, String description) {
        return new Result(Field.field(name, type, description), this, -1);
    }
}
