package io.synap.server.core.security;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.net.InetAddress;
import java.util.regex.Pattern;

/**
 * A range of IP addresses, such as {@code 10.0.0.0/8} or {@code 2001:db8::/32}. Immutable.
 *
 * @param bits the prefix length
 */
public record CidrRange(InetAddress address, int bits) {
    /** Excludes short forms such as 10.1, which people read in different ways. */
    private static final Pattern FORM = Pattern.compile("(\\d+(\\.\\d+){3}|[0-9a-fA-F:.]*:[0-9a-fA-F:.]*)(/\\d+)?");

    /**
     * Reads an address, or an address with a slash and a number of bits.
     *
     * @throws SynapException INVALID_ARGUMENT
     */
    public static CidrRange of(String text) {
        int slash = text.indexOf('/');
        try {
            if (!FORM.matcher(text).matches()) {
                throw new IllegalArgumentException(text);
            }
            InetAddress address = InetAddress.ofLiteral(slash < 0 ? text : text.substring(0, slash));
            int length = address.getAddress().length * Byte.SIZE;
            int bits = slash < 0 ? length : Integer.parseInt(text.substring(slash + 1));
            if (bits > length) {
                throw new IllegalArgumentException(text);
            }
            return new CidrRange(address, bits);
        } catch (IllegalArgumentException e) {
            throw new SynapException(
                    ErrorCode.INVALID_ARGUMENT,
                    "'" + text + "' is not a network; write 192.0.2.7, 10.0.0.0/8 or 2001:db8::/32");
        }
    }

    /** Whether the range contains an address, given without a port; false if the text is not an IP address. */
    public boolean contains(String client) {
        byte[] other;
        try {
            other = InetAddress.ofLiteral(client).getAddress();
        } catch (IllegalArgumentException e) {
            return false;
        }
        byte[] network = address.getAddress();
        if (network.length != other.length) {
            return false;
        }
        for (int bit = 0; bit < bits; bit++) {
            int mask = 0x80 >> (bit % Byte.SIZE);
            if (((network[bit / Byte.SIZE] ^ other[bit / Byte.SIZE]) & mask) != 0) {
                return false;
            }
        }
        return true;
    }

    /** Returns the CIDR notation, which {@link #of} parses. */
    @Override
    public String toString() {
        return address.getHostAddress() + "/" + bits;
    }
}
