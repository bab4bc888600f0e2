package io.synap.protocol.resp;

import io.synap.protocol.memory.RawMemory;
import java.math.BigInteger;

/**
 * The decimal digits of a positive, finite double. Thread-safe, no state.
 *
 * <p>The method is Grisu2 (Loitsch, "Printing floating-point numbers quickly and accurately with integers", 2010), as in Redis.
 * {@link Double#toString} allocates, and has other last digits for about one number in a thousand.
 */
final class DoubleDigits {
    private static final int FRACTION_BITS = 52;
    private static final long HIDDEN_BIT = 1L << FRACTION_BITS;
    private static final int EXPONENT_BIAS = 1075;

    /** The scaled number has at least this many bits after its point. */
    private static final int POINT_MIN = 32;

    private static final int POINT_MAX = 60;

    // Every eighth power of ten, as 64 bits and a binary exponent.
    private static final int POWER_FIRST = -348;
    private static final int POWER_STEP = 8;
    private static final long[] POWER_BITS = new long[87];
    private static final int[] POWER_EXPONENTS = new int[POWER_BITS.length];

    private static final long[] POWERS_OF_TEN = new long[19];

    static {
        for (int i = 0; i < POWERS_OF_TEN.length; i++) {
            POWERS_OF_TEN[i] = i == 0 ? 1 : 10 * POWERS_OF_TEN[i - 1];
        }
        int scale = 1300;
        for (int i = 0; i < POWER_BITS.length; i++) {
            int power = POWER_FIRST + i * POWER_STEP;
            BigInteger size = BigInteger.TEN.pow(Math.abs(power));
            BigInteger scaled = power < 0 ? BigInteger.ONE.shiftLeft(scale).divide(size) : size.shiftLeft(scale);
            int excess = scaled.bitLength() - Long.SIZE;
            POWER_BITS[i] = scaled.shiftRight(excess).longValue() + (scaled.testBit(excess - 1) ? 1 : 0);
            POWER_EXPONENTS[i] = excess - scale;
        }
    }

    private DoubleDigits() {}

    /** @param exponent 0 to 18 */
    static long powerOfTen(int exponent) {
        return POWERS_OF_TEN[exponent];
    }

    /** Writes the number as decimal text, and returns the address after the text. */
    static long put(long target, double number) {
        long bits = Double.doubleToRawLongBits(number);
        int biased = (int) (bits >>> FRACTION_BITS);
        long significand = biased == 0 ? bits : (bits & (HIDDEN_BIT - 1)) | HIDDEN_BIT;
        // The number and the midpoints to its neighbours get one exponent, at which the upper midpoint fills 64 bits.
        int shift = Long.numberOfLeadingZeros(significand);
        int exponent = Math.max(1, biased) - EXPONENT_BIAS - shift;
        long exact = significand << shift;
        long above = 1L << (shift - 1);
        long below = significand == HIDDEN_BIT ? above / 2 : above;

        // 0.30103 is the decimal logarithm of 2.
        int power = ((int) (-(exponent + POWER_BITS.length) * 0.30103) - POWER_FIRST) / POWER_STEP;
        while (fractionBits(exponent, power) > POINT_MAX) {
            power++;
        }
        while (fractionBits(exponent, power) < POINT_MIN) {
            power--;
        }
        long upper = multiplyHigh(exact + above, POWER_BITS[power]) - 1;
        long lower = multiplyHigh(exact - below, POWER_BITS[power]) + 1;
        long distance = upper - multiplyHigh(exact, POWER_BITS[power]);
        return putShortestDigits(
                target,
                upper,
                upper - lower,
                distance,
                fractionBits(exponent, power),
                -POWER_FIRST - power * POWER_STEP);
    }

    private static int fractionBits(int exponent, int power) {
        return -(exponent + POWER_EXPONENTS[power] + Long.SIZE);
    }

    /** The upper half of the product, rounded. */
    private static long multiplyHigh(long left, long right) {
        return Math.unsignedMultiplyHigh(left, right) + ((left * right) >>> 63);
    }

    /**
     * Writes the upper bound of the rounding interval, and drops as many trailing digits as the interval's width
     * allows.
     *
     * @param distance the distance from the upper bound down to the number
     * @param point the number of fraction bits in {@code upper}, {@code width} and {@code distance}
     */
    private static long putShortestDigits(long target, long upper, long width, long distance, int point, int exponent) {
        long integerPart = upper >>> point;
        long one = 1L << point;
        long fraction = upper & (one - 1);
        for (int cut = RespText.length(integerPart) - 1; cut >= 0; cut--) {
            long dropped = ((integerPart % POWERS_OF_TEN[cut]) << point) + fraction;
            if (Long.compareUnsigned(dropped, width) <= 0) {
                long digits = integerPart / POWERS_OF_TEN[cut]
                        - roundingSteps(dropped, POWERS_OF_TEN[cut] << point, width, distance);
                return putDigits(target, digits, exponent + cut);
            }
        }
        long digits = integerPart;
        int places = 0;
        do {
            places++;
            digits = digits * 10 + ((fraction * 10) >>> point);
            fraction = (fraction * 10) & (one - 1);
        } while (Long.compareUnsigned(fraction, width * POWERS_OF_TEN[places]) >= 0);
        digits -= roundingSteps(fraction, one, width * POWERS_OF_TEN[places], distance * POWERS_OF_TEN[places]);
        return putDigits(target, digits, exponent - places);
    }

    /** Returns how much to lower the last digit to come closest to the number without leaving the interval. */
    private static int roundingSteps(long dropped, long step, long width, long distance) {
        int steps = 0;
        for (long remainder = dropped;
                Long.compareUnsigned(remainder, distance) < 0
                        && Long.compareUnsigned(width - remainder, step) >= 0
                        && (Long.compareUnsigned(remainder + step, distance) < 0
                                || Long.compareUnsigned(distance - remainder, remainder + step - distance) > 0);
                remainder += step) {
            steps++;
        }
        return steps;
    }

    /** Writes {@code digits * 10^exponent}, in scientific notation where Redis uses it. */
    private static long putDigits(long target, long digits, int exponent) {
        int count = RespText.length(digits);
        int magnitude = count + exponent - 1;
        if (exponent >= 0 && exponent < 8) {
            return putZeros(RespText.putLong(target, digits), exponent);
        }
        if (exponent < 0 && (exponent > -7 || Math.abs(magnitude) < 4)) {
            return magnitude >= 0
                    ? putWithPoint(target, digits, magnitude + 1)
                    : RespText.putLong(putZeros(RespText.putAscii(target, "0."), -magnitude - 1), digits);
        }
        long position = count == 1 ? RespText.putLong(target, digits) : putWithPoint(target, digits, 1);
        return RespText.putLong(RespText.putAscii(position, magnitude < 0 ? "e" : "e+"), magnitude);
    }

    private static long putWithPoint(long target, long digits, int integerDigits) {
        long end = RespText.putLong(target + 1, digits);
        for (int i = 0; i < integerDigits; i++) {
            RawMemory.putByte(target + i, RawMemory.getByte(target + i + 1));
        }
        RawMemory.putByte(target + integerDigits, (byte) '.');
        return end;
    }

    private static long putZeros(long target, int count) {
        for (int i = 0; i < count; i++) {
            RawMemory.putByte(target + i, (byte) '0');
        }
        return target + count;
    }
}
