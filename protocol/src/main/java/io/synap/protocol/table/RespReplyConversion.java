package io.synap.protocol.table;

/** How a reply of the Redis protocol becomes a field of a result. */
public enum RespReplyConversion {
    /** Not the reply, but the field of the payload with the same name. */
    GIVEN("any"),
    /** Always true. */
    TRUE("boolean"),
    /** Whether it is not null. */
    FOUND("boolean"),
    /** Whether it is not 0. */
    FLAG("boolean"),
    FLAGS("array"),
    INTEGER("integer"),
    /** An integer, and its text in {@code NAME_text} if a double cannot hold it. */
    SUM("integer"),
    /** An integer; null if there is none, or it is negative. */
    POSITION("any"),
    /** A number, "inf", "-inf" or null. */
    NUMBER("any"),
    /** The reply as it is. */
    VALUE("any"),
    /** As {@link #VALUE}, but null is an empty list. */
    VALUES("array"),
    /** The number of its elements or pairs. */
    SIZE("integer"),
    /** The pairs as an object. Those whose names are not UTF-8 are in {@code NAME_base64}. */
    OBJECT("object"),
    /** As {@link #OBJECT}, with the names in the payload's {@code fields}. */
    ASKED("object"),
    /** A list of {@code {field, value}}. */
    PAIRS("array"),
    /** A list of {@code {member, score}}. */
    SCORED("array"),
    /** {@code {limit, cursor}}; the cursor is null after the last page. */
    PAGE("object"),
    /** A list of {@code {lon, lat}} or null. */
    POINTS("array"),
    /** A list of {@code {member, distance, hash, coord}}. */
    PLACES("array"),
    /** The SHA-1 of the payload's {@code script}. */
    DIGEST("string");

    private final String json;

    RespReplyConversion(String json) {
        this.json = json;
    }

    /** Its type in JSON Schema, or "any". */
    public String json() {
        return json;
    }
}
