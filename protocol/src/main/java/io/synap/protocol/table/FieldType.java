package io.synap.protocol.table;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** What a field of a payload holds, and which arguments it becomes. */
public enum FieldType {
    KEY("string", "key source destination"),
    KEYS("array", "keys sources source_keys"),
    /** Text, bytes, or other JSON as its compact text. */
    VALUE("any", "field value member member1 member2 from_member pivot"),
    VALUES("array", "fields values members args hashes"),
    /** Values, of which an array of numbers stands for these bytes. */
    OCTETS("array", "elements"),
    TEXT("string", "cursor pattern script sha1"),
    /** Of 64 bits, also as text. */
    INTEGER("integer", "start stop end index offset rank ttl ttl_ms ttl_secs expire_at expire_at_ms"),
    /** An integer that sets the length of a result. */
    COUNT("integer", "count limit"),
    /** Also as text, which can be {@code inf} or {@code -inf}, and begin with {@code (} for an excluded bound. */
    NUMBER("any", "score increment min max radius center_lon center_lat"),
    /** Numbers, and perhaps a unit of length. */
    NUMBERS("array", "weights from_lonlat by_radius by_box"),
    /** True becomes its name. */
    FLAG("boolean", "nx xx gt lt ch"),
    /** One of some words, in any case. True stands for the first and false for the second. */
    WORD("string", ""),
    /** An object, or a list of {@code {field, value}}. */
    PAIRS("any", ""),
    /** A list of {@code {member, score}}, or of members whose scores are in the field {@code scores}. */
    SCORED("array", ""),
    /** A list of {@code {member, lon, lat}}. */
    LOCATIONS("array", "locations"),
    /** A list of {@code {operation, offset, width, signed, value, increment, overflow}}. */
    OPERATIONS("array", "operations");

    private static final Map<String, FieldType> USUAL = new HashMap<>();

    static {
        for (FieldType type : values()) {
            List.of(type.names.split(" ", -1)).forEach(name -> USUAL.put(name, type));
        }
    }

    private final String json;
    private final String names;

    FieldType(String json, String names) {
        this.json = json;
        this.names = names;
    }

    static FieldType usualOf(String name) {
        FieldType type = USUAL.get(name);
        if (type == null) {
            throw new IllegalArgumentException("the field needs a type: " + name);
        }
        return type;
    }

    /** Its type in JSON Schema, or "any". */
    public String json() {
        return json;
    }
}
