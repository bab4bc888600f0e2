package io.synap.logs.mining.pattern;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A histogram of a variable's numeric values. A bucket key is a float's bit pattern without its lowest bits; one more
 * bit is dropped whenever there are too many buckets. Confined to one thread.
 */
final class NumericValueHistogram {
    /** The estimated heap size without the buckets. */
    private static final int FIXED_BYTES = 56;

    /** The significant decimal digits of a float. */
    private static final int FLOAT_DIGITS = 7;

    /** @param unit ms, bytes, % or empty */
    record Summary(long count, String unit, Number min, Number max, Number mean, Number p50, Number p90, Number p99) {}

    private record Unit(String base, double factor) {}

    private static final int BUCKETS_MAX = 64;

    /** The most digits that a double represents exactly. Longer numbers are treated as ids. */
    private static final int DIGITS_MAX = 15;

    private static final int UNIT_CHARS_MAX = 7;
    private static final Unit PLAIN = new Unit("", 1);
    private static final Map<String, Unit> UNITS = units();

    private final SortedCountMap buckets = new SortedCountMap();
    private String unit = "";
    private long count;
    private double min = Double.MAX_VALUE;
    private double max = -Double.MAX_VALUE;
    private double sum;
    private int droppedBits;

    private static Map<String, Unit> units() {
        Map<String, Unit> units = new HashMap<>(Map.of("%", new Unit("%", 1)));
        Map.of("ns", 1e-6, "us", 1e-3, "µs", 1e-3, "ms", 1.0, "s", 1e3, "sec", 1e3, "secs", 1e3)
                .forEach((name, factor) -> units.put(name, new Unit("ms", factor)));
        for (String name : new String[] {"b", "byte", "bytes"}) {
            units.put(name, new Unit("bytes", 1));
        }
        for (int power = 1; power <= 4; power++) {
            char prefix = "kmgt".charAt(power - 1);
            units.put(prefix + "b", new Unit("bytes", Math.pow(1000, power)));
            units.put(prefix + "ib", new Unit("bytes", Math.pow(1024, power)));
        }
        return Map.copyOf(units);
    }

    /**
     * Counts a value if it is a decimal number with the histogram's base unit; other values are ignored.
     *
     * @param histogram null before the first number
     * @return the same histogram, or a newly created one for the first number
     */
    static @Nullable NumericValueHistogram add(
            @Nullable NumericValueHistogram histogram, String value, long occurrences) {
        NumericVariableValue variableValue = parse(value);
        if (variableValue == null || (histogram != null && !histogram.unit.equals(variableValue.unit()))) {
            return histogram;
        }
        NumericValueHistogram result = histogram == null ? new NumericValueHistogram() : histogram;
        result.unit = variableValue.unit();
        result.add(variableValue.amount(), occurrences);
        return result;
    }

    /**
     * Parses text such as "1.5 s" and converts it to its base unit. Returns null unless it is a plain number or one
     * with a known unit.
     */
    static @Nullable NumericVariableValue parse(String value) {
        boolean isNegative = value.startsWith("-");
        long digits = 0;
        int digitCount = 0;
        // The divisor is 0 before the decimal point, and then 10 to the power of the decimal places read.
        double divisor = 0;
        int next = isNegative ? 1 : 0;
        for (; next < value.length(); next++) {
            char c = value.charAt(next);
            if (c >= '0' && c <= '9') {
                // Further decimal places do not matter.
                if (divisor == 0 || digitCount < DIGITS_MAX) {
                    digits = digits * 10 + (c - '0');
                    digitCount++;
                    divisor *= 10;
                }
            } else if (c == '.' && divisor == 0) {
                divisor = 1;
            } else {
                break;
            }
        }
        Unit unit = digitCount == 0 || digitCount > DIGITS_MAX ? null : unit(value, next);
        return unit == null
                ? null
                : new NumericVariableValue(
                        (isNegative ? -digits : digits) * unit.factor() / Math.max(1, divisor), unit.base());
    }

    private static @Nullable Unit unit(String value, int from) {
        if (from == value.length()) {
            return PLAIN;
        }
        int start = value.charAt(from) == ' ' ? from + 1 : from;
        // Text that is long or ends in a digit cannot be a unit. This check avoids a substring for IP addresses,
        // versions and times, which are common.
        return value.length() - start > UNIT_CHARS_MAX || Character.isDigit(value.charAt(value.length() - 1))
                ? null
                : UNITS.get(value.substring(start).toLowerCase(Locale.ROOT));
    }

    private void add(double value, long occurrences) {
        count += occurrences;
        min = Math.min(min, value);
        max = Math.max(max, value);
        sum += value * (double) occurrences;
        addBucket(sortableBits(Float.floatToIntBits((float) value)), occurrences);
    }

    /** Maps float bits to ints that sort in numeric order. The mapping is its own inverse. */
    private static int sortableBits(int bits) {
        return bits < 0 ? bits ^ Integer.MAX_VALUE : bits;
    }

    private void addBucket(int bits, long occurrences) {
        buckets.add(bits >> droppedBits, occurrences);
        while (buckets.size() > BUCKETS_MAX) {
            halveResolution();
        }
    }

    private void halveResolution() {
        buckets.halve();
        droppedBits++;
    }

    void addAll(NumericValueHistogram other) {
        if (!unit.equals(other.unit)) {
            return;
        }
        count += other.count;
        min = Math.min(min, other.min);
        max = Math.max(max, other.max);
        sum += other.sum;
        while (droppedBits < other.droppedBits) {
            halveResolution();
        }
        for (int i = 0; i < other.buckets.size(); i++) {
            addBucket(other.buckets.key(i) << other.droppedBits, other.buckets.count(i));
        }
    }

    long count() {
        return count;
    }

    Summary summary() {
        return new Summary(
                count,
                unit,
                rounded(min, DIGITS_MAX),
                rounded(max, DIGITS_MAX),
                rounded(sum / (double) count, DIGITS_MAX - 3),
                quantile(0.5),
                quantile(0.9),
                quantile(0.99));
    }

    private Number quantile(double fraction) {
        int index = 0;
        double rank = fraction * (double) count;
        for (; index < buckets.size() - 1 && rank > (double) buckets.count(index); index++) {
            rank -= (double) buckets.count(index);
        }
        int low = buckets.key(index) << droppedBits;
        // Interpolate linearly over the bit patterns that the bucket covers.
        int within = (int) (((1 << droppedBits) - 1) * rank / (double) buckets.count(index));
        // Do not interpolate in the bucket that starts at zero: its other values are too tiny to occur in logs.
        float value = Float.intBitsToFloat(sortableBits(low == 0 ? 0 : low + within));
        return rounded(Math.clamp(rounded(value, FLOAT_DIGITS).doubleValue(), min, max), DIGITS_MAX);
    }

    /**
     * Rounds to this many significant digits. A whole number is returned as a Long, so that its JSON has no decimal
     * point.
     */
    private static Number rounded(double value, int digits) {
        double rounded = new BigDecimal(value, new MathContext(digits)).doubleValue();
        if (rounded == Math.rint(rounded) && Math.abs(rounded) < 1e18) {
            return (long) rounded;
        }
        return rounded;
    }

    int bytes() {
        return FIXED_BYTES + buckets.bytes();
    }

    /** Writes the array [unit, count, min, max, sum, droppedBits, buckets]. */
    void write(JsonGenerator json) throws IOException {
        json.writeStartArray();
        json.writeString(unit);
        json.writeNumber(count);
        for (double value : new double[] {min, max, sum}) {
            if (value == Math.rint(value) && Math.abs(value) < 1e18) {
                json.writeNumber((long) value);
            } else {
                json.writeNumber(value);
            }
        }
        json.writeNumber(droppedBits);
        buckets.write(json);
        json.writeEndArray();
    }

    static NumericValueHistogram read(JsonNode json) {
        NumericValueHistogram histogram = new NumericValueHistogram();
        histogram.unit = json.path(0).asText();
        histogram.count = json.path(1).longValue();
        histogram.min = json.path(2).doubleValue();
        histogram.max = json.path(3).doubleValue();
        histogram.sum = json.path(4).doubleValue();
        histogram.droppedBits = json.path(5).intValue();
        histogram.buckets.read(json.path(6));
        return histogram;
    }
}
