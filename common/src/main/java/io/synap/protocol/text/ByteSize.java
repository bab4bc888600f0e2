package io.synap.protocol.text;

import java.math.BigDecimal;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses and formats sizes: {@code 4096}, {@code 64kb}, {@code 10m}, {@code 512MiB}, {@code 1.5 GB}. All units are
 * powers of 1024.
 */
public final class ByteSize {
    private static final Pattern SIZE_PATTERN =
            Pattern.compile("([0-9]{1,19}(?:\\.[0-9]{1,9})?)\\s*(?:([kmgt])(?:i?b?)|b)?");
    private static final String[] UNITS = {"", "kb", "mb", "gb", "tb"};

    private ByteSize() {}

    /** The size in bytes; empty if the text is not a size, not a whole number of bytes, or larger than 63 bits. */
    public static OptionalLong parse(String text) {
        Matcher matcher = SIZE_PATTERN.matcher(text.strip().toLowerCase(Locale.ROOT));
        if (!matcher.matches()) {
            return OptionalLong.empty();
        }
        int power = matcher.group(2) == null ? 0 : 1 + "kmgt".indexOf(matcher.group(2));
        String amount = matcher.group(1);
        long unit = 1L << (10 * power);
        try {
            return OptionalLong.of(
                    amount.indexOf('.') < 0
                            ? Math.multiplyExact(Long.parseLong(amount), unit)
                            : new BigDecimal(amount)
                                    .multiply(BigDecimal.valueOf(unit))
                                    .longValueExact());
        } catch (ArithmeticException | NumberFormatException e) {
            return OptionalLong.empty();
        }
    }

    /** The shortest text for exactly this size. */
    public static String format(long bytes) {
        int power = 0;
        long amount = bytes;
        while (amount != 0 && amount % 1024 == 0 && power < UNITS.length - 1) {
            amount /= 1024;
            power++;
        }
        return amount + UNITS[power];
    }
}
