package io.synap.engine.kv;

import io.synap.protocol.memory.RawMemory;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parses and formats numbers like Redis. Thread-safe, no state.
 *
 * <p>Source: Redis, {@code util.c}, string2ll, string2ld and ld2string. Decimal numbers are computed exactly and
 * rounded to 17 places, so every machine gets the same result. Redis' hexadecimal floats are not supported.
 */
public final class DecimalTextCodec {
    /** The length of the longest 64-bit integer. */
    static final int INTEGER_BYTES_MAX = 20;

    /** A longer text is not accepted as a number. */
    static final int DECIMAL_BYTES_MAX = 5119;

    private static final int DECIMAL_PLACES = 17;
    private static final int MAGNITUDE_MAX = 4932;
    private static final int MAGNITUDE_MIN = -4951;
    private static final Pattern DECIMAL =
            Pattern.compile("[+-]?(?:[0-9]++(?:\\.[0-9]*+)?|\\.[0-9]++)(?:[eE]([+-]?[0-9]++))?");
    private static final Pattern INFINITY = Pattern.compile("[+-]?inf(?:inity)?", Pattern.CASE_INSENSITIVE);

    private DecimalTextCodec() {}

    /** Whether the text is a 64-bit integer without a plus sign, spaces, leading zeros or a negative zero. */
    static boolean isInteger(long address, int length) {
        if (length == 0 || length > INTEGER_BYTES_MAX) {
            return false;
        }
        boolean negative = RawMemory.getByte(address) == '-';
        int first = negative ? 1 : 0;
        if (length == first) {
            return false;
        }
        if (RawMemory.getByte(address + first) == '0') {
            return length == 1;
        }
        long sum = 0;
        for (int i = first; i < length; i++) {
            int digit = RawMemory.getByte(address + i) - '0';
            if (digit < 0 || digit > 9 || sum < (Long.MIN_VALUE + digit) / 10) {
                return false;
            }
            sum = sum * 10 - digit;
        }
        return negative || sum != Long.MIN_VALUE;
    }

    /** Parses an integer for which {@link #isInteger} returned true. */
    static long integer(long address, int length) {
        boolean negative = RawMemory.getByte(address) == '-';
        long sum = 0;
        for (int i = negative ? 1 : 0; i < length; i++) {
            sum = sum * 10 - (RawMemory.getByte(address + i) - '0');
        }
        return negative ? sum : -sum;
    }

    /** Writes an integer and returns its length. */
    static int putInteger(long target, long number) {
        int digits = 1;
        for (long rest = number / 10; rest != 0; rest /= 10) {
            digits++;
        }
        int length = number < 0 ? digits + 1 : digits;
        long rest = number;
        for (int i = length - 1; i >= length - digits; i--) {
            RawMemory.putByte(target + i, (byte) ('0' + Math.abs(rest % 10)));
            rest /= 10;
        }
        if (number < 0) {
            RawMemory.putByte(target, (byte) '-');
        }
        return length;
    }

    /** The text for {@link #decimal}; empty if it is too long for a number. */
    public static String text(long address, int length) {
        if (length > DECIMAL_BYTES_MAX) {
            return "";
        }
        return new String(RawMemory.toArray(address, length), StandardCharsets.ISO_8859_1);
    }

    /** Parses a decimal number; null if the text is not one. */
    public static @Nullable BigDecimal decimal(String text) {
        Matcher matcher = DECIMAL.matcher(text);
        if (!matcher.matches()) {
            return null;
        }
        String exponent = matcher.group(1);
        if (exponent != null && exponent.length() > 6) {
            return null;
        }
        BigDecimal number = new BigDecimal(text);
        int magnitude = number.precision() - number.scale() - 1;
        boolean fits = magnitude <= MAGNITUDE_MAX && magnitude >= MAGNITUDE_MIN;
        return fits || number.signum() == 0 ? number : null;
    }

    public static boolean isInfinity(String text) {
        return INFINITY.matcher(text).matches();
    }

    /** The sum as text, or null if it is too large. */
    public static byte @Nullable [] sum(BigDecimal left, BigDecimal right) {
        BigDecimal sum = left.add(right).setScale(DECIMAL_PLACES, RoundingMode.HALF_EVEN);
        if (sum.precision() - sum.scale() - 1 > MAGNITUDE_MAX) {
            return null;
        }
        String text = sum.signum() == 0 ? "0" : sum.stripTrailingZeros().toPlainString();
        return text.getBytes(StandardCharsets.US_ASCII);
    }
}
