package io.synap.bench.broker;

import io.synap.bench.system.MeasurementException;
import java.nio.charset.StandardCharsets;

/** The content of every message and event: the same 100 letters and digits. Thread-safe, no state. */
public final class BenchmarkPayload {
    static final int BYTES = 100;

    private static final byte[] CONTENT =
            "0123456789abcdefghijklmnopqrstuvwxyz".repeat(3).substring(0, BYTES).getBytes(StandardCharsets.US_ASCII);

    /** Throws an exception if a received message is wrong. */
    @FunctionalInterface
    interface Check {
        void verify(byte[] bytes, int from, int length);
    }

    private BenchmarkPayload() {}

    /** A separate copy for each client, because arrays can be modified. */
    public static byte[] copy() {
        return CONTENT.clone();
    }

    /** Checks the length and both ends, which is fast and enough to detect a wrong message. */
    static void verify(byte[] bytes, int from, int length) {
        if (length != BYTES || bytes[from] != CONTENT[0] || bytes[from + BYTES - 1] != CONTENT[BYTES - 1]) {
            throw new MeasurementException("a message of " + length + " bytes was received that was never sent");
        }
    }

    static void verify(byte[] bytes) {
        verify(bytes, 0, bytes.length);
    }
}
