package io.synap.logs.mining.pattern;

import org.jspecify.annotations.Nullable;

/**
 * The number in the value of a variable. Immutable.
 *
 * @param unit ms, bytes, % or empty
 */
public record NumericVariableValue(double amount, String unit) {
    /** Null unless the value is a decimal number, possibly with a unit of time or size. */
    public static @Nullable NumericVariableValue of(String value) {
        return NumericValueHistogram.parse(value);
    }
}
