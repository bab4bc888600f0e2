package io.synap.server.core.security;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.net.InetAddress;
import java.util.regex.Pattern;

/**
 * A range of IP addresses, such as {@code 10.0.0.0/8} or {@code 2001:db8::/32}. Immutable.
 *
 * @param bits how many bits at the start of an address must be those of this one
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
        } catch (IllegalArgumentException malformed) {
            throw new SynapException(
                    ErrorCode.INVALID_ARGUMENT,
                    "'" + text + "' is no network; write 192.0.2.7, 10.0.0.0/8 or 2001:db8::/32");
        }
    }

    /** Whether it contains an address, which is written without a port. Text that is no address is in no network. */
    public boolean contains(String client) {
        byte[] other;
        try {
            other = InetAddress.ofLiteral(client).getAddress();
        } catch (IllegalArgumentException unknown) {
            return false;
        }
        byte[] own = address.getAddress();
        if (own.length != other.length) {
            return false;
        }
        for (int bit = 0; bit < bits; bit++) {
            int mask = 0x80 >> (bit % Byte.SIZE);
            if (((own[bit / Byte.SIZE] ^ other[bit / Byte.SIZE]) & mask) != 0) {
                return false;
            }
        }
        return true;
    }

    /** As {@link #of} reads it. */
    @Override
    public String toString() {
        return address.getHostAddress() + "/" + bits;
    }
}
