package io.synap.logs.ingest.shipper;

/**
 * Reads the fields of a protobuf message, from the binary form or from JSON. Each element of a repeated field is a field.
 * All methods throw MALFORMED if the data or its type is wrong. Confined to one thread.
 */
public interface ProtobufFieldReader {
    /** Moves to the next field; false at the end. */
    boolean next();

    /** Whether the current field has this number (binary) or camel-case name (JSON). */
    boolean is(int number, String name);

    /** Advances to the next field with this number or name; returns false at the end. */
    default boolean find(int number, String name) {
        while (next()) {
            if (is(number, name)) {
                return true;
            }
        }
        return false;
    }

    /** Another reader, from the start of the same message. */
    ProtobufFieldReader fromStart();

    ProtobufFieldReader message();

    String text();

    long integer();

    double doubleValue();

    boolean booleanValue();

    /** The name or the number of a value of an enumeration. */
    String enumValue();

    /** Returns a bytes field that the JSON mapping encodes as hexadecimal. */
    String hex();

    /** Returns a bytes field that the JSON mapping encodes as Base64. */
    String base64();
}
