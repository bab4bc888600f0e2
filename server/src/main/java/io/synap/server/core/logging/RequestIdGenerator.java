package io.synap.server.core.logging;

import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Generates request IDs from a random per-process prefix and a counter. Thread-safe. An ID is unique but predictable,
 * so it must not grant access to anything.
 */
public final class RequestIdGenerator {
    /** The maximum length of an ID from a client. */
    public static final int LENGTH_MAX = 128;

    private static final int PREFIX_BYTES = 6;

    private final String prefix;
    private final AtomicLong last = new AtomicLong();

    public RequestIdGenerator() {
        this(randomBytes());
    }

    RequestIdGenerator(byte[] random) {
        this.prefix = HexFormat.of().formatHex(random) + '-';
    }

    /** A new ID. */
    public String next() {
        return prefix + Long.toString(last.incrementAndGet(), Character.MAX_RADIX);
    }

    /** The ID that came with a request if it is valid, otherwise a new one. */
    public String accept(@Nullable String incoming) {
        return incoming != null && isValid(incoming) ? incoming : next();
    }

    /** Whether an ID has 1 to 128 letters, digits and {@code -_.:/+=@}, which are safe in headers, logs and shells. */
    public static boolean isValid(String id) {
        if (id.isEmpty() || id.length() > LENGTH_MAX) {
            return false;
        }
        for (int i = 0; i < id.length(); i++) {
            char c = id.charAt(i);
            boolean isAlphanumeric = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
            if (!isAlphanumeric && "-_.:/+=@".indexOf(c) < 0) {
                return false;
            }
        }
        return true;
    }

    private static byte[] randomBytes() {
        byte[] bytes = new byte[PREFIX_BYTES];
        new SecureRandom().nextBytes(bytes);
        return bytes;
    }
}
