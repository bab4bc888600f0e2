package io.synap.protocol.resp;

import io.synap.protocol.memory.RawMemory;

/** Writes and reads numbers and words in RESP's format, in native memory. Thread-safe, no state. */
public final class RespText {
    /** The maximum number of characters of a 64-bit integer. */
    public static final int LONG_DIGITS_MAX = 20;

    private static final byte[] DIGIT_PAIRS = buildDigitPairs();
    /** At index n the smallest number with more than n digits; 0 counts as having one digit. */
    private static final long[] DIGIT_THRESHOLDS = buildDigitThresholds();

    private RespText() {}

    /** The number of characters of a number. */
    public static int decimalLength(long value) {
        if (value == Long.MIN_VALUE) {
            return LONG_DIGITS_MAX;
        }
        int sign = value < 0 ? 1 : 0;
        long rest = Math.abs(value);
        // 1233 / 4096 approximates the decimal logarithm of 2 well enough for 64 bits.
        int bits = Long.SIZE - Long.numberOfLeadingZeros(rest | 1);
        int log10Estimate = (bits * 1233) >>> 12;
        return sign + log10Estimate + (rest >= DIGIT_THRESHOLDS[log10Estimate] ? 1 : 0);
    }

    /** Writes a number in decimal and returns the address after it. */
    public static long putLong(long target, long value) {
        if (value >= 0 && value < 10) {
            RawMemory.putByte(target, (byte) ('0' + value));
            return target + 1;
        }
        int length = decimalLength(value);
        long position = target + length;
        // Compute with negative numbers, because Long.MIN_VALUE has no positive counterpart.
        long rest = value < 0 ? value : -value;
        while (rest <= -100) {
            long quotient = rest / 100;
            position = putPair(position - 2, (int) (quotient * 100 - rest));
            rest = quotient;
        }
        if (rest <= -10) {
            putPair(position - 2, (int) -rest);
        } else {
            RawMemory.putByte(position - 1, (byte) ('0' - rest));
        }
        if (value < 0) {
            RawMemory.putByte(target, (byte) '-');
        }
        return target + length;
    }

    private static long putPair(long target, int pair) {
        RawMemory.putByte(target, DIGIT_PAIRS[2 * pair]);
        RawMemory.putByte(target + 1, DIGIT_PAIRS[2 * pair + 1]);
        return target;
    }

    /** Writes ASCII and returns the address after it. */
    public static long putAscii(long target, String text) {
        int length = text.length();
        for (int i = 0; i < length; i++) {
            RawMemory.putByte(target + i, (byte) text.charAt(i));
        }
        return target + length;
    }

    public static long putCrLf(long target) {
        RawMemory.putShort(target, (short) ('\r' | '\n' << 8));
        return target + 2;
    }

    /**
     * Whether the text is a 64-bit integer in its canonical form: no plus sign, no leading zeros, no spaces. Redis
     * accepts only this form as an integer.
     */
    public static boolean isLong(long address, int length) {
        if (length == 0 || length > LONG_DIGITS_MAX) {
            return false;
        }
        int signLength = RawMemory.getByte(address) == '-' ? 1 : 0;
        if (signLength == length) {
            return false;
        }
        int first = RawMemory.getByte(address + signLength);
        if (first == '0') {
            return length == 1;
        }
        long negated = 0;
        for (int position = signLength; position < length; position++) {
            int digit = RawMemory.getByte(address + position) - '0';
            if (digit < 0 || digit > 9 || negated < (Long.MIN_VALUE + digit) / 10) {
                return false;
            }
            negated = negated * 10 - digit;
        }
        return signLength == 1 || negated != Long.MIN_VALUE;
    }

    /** Parses an integer for which {@link #isLong} returned true. */
    public static long toLong(long address, int length) {
        boolean negative = RawMemory.getByte(address) == '-';
        long negated = 0;
        for (int position = negative ? 1 : 0; position < length; position++) {
            negated = negated * 10 - (RawMemory.getByte(address + position) - '0');
        }
        return negative ? negated : -negated;
    }

    /** Whether the text is this word, ignoring case; the word must be in upper case. */
    public static boolean equalsIgnoreCase(long address, int length, String upperCaseWord) {
        if (length != upperCaseWord.length()) {
            return false;
        }
        for (int i = 0; i < length; i++) {
            if (toUpperCase(RawMemory.getByte(address + i)) != upperCaseWord.charAt(i)) {
                return false;
            }
        }
        return true;
    }

    /** An ASCII letter in upper case; any other byte unchanged, 0 to 255. */
    public static int toUpperCase(byte letter) {
        return letter >= 'a' && letter <= 'z' ? letter - 32 : letter & 0xff;
    }

    private static long[] buildDigitThresholds() {
        long[] powers = new long[LONG_DIGITS_MAX - 1];
        for (int i = 1; i < powers.length; i++) {
            powers[i] = i == 1 ? 10 : 10 * powers[i - 1];
        }
        return powers;
    }

    private static byte[] buildDigitPairs() {
        byte[] pairs = new byte[200];
        for (int i = 0; i < 100; i++) {
            pairs[2 * i] = (byte) ('0' + i / 10);
            pairs[2 * i + 1] = (byte) ('0' + i % 10);
        }
        return pairs;
    }
}
