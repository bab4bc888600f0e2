package io.synap.protocol.oplog;

/** A key's type. The order is part of the on-disk format. */
public enum ValueType {
    STRING("string"),
    HASH("hash"),
    LIST("list"),
    SET("set"),
    SORTED_SET("zset");

    private static final ValueType[] ALL = values();

    private final String text;

    ValueType(String text) {
        this.text = text;
    }

    public static ValueType ofCode(int code) {
        return ALL[code];
    }

    @SuppressWarnings("EnumOrdinal") // The order is fixed.
    public int code() {
        return ordinal();
    }

    /** Returns the type name in the reply of TYPE. */
    public String text() {
        return text;
    }
}
