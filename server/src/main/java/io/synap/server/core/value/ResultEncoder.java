package io.synap.server.core.value;

import io.synap.protocol.memory.RawMemory;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Encodes a result in the format that the client uses: exactly one value, which consists of objects, arrays and plain
 * values. Confined to its owner. The caller must open and close objects and arrays in order, and write the name of each
 * member before its value.
 */
public interface ResultEncoder {
    ResultEncoder beginObject();

    ResultEncoder endObject();

    ResultEncoder beginArray();

    ResultEncoder endArray();

    ResultEncoder name(String name);

    /** A name in native memory, which must be valid UTF-8. */
    ResultEncoder name(long address, int length);

    ResultEncoder text(String text);

    /** A string in native memory, which must be valid UTF-8. */
    ResultEncoder text(long address, int length);

    /**
     * Whether the encoding has a type for bytes. If not, binary data is written as base64, see
     * {@link ValueJsonCodec#writeNamed}.
     */
    default boolean isBinary() {
        return false;
    }

    /** Binary data, as base64 if the encoding has no type for bytes. */
    ResultEncoder base64(byte[] content);

    /** Like {@link #base64}, for bytes in native memory. */
    default ResultEncoder bytes(long address, int length) {
        return base64(RawMemory.toArray(address, length));
    }

    /** Writes bytes as elements of the open array, as numbers from 0 to 255. */
    void octets(long address, int length);

    ResultEncoder number(long number);

    ResultEncoder flag(boolean value);

    ResultEncoder nullValue();

    /** One value of JSON text in native memory, which must be valid. */
    ResultEncoder verbatim(long address, int length);

    /** One value of JSON text, which must be valid. */
    ResultEncoder verbatim(byte[] json);

    /** Any of null, text, number, boolean, map with text keys, or list of these. */
    default ResultEncoder any(@Nullable Object value) {
        return switch (value) {
            case null -> nullValue();
            case String text -> text(text);
            case Boolean flag -> flag(flag);
            case Double fraction -> fraction(fraction);
            case Float fraction -> fraction(fraction);
            case BigDecimal decimal ->
                Double.toString(decimal.doubleValue()).equals(decimal.toString())
                        ? fraction(decimal.doubleValue())
                        : exact(decimal);
            case BigInteger whole when whole.bitLength() >= Long.SIZE -> exact(whole);
            case Number number -> number(number.longValue());
            case Map<?, ?> map -> {
                beginObject();
                map.forEach((name, member) -> name(String.valueOf(name)).any(member));
                yield endObject();
            }
            case List<?> list -> {
                beginArray();
                list.forEach(this::any);
                yield endArray();
            }
            default -> text(value.toString());
        };
    }

    /** Writes a number that no long or double can hold with all its digits. */
    private ResultEncoder exact(Number number) {
        return verbatim(number.toString().getBytes(StandardCharsets.US_ASCII));
    }

    /** A floating-point number; null if it is not finite. */
    ResultEncoder fraction(double value);

    /** The number of bytes written. */
    int size();

    /** Removes everything after the first {@code size} bytes. */
    void truncate(int size);
}
