package io.synap.logs.ingest.shipper;

/**
 * Reads the fields of a protobuf message, from the binary form or from JSON. Each element of a repeated field is a field.
 * All methods throw MALFORMED if the data or its type is wrong. Confined to one thread.
 */
public interface ProtobufFieldReader {
    /** Moves to the next field; false at the end. */
    boolean next();

    /** Whether the present field is this one; the name is in camel case. */
    boolean is(int number, String name);

    /** Moves to the next field that is this one; false at the end. */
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

    /** Bytes that JSON has as hexadecimal digits. */
    String hex();

    /** Bytes that JSON has as Base64. */
    String base64();
}
