package io.synap.bench.pubsub;

import io.synap.bench.system.MeasurementException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * Verifies that a connection receives a repeating cycle of equal-length items. Bytes are compared in large blocks,
 * which is much faster than parsing. Unexpected data fails the measurement. Confined to one thread.
 */
final class ByteStreamVerifier {
    /** Short cycles are repeated up to this size, so that a read is compared in few steps. */
    private static final int SPAN_BYTES = 1 << 16;

    private static final int EXCERPT_BYTES = 100;

    /** The expected bytes: a whole number of cycles. */
    private final ByteBuffer expected;

    private final int itemBytes;
    private final byte[] serverPing;

    /** The offset of the next expected byte. */
    private int position;

    /** The number of bytes of a server ping that have been matched so far; 0 outside a ping. */
    private int pingOffset;

    private long pingCount;
    private long bytes;

    /**
     * Expects repetitions of this cycle.
     *
     * @param serverPing data that may arrive between two items; may be empty
     */
    ByteStreamVerifier(byte[] cycle, int itemBytes, byte[] serverPing) {
        if (cycle.length == 0 || cycle.length % itemBytes != 0) {
            throw new IllegalArgumentException(cycle.length + " bytes are not a cycle of items of " + itemBytes);
        }
        this.itemBytes = itemBytes;
        this.serverPing = serverPing.clone();
        int times = Math.max(1, SPAN_BYTES / cycle.length);
        expected = ByteBuffer.allocateDirect(times * cycle.length);
        for (int i = 0; i < times; i++) {
            expected.put(cycle);
        }
    }

    /** Processes all received bytes. */
    void receive(ByteBuffer in) {
        while (in.hasRemaining()) {
            if (pingOffset > 0) {
                matchPingByte(in.get());
            } else {
                compare(in);
            }
        }
    }

    /** The number of complete items. */
    long items() {
        return bytes / itemBytes;
    }

    /** The number of complete server pings; each may require a reply. */
    long pingCount() {
        return pingCount;
    }

    private void compare(ByteBuffer in) {
        int length = Math.min(in.remaining(), expected.capacity() - position);
        expected.clear().limit(position + length).position(position);
        int difference = in.mismatch(expected);
        int matchedBytes = difference < 0 ? length : Math.min(difference, length);
        in.position(in.position() + matchedBytes);
        bytes += matchedBytes;
        position = (position + matchedBytes) % expected.capacity();
        if (matchedBytes < length) {
            handleMismatch(in);
        }
    }

    /** Accepts a mismatch only if a server ping began at the start of the current item. */
    private void handleMismatch(ByteBuffer in) {
        int partial = position % itemBytes;
        if (partial >= serverPing.length
                || !matchesPingPrefix(partial)
                || in.get(in.position()) != serverPing[partial]) {
            throw unexpected(in);
        }
        // Rewinds over the ping's prefix, which matched the start of an item: NATS PING and PONG begin with the same
        // letter.
        position -= partial;
        bytes -= partial;
        pingOffset = partial;
        matchPingByte(in.get());
    }

    private boolean matchesPingPrefix(int length) {
        for (int i = 0; i < length; i++) {
            if (expected.get(position - length + i) != serverPing[i]) {
                return false;
            }
        }
        return true;
    }

    private void matchPingByte(byte next) {
        if (next != serverPing[pingOffset]) {
            throw new MeasurementException("the server sent unexpected data between two messages");
        }
        pingOffset++;
        if (pingOffset == serverPing.length) {
            pingOffset = 0;
            pingCount++;
        }
    }

    private static MeasurementException unexpected(ByteBuffer in) {
        byte[] excerpt = new byte[Math.min(in.remaining(), EXCERPT_BYTES)];
        in.get(excerpt);
        return new MeasurementException("the received data differs from the published data: "
                + new String(excerpt, StandardCharsets.ISO_8859_1).strip());
    }
}
