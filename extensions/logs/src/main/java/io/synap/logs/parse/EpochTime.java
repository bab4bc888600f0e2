package io.synap.logs.parse;

/** Parses seconds, milliseconds, microseconds and nanoseconds since 1970. */
final class EpochTime {
    static final long NANOS_PER_SECOND = 1_000_000_000;
    /** 2262-01-01; nanoseconds overflow in April of that year. */
    static final long SECONDS_END = 9_214_646_400L;

    private EpochTime() {}

    /** The end of a number at this index that is a time between 2001 and 2065; -1 if there is none. */
    static int end(String line, int from) {
        int digits = CharScanner.digitsEnd(line, from) - from;
        // Seconds, milliseconds, microseconds and nanoseconds have 10, 13, 16 and 19 digits.
        boolean isTime = digits >= 10
                && digits <= 19
                && digits % 3 == 1
                && (line.charAt(from) == '1' || line.charAt(from) == '2');
        return isTime ? CharScanner.decimalEnd(line, from) : -1;
    }

    /** Parses a numeric timestamp or .NET's /Date(…)/ to epoch nanoseconds; returns 0 for other text. */
    static long nanos(String value) {
        int start = "/Date(".length();
        return value.startsWith("/Date(")
                ? nanos(value, start, CharScanner.digitsEnd(value, start))
                : nanos(value, 0, value.length());
    }

    /**
     * Parses a number with 9 to 19 digits and an optional fraction or exponent. The unit is inferred from its
     * magnitude.
     */
    static long nanos(String value, int from, int to) {
        int point = Math.min(to, CharScanner.digitsEnd(value, from));
        int digits = point - from;
        int end = point < to && value.charAt(point) == '.' ? CharScanner.digitsEnd(value, point + 1) : point;
        // In scientific notation, such as 1.7e+9, the exponent adds to the number of integer digits.
        if (digits == 1 && to - end >= 2 && to - end <= 4 && (value.charAt(end) | 0x20) == 'e') {
            int exponent = end + (value.charAt(end + 1) == '+' ? 2 : 1);
            digits += exponent < to && CharScanner.digitsEnd(value, exponent) == to
                    ? Integer.parseInt(value, exponent, to, 10)
                    : 0;
        } else if (end != to) {
            return 0;
        }
        // Valid lengths are 10, 13, 16 and 19 digits, or one fewer for a time before September 2001.
        if (digits < 9 || digits > 19 || digits % 3 == 2) {
            return 0;
        }
        // Scale to nanoseconds by dropping the decimal point and padding or truncating to this many digits.
        int remainingDigits = digits % 3 == 0 ? 18 : 19;
        long result = 0;
        for (int i = from; remainingDigits > 0; i++) {
            if (i != point) {
                result = result * 10 + (i < end ? value.charAt(i) - '0' : 0);
                remainingDigits--;
            }
        }
        // A 19-digit value that overflows a long wraps to a negative number, and is rejected here.
        return result > 0 && result / NANOS_PER_SECOND < SECONDS_END ? result : 0;
    }
}
