package io.synap.engine.kv;

import io.synap.protocol.memory.RawMemory;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parses and formats decimal numbers like Redis. Thread-safe, no state.
 *
 * <p>Source: Redis, {@code util.c}, string2ld and ld2string. Decimal numbers are computed exactly and
 * rounded to 17 places, so every machine gets the same result. Redis' hexadecimal floats are not supported.
 */
public final class DecimalTextCodec {
    /** A longer exponent is rejected without being parsed. */
    private static final int EXPONENT_CHARS_MAX = 6;

    /** A longer text is not accepted as a number. */
    static final int DECIMAL_BYTES_MAX = 5119;

    private static final int DECIMAL_PLACES = 17;

    /** The largest decimal exponent of the 80-bit long double that Redis uses. */
    private static final int MAGNITUDE_MAX = 4932;

    private static final int MAGNITUDE_MIN = -4951;
    private static final Pattern DECIMAL =
            Pattern.compile("[+-]?(?:[0-9]++(?:\\.[0-9]*+)?|\\.[0-9]++)(?:[eE]([+-]?[0-9]++))?");
    private static final Pattern INFINITY = Pattern.compile("[+-]?inf(?:inity)?", Pattern.CASE_INSENSITIVE);

    private DecimalTextCodec() {}

    /** Reads the text to pass to {@link #decimal}; empty if it is too long for a number. */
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
        if (exponent != null && exponent.length() > EXPONENT_CHARS_MAX) {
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
