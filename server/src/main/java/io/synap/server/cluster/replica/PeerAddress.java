package io.synap.server.cluster.replica;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;

/** The address of another server, {@code HOST:PORT}; an IPv6 address can be in brackets. */
public record PeerAddress(String host, int port) {
    private static final int PORT_MAX = 65_535;

    @Override
    public String toString() {
        return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
    }

    /**
     * Parses {@code HOST:PORT}.
     *
     * @throws SynapException INVALID_ARGUMENT if the text is malformed
     */
    public static PeerAddress parse(String text) {
        int colon = text.lastIndexOf(':');
        String host = colon < 1 ? "" : text.substring(0, colon);
        if (host.startsWith("[") && host.endsWith("]")) {
            host = host.substring(1, host.length() - 1);
        }
        String port = text.substring(colon + 1);
        if (!host.isEmpty() && port.matches("[0-9]{1,5}")) {
            int number = Integer.parseInt(port);
            if (number > 0 && number <= PORT_MAX) {
                return new PeerAddress(host, number);
            }
        }
        throw new SynapException(ErrorCode.INVALID_ARGUMENT, "an address has the form HOST:PORT: '" + text + "'");
    }
}
