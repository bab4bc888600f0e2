package io.synap.protocol.resp;

import io.synap.protocol.memory.RawMemory;
import java.util.Set;

/**
 * Recognises lines that browsers and proxies send and Redis clients do not. A web page may make a browser send a
 * request to any port of its machine, with commands in the body, so nothing may be executed after such a line.
 * Stateless.
 */
final class CrossProtocolAttackDetector {
    /** The first byte of a TLS connection. */
    private static final byte TLS_HANDSHAKE = 22;

    private static final String VERSION = "HTTP/";
    private static final String HOST = "HOST:";
    private static final Set<String> METHODS =
            Set.of("GET", "HEAD", "PUT", "DELETE", "PATCH", "OPTIONS", "CONNECT", "TRACE", "PRI");

    private CrossProtocolAttackDetector() {}

    static boolean isTls(long start) {
        return RawMemory.getByte(start) == TLS_HANDSHAKE;
    }

    /** Whether the words of an inline request are HTTP: the request line, or the Host header. */
    static boolean isHttp(RespArguments words) {
        return words.count() > 0 && (words.is(0, "POST") || startsWith(words, 0, HOST) || isRequestLine(words));
    }

    /**
     * Returns whether the words are an HTTP request line. A web page may choose any word as the method, even SET. But a
     * path or URL always follows, and the page cannot change that.
     */
    private static boolean isRequestLine(RespArguments words) {
        int last = words.count() - 1;
        if (last < 2 || !startsWith(words, last, VERSION)) {
            return false;
        }
        return METHODS.contains(words.latin1(0))
                || (last == 2
                        && (startsWith(words, 1, "/")
                                || startsWith(words, 1, "HTTP:")
                                || startsWith(words, 1, "HTTPS:")));
    }

    private static boolean startsWith(RespArguments words, int index, String upperCasePrefix) {
        return words.length(index) >= upperCasePrefix.length()
                && RespText.equalsIgnoreCase(words.address(index), upperCasePrefix.length(), upperCasePrefix);
    }
}
