package io.synap.protocol.resp;

import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import java.lang.ref.Reference;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads and writes floating-point numbers as Redis 7.2 does, in native memory. Thread-safe, no state. Writing allocates
 * nothing; neither does reading an infinity, an integer of 18 digits or a decimal number of 15 digits.
 */
public final class DoubleTextCodec {
    /** The space that {@link #put} needs. */
    public static final int BYTES_MAX = 32;

    /** A longer text is not accepted as a number. */
    private static final int TEXT_BYTES_MAX = 5119;

    private static final int LONG_DIGITS = 18;
    private static final long EXACT_INTEGER_MAX = 1L << 53;

    /** Whole numbers up to this magnitude are written as integers, without an exponent. */
    private static final double PLAIN_INTEGER_MAX = 0x1p62;

    private static final Pattern DECIMAL = Pattern.compile("[+-]?([0-9]++\\.?[0-9]*+|\\.[0-9]++)([eE][+-]?[0-9]++)?");
    private static final Pattern HEXADECIMAL =
            Pattern.compile("[+-]?0[xX](\\p{XDigit}++\\.?\\p{XDigit}*+|\\.\\p{XDigit}++)([pP][+-]?[0-9]++)?");

    private DoubleTextCodec() {}

    /** Parses a double. Returns NaN if the text is not a number, or if it overflows or underflows a double. */
    public static double parse(long address, int length) {
        return parse(address, length, /* saturates= */ false);
    }

    /**
     * Parses a double as Redis parses range bounds and SORT weights. Unlike in {@link #parse}, leading spaces are
     * allowed, a zero byte ends the number, empty text is 0, and an out-of-range number becomes 0 or an infinity.
     */
    public static double parseLeniently(long address, int length) {
        int end = 0;
        while (end < Math.min(length, TEXT_BYTES_MAX + 1) && RawMemory.getByte(address + end) != 0) {
            end++;
        }
        int start = 0;
        while (start < end && InlineCommandSplitter.isSpace(RawMemory.getByte(address + start))) {
            start++;
        }
        if (end > TEXT_BYTES_MAX) {
            return Double.NaN;
        }
        return end == 0 ? 0 : parse(address + start, end - start, /* saturates= */ true);
    }

    private static double parse(long address, int length, boolean saturates) {
        int first = length == 0 ? 0 : RawMemory.getByte(address);
        int start = first == '-' || first == '+' ? 1 : 0;
        double sign = first == '-' ? -1 : 1;
        long significand = 0;
        int digits = 0;
        int digitsBeforePoint = -1;
        int position = start;
        for (; position < length && digits < LONG_DIGITS; position++) {
            int digit = RawMemory.getByte(address + position) - '0';
            if (digit >= 0 && digit <= 9) {
                significand = significand * 10 + digit;
                digits++;
            } else if (digit == '.' - '0' && digitsBeforePoint < 0) {
                digitsBeforePoint = digits;
            } else {
                break;
            }
        }
        if (position == length && digits > 0 && digitsBeforePoint < 0) {
            return sign * significand;
        }
        if (position == length && digits > 0 && significand <= EXACT_INTEGER_MAX) {
            // Both numbers are exact, so the quotient is rounded once.
            return sign * significand / DoubleDigits.powerOfTen(digits - digitsBeforePoint);
        }
        if (RespText.equalsIgnoreCase(address + start, length - start, "INF")
                || RespText.equalsIgnoreCase(address + start, length - start, "INFINITY")) {
            return sign * Double.POSITIVE_INFINITY;
        }
        return length > TEXT_BYTES_MAX ? Double.NaN : parseSlowPath(readLatin1(address, length), saturates);
    }

    private static double parseSlowPath(String text, boolean saturates) {
        Matcher parts = DECIMAL.matcher(text);
        String javaLiteral = text;
        if (!parts.matches()) {
            if (!parts.usePattern(HEXADECIMAL).matches()) {
                return Double.NaN;
            }
            // Java requires a binary exponent in a hexadecimal number.
            javaLiteral = parts.group(2) == null ? text + "p0" : text;
        }
        double number = Double.parseDouble(javaLiteral);
        boolean isOutOfRange = Double.isInfinite(number)
                || (number == 0 && parts.group(1).chars().anyMatch(digit -> digit > '0'));
        return isOutOfRange && !saturates ? Double.NaN : number;
    }

    /** Writes a short text that reads as the same number, and returns the address after it. */
    public static long put(long target, double number) {
        if (Double.isNaN(number)) {
            return RespText.putAscii(target, "nan");
        }
        long position = Double.doubleToRawLongBits(number) < 0 ? RespText.putAscii(target, "-") : target;
        double magnitude = Math.abs(number);
        if (magnitude <= PLAIN_INTEGER_MAX && magnitude == Math.rint(magnitude)) {
            return RespText.putLong(position, (long) magnitude);
        }
        return Double.isInfinite(magnitude)
                ? RespText.putAscii(position, "inf")
                : DoubleDigits.put(position, magnitude);
    }

    /** Returns the text that {@link #put} writes. */
    public static String format(double number) {
        NativeBuffer buffer = new NativeBuffer(BYTES_MAX);
        try {
            return readLatin1(buffer.address(), (int) (put(buffer.address(), number) - buffer.address()));
        } finally {
            Reference.reachabilityFence(buffer);
        }
    }

    private static String readLatin1(long address, int length) {
        return new String(RawMemory.toArray(address, length), StandardCharsets.ISO_8859_1);
    }
}
