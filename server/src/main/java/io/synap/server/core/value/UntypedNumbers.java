package io.synap.server.core.value;

import io.synap.protocol.memory.RawMemory;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.nio.charset.StandardCharsets;

/**
 * Decides whether data without a type, such as that of a Redis client, may be returned as a JSON number. Most JSON
 * parsers read a number as a double, so an id of 19 digits must stay a string. Stateless.
 */
public final class UntypedNumbers {
    /** A double holds every number of this length that has no exponent. */
    private static final int SHORT_CHARS_MAX = 15;

    /** The significant digits that identify every double. */
    private static final int DOUBLE_DIGITS_MAX = 17;

    /** Beyond this, a double holds only some integers, and the type of an id would depend on its value. */
    private static final double INTEGER_MAX = 0x1p53;

    /** {@link BoundedJsonParser} takes no longer text for a number, so it is returned as a string anyway. */
    private static final int CHARS_MAX = 1024;

    private UntypedNumbers() {}

    /** Whether the text is a JSON number that a double would change. Allocates nothing for other common values. */
    public static boolean needsQuotes(long address, int length) {
        for (int i = 0; i < length; i++) {
            if (!isNumberCharacter(RawMemory.getByte(address + i))) {
                return false;
            }
            if (i == SHORT_CHARS_MAX || isExponentMark(RawMemory.getByte(address + i))) {
                return length <= CHARS_MAX && needsQuotes(RawMemory.toArray(address, length));
            }
        }
        return false;
    }

    /** Like {@link #needsQuotes(long, int)}, for bytes on the heap. */
    public static boolean needsQuotes(byte[] text) {
        if (text.length > CHARS_MAX) {
            return false;
        }
        boolean isShort = text.length <= SHORT_CHARS_MAX;
        for (byte each : text) {
            if (!isNumberCharacter(each)) {
                return false;
            }
            isShort &= !isExponentMark(each);
        }
        return !isShort
                && BoundedJsonParser.isDocument(text)
                && !fitsDouble(new String(text, StandardCharsets.US_ASCII));
    }

    private static boolean isNumberCharacter(byte each) {
        return (each >= '0' && each <= '9') || each == '-' || each == '+' || each == '.' || isExponentMark(each);
    }

    private static boolean isExponentMark(byte each) {
        return each == 'e' || each == 'E';
    }

    /** Whether the nearest double gives the same digits again, in its shortest form or with as many digits. */
    private static boolean fitsDouble(String number) {
        double nearest = Double.parseDouble(number);
        if (Double.isInfinite(nearest)) {
            return false;
        }
        if (nearest == 0) {
            // BigDecimal cannot parse the exponent of every number that underflows.
            return number.chars()
                    .takeWhile(each -> !isExponentMark((byte) each))
                    .noneMatch(each -> each > '0');
        }
        BigDecimal exact = new BigDecimal(number).stripTrailingZeros();
        boolean isInteger = number.chars().allMatch(each -> each == '-' || Character.isDigit(each));
        if (exact.precision() > DOUBLE_DIGITS_MAX || (isInteger && Math.abs(nearest) > INTEGER_MAX)) {
            return false;
        }
        MathContext sameDigits = new MathContext(exact.precision(), RoundingMode.HALF_EVEN);
        return BigDecimal.valueOf(nearest).compareTo(exact) == 0
                || new BigDecimal(nearest, sameDigits).compareTo(exact) == 0;
    }
}
