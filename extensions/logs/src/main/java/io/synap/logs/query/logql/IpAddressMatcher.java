package io.synap.logs.query.logql;

import java.net.Inet6Address;
import java.util.Arrays;
import java.util.function.Predicate;

/** The argument of {@code ip()}: an address, a range with a hyphen, or a network. Finds its addresses in a text. Immutable. */
final class IpAddressMatcher implements Predicate<String> {
    private static final int LENGTH_MAX = 45;

    private final byte[] first;
    private final byte[] last;

    /** @throws IllegalArgumentException if the pattern is not an address, range or CIDR network */
    IpAddressMatcher(String pattern) {
        String[] parts = pattern.split("[-/]", 2);
        boolean isNetwork = pattern.contains("/");
        first = parseAddress(parts[0]);
        last = parseAddress(parts[isNetwork ? 0 : parts.length - 1]);
        int bits = isNetwork ? parseUpToThreeDigits(parts[1]) : first.length * 8;
        if (first.length == 0
                || first.length != last.length
                || bits < 0
                || bits > first.length * 8
                || Arrays.compareUnsigned(first, last) > 0) {
            throw new IllegalArgumentException("ip: invalid pattern: " + GoStringLiterals.quote(pattern));
        }
        for (int bit = bits; bit < first.length * 8; bit++) {
            first[bit / 8] &= (byte) ~(128 >> (bit % 8));
            last[bit / 8] |= (byte) (128 >> (bit % 8));
        }
    }

    @Override
    public boolean test(String text) {
        String alphabet = first.length == 4 ? "0123456789." : "0123456789.:abcdefABCDEF";
        int start = 0;
        for (int end = 0; end <= text.length(); end++) {
            if (end < text.length() && alphabet.indexOf(text.charAt(end)) >= 0) {
                continue;
            }
            if (end - start >= 2 && end - start <= LENGTH_MAX) {
                byte[] address = parseAddress(text.substring(start, end));
                if (address.length == first.length
                        && Arrays.compareUnsigned(first, address) <= 0
                        && Arrays.compareUnsigned(address, last) <= 0) {
                    return true;
                }
            }
            start = end + 1;
        }
        return false;
    }

    /** Returns an empty array if the text is not an IP address. */
    private static byte[] parseAddress(String text) {
        if (text.contains("::")
                || text.chars().filter(character -> character == ':').count() >= 6) {
            try {
                return text.contains("%")
                        ? new byte[0]
                        : Inet6Address.ofLiteral(text).getAddress();
            } catch (IllegalArgumentException _) {
                return new byte[0];
            }
        }
        String[] parts = text.split("\\.", -1);
        byte[] bytes = new byte[4];
        for (int i = 0; i < bytes.length; i++) {
            int part = parts.length == bytes.length ? parseUpToThreeDigits(parts[i]) : -1;
            if (part < 0 || part > 255) {
                return new byte[0];
            }
            bytes[i] = (byte) part;
        }
        return bytes;
    }

    private static int parseUpToThreeDigits(String text) {
        return !text.isEmpty() && text.length() <= 3 && text.chars().allMatch(LogQlLexer::isDigit)
                ? Integer.parseInt(text)
                : -1;
    }
}
