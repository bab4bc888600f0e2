package io.synap.protocol.resp;

import io.synap.protocol.memory.RawMemory;
import java.math.BigInteger;

/**
 * Formats a positive, finite double as Redis does, writing to the native address {@code target}. Stateless.
 * {@link Double#toString} is unsuitable: it allocates, and its last digit differs from Redis' for about one number in a
 * thousand.
 *
 * <p>The algorithm is Grisu2 (Loitsch, "Printing floating-point numbers quickly and accurately with integers", 2010).
 * Any decimal between the midpoints to the two neighbouring doubles (the <em>rounding interval</em>) parses back to the
 * same double. The interval is scaled by a cached power of ten into 64-bit fixed point, and digits are generated until
 * the result lies inside it.
 */
final class DoubleDigits {
    private static final double LOG10_OF_2 = 0.30103;
    private static final int FRACTION_BITS = 52;
    private static final long HIDDEN_BIT = 1L << FRACTION_BITS;

    /** The IEEE 754 bias of 1023 plus 52, because the significand is treated as an integer. */
    private static final int EXPONENT_BIAS = 1075;

    /** The minimum number of fraction bits of the scaled fixed-point number. */
    private static final int SCALED_FRACTION_BITS_MIN = 32;

    private static final int SCALED_FRACTION_BITS_MAX = 60;

    // The decimal exponent of the first cached power. Every eighth power of ten is cached as a 64-bit significand and a
    // binary exponent.
    private static final int POWER_FIRST = -348;
    private static final int POWER_STEP = 8;
    private static final long[] POWER_SIGNIFICANDS = new long[87];
    private static final int[] POWER_EXPONENTS = new int[POWER_SIGNIFICANDS.length];

    private static final long[] POWERS_OF_TEN = new long[19];

    static {
        for (int i = 0; i < POWERS_OF_TEN.length; i++) {
            POWERS_OF_TEN[i] = i == 0 ? 1 : 10 * POWERS_OF_TEN[i - 1];
        }
        // Multiplying by 2^1300 leaves even 10^-348 with more than 64 significant bits.
        int scale = 1300;
        for (int i = 0; i < POWER_SIGNIFICANDS.length; i++) {
            int power = POWER_FIRST + i * POWER_STEP;
            BigInteger powerMagnitude = BigInteger.TEN.pow(Math.abs(power));
            BigInteger scaled = power < 0
                    ? BigInteger.ONE.shiftLeft(scale).divide(powerMagnitude)
                    : powerMagnitude.shiftLeft(scale);
            int excess = scaled.bitLength() - Long.SIZE;
            POWER_SIGNIFICANDS[i] = scaled.shiftRight(excess).longValue() + (scaled.testBit(excess - 1) ? 1 : 0);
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
        int biasedExponent = (int) (bits >>> FRACTION_BITS);
        long significand = biasedExponent == 0 ? bits : (bits & (HIDDEN_BIT - 1)) | HIDDEN_BIT;
        // Normalize the significand to 64 bits, and compute the distances to the ends of the rounding interval. Below a
        // power of two, doubles are twice as dense.
        int shift = Long.numberOfLeadingZeros(significand);
        int exponent = Math.max(1, biasedExponent) - EXPONENT_BIAS - shift;
        long normalized = significand << shift;
        long upperMargin = 1L << (shift - 1);
        long lowerMargin = significand == HIDDEN_BIT ? upperMargin / 2 : upperMargin;

        // Estimate which cached power scales the number into the fixed-point range. The loops correct the estimate.
        int powerIndex = ((int) (-(exponent + POWER_SIGNIFICANDS.length) * LOG10_OF_2) - POWER_FIRST) / POWER_STEP;
        while (fractionBits(exponent, powerIndex) > SCALED_FRACTION_BITS_MAX) {
            powerIndex++;
        }
        while (fractionBits(exponent, powerIndex) < SCALED_FRACTION_BITS_MIN) {
            powerIndex--;
        }
        // Narrow the interval by one unit at each end, to allow for the rounding error of the multiplication.
        long upper = multiplyHigh(normalized + upperMargin, POWER_SIGNIFICANDS[powerIndex]) - 1;
        long lower = multiplyHigh(normalized - lowerMargin, POWER_SIGNIFICANDS[powerIndex]) + 1;
        long distance = upper - multiplyHigh(normalized, POWER_SIGNIFICANDS[powerIndex]);
        return putShortestDigits(
                target,
                upper,
                upper - lower,
                distance,
                fractionBits(exponent, powerIndex),
                -POWER_FIRST - powerIndex * POWER_STEP);
    }

    private static int fractionBits(int exponent, int powerIndex) {
        return -(exponent + POWER_EXPONENTS[powerIndex] + Long.SIZE);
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
        long fixedPointOne = 1L << point;
        long fraction = upper & (fixedPointOne - 1);
        // First try to cut within the integer part, starting with the shortest result.
        for (int droppedDigits = RespText.decimalLength(integerPart) - 1; droppedDigits >= 0; droppedDigits--) {
            long dropped = ((integerPart % POWERS_OF_TEN[droppedDigits]) << point) + fraction;
            if (Long.compareUnsigned(dropped, width) <= 0) {
                long digits = integerPart / POWERS_OF_TEN[droppedDigits]
                        - roundingSteps(dropped, POWERS_OF_TEN[droppedDigits] << point, width, distance);
                return putPlainOrScientific(target, digits, exponent + droppedDigits);
            }
        }
        long digits = integerPart;
        // Otherwise append fraction digits until the remainder is smaller than the interval.
        int places = 0;
        do {
            places++;
            digits = digits * 10 + ((fraction * 10) >>> point);
            fraction = (fraction * 10) & (fixedPointOne - 1);
        } while (Long.compareUnsigned(fraction, width * POWERS_OF_TEN[places]) >= 0);
        digits -=
                roundingSteps(fraction, fixedPointOne, width * POWERS_OF_TEN[places], distance * POWERS_OF_TEN[places]);
        return putPlainOrScientific(target, digits, exponent - places);
    }

    /**
     * Returns how much to lower the last digit to come closest to the number without leaving the interval. All
     * arguments are unsigned and have the same scale.
     *
     * @param dropped the value of the digits cut from the upper bound
     * @param step the value of one unit of the last digit
     * @param width the width of the rounding interval
     * @param distance the distance from the upper bound down to the number
     */
    private static int roundingSteps(long dropped, long step, long width, long distance) {
        int steps = 0;
        // Step down while the candidate is above the number, and the next one is both inside the interval and closer.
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
    private static long putPlainOrScientific(long target, long digits, int exponent) {
        int count = RespText.decimalLength(digits);
        int scientificExponent = count + exponent - 1;
        // As in Redis' fpconv_dtoa, plain notation is for integers with at most seven trailing zeros, and for fractions
        // with at most six decimal places or a scientific exponent from -3 to 3.
        if (exponent >= 0 && exponent < 8) {
            return putZeros(RespText.putLong(target, digits), exponent);
        }
        if (exponent < 0 && (exponent > -7 || Math.abs(scientificExponent) < 4)) {
            return scientificExponent >= 0
                    ? putWithPoint(target, digits, scientificExponent + 1)
                    : RespText.putLong(putZeros(RespText.putAscii(target, "0."), -scientificExponent - 1), digits);
        }
        long position = count == 1 ? RespText.putLong(target, digits) : putWithPoint(target, digits, 1);
        return RespText.putLong(RespText.putAscii(position, scientificExponent < 0 ? "e" : "e+"), scientificExponent);
    }

    /**
     * Writes the digits one byte to the right, then moves the integer digits back to make space for the decimal point.
     */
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
