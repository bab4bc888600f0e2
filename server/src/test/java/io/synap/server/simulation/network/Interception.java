package io.synap.server.simulation.network;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import java.io.Closeable;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Waits for one payload on a link, and then withholds one direction of its connection, as a lost segment does. Confined to the
 * simulator's carrier thread.
 */
public final class Interception implements Closeable {
    private static final int MASK_BYTES = 4;

    private final Predicate<Object> payloads;
    private final boolean holdsReply;
    private @Nullable TcpEndpoint sender;
    private Runnable release = () -> {};
    private boolean closed;

    Interception(Predicate<Object> payloads, boolean holdsReply) {
        this.payloads = payloads;
        this.holdsReply = holdsReply;
    }

    /**
     * Selects the bytes that contain a text, also under the mask of a WebSocket frame. It compares the XOR of bytes that share a byte
     * of the mask, so the text should have at least twelve bytes.
     */
    public static Predicate<Object> containing(String text) {
        byte[] pattern = text.getBytes(UTF_8);
        return payload -> payload instanceof byte[] bytes
                && IntStream.rangeClosed(0, bytes.length - pattern.length)
                        .anyMatch(offset -> matchesAt(bytes, offset, pattern));
    }

    private static boolean matchesAt(byte[] bytes, int offset, byte[] pattern) {
        for (int i = MASK_BYTES; i < pattern.length; i++) {
            if ((bytes[offset + i] ^ bytes[offset + i - MASK_BYTES]) != (pattern[i] ^ pattern[i - MASK_BYTES])) {
                return false;
            }
        }
        return true;
    }

    /** Returns whether this interception needs no further payloads. */
    boolean offer(TcpEndpoint endpoint, Object payload) {
        if (!closed && payloads.test(payload)) {
            sender = endpoint;
            release = (holdsReply ? endpoint.peer() : endpoint).hold();
        }
        return closed || hasMatched();
    }

    public boolean hasMatched() {
        return sender != null;
    }

    /** Resets the connection at the sender only. The receiver gets the payload and then the reset when this is closed. */
    public void resetSender() {
        Runnable endHold = release;
        Runnable deliver = requireNonNull(sender).resetLocally();
        release = () -> {
            endHold.run();
            deliver.run();
        };
    }

    /** Resets both ends of the connection, which loses the withheld data. */
    public void resetBoth() {
        requireNonNull(sender).reset();
        sender.peer().reset();
    }

    /** Delivers the withheld data. Only the first call has an effect. */
    @Override
    public void close() {
        if (!closed) {
            closed = true;
            release.run();
        }
    }
}
