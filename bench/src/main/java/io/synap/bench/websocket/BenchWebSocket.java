package io.synap.bench.websocket;

import io.synap.bench.system.MeasurementException;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** The client side of one WebSocket. Confined to its loop's thread after it is open. */
public final class BenchWebSocket implements WebSocketFrameDecoder.Frames {
    /** The first byte of a frame: the FIN bit and the opcode (RFC 6455, section 5.2). */
    private static final int FINAL_TEXT = 0x81;

    private static final int FINAL_PONG = 0x8A;
    private static final int MASKED = 0x80;
    private static final int LENGTH_7_BIT_MAX = 125;
    private static final int LENGTH_16_MARKER = 126;
    private static final int LENGTH_16_MAX = 0xffff;
    private static final int HEADER_BYTES_MAX = 14;

    /** If this much is unsent, the server reads too slowly to be measured. */
    private static final int UNSENT_BYTES_MAX = 4 << 20;

    /** Receives each complete message on the loop's thread; the bytes are valid during the call. */
    @FunctionalInterface
    public interface Listener {
        void message(BenchWebSocket socket, byte[] bytes, int from, int length);

        /** The connection has ended or is unusable. By default the measurement fails. */
        default void onFailure(RuntimeException reason) {
            throw reason;
        }
    }

    private final SocketChannel channel;
    private final Listener listener;
    private final WebSocketFrameDecoder frameDecoder = new WebSocketFrameDecoder(this);
    /** RFC 6455 requires unpredictable masks for security, which is not needed here. */
    private final SplittableRandom masks;

    /** The data that the socket has not accepted yet, from index 0 to the buffer's position. */
    private ByteBuffer unsent = ByteBuffer.allocate(0);

    private @Nullable SelectionKey key;

    /** Counts the pings of all sockets in the loop; only the loop's thread writes it. */
    private final AtomicLong pings;

    BenchWebSocket(SocketChannel channel, Listener listener, long maskSeed, AtomicLong pings) {
        this.channel = channel;
        this.listener = listener;
        this.masks = new SplittableRandom(maskSeed);
        this.pings = pings;
    }

    /** Switches to non-blocking mode, and registers for reads. */
    void register(Selector selector) throws IOException {
        channel.configureBlocking(false);
        key = channel.register(selector, SelectionKey.OP_READ, this);
    }

    private SelectionKey key() {
        return Objects.requireNonNull(key, "not registered yet");
    }

    /** Stops reading, and tells the listener. */
    void fail(RuntimeException reason) {
        key().cancel();
        listener.onFailure(reason);
    }

    void close() throws IOException {
        channel.close();
    }

    /** Reads the available data once, into a buffer that all sockets of a loop share. */
    void read(byte[] shared) throws IOException {
        int read = channel.read(ByteBuffer.wrap(shared));
        if (read < 0) {
            throw new EOFException("the server closed a WebSocket without a close frame");
        }
        receive(shared, read);
    }

    void receive(byte[] bytes, int length) {
        frameDecoder.receive(bytes, 0, length);
    }

    @Override
    public void message(byte[] bytes, int from, int length) {
        listener.message(this, bytes, from, length);
    }

    @Override
    public void ping(byte[] bytes, int from, int length) {
        pings.setRelease(pings.getPlain() + 1);
        sendFrame(FINAL_PONG, bytes, from, length);
    }

    /** Sends a text frame, now or as soon as the socket accepts it. */
    public void send(byte[] bytes, int length) {
        sendFrame(FINAL_TEXT, bytes, 0, length);
    }

    private void sendFrame(int finAndOpcode, byte[] bytes, int from, int length) {
        ByteBuffer out = ensureCapacity(HEADER_BYTES_MAX + length);
        out.put((byte) finAndOpcode);
        if (length <= LENGTH_7_BIT_MAX) {
            out.put((byte) (MASKED | length));
        } else if (length <= LENGTH_16_MAX) {
            out.put((byte) (MASKED | LENGTH_16_MARKER)).putShort((short) length);
        } else {
            throw new IllegalArgumentException("a frame of " + length + " bytes");
        }
        int mask = masks.nextInt();
        out.putInt(mask);
        int at = out.position();
        out.put(bytes, from, length);
        int end = out.position();
        // Masks the payload (RFC 6455, section 5.3) four bytes at a time, and then the remaining bytes one by one.
        for (; at + Integer.BYTES <= end; at += Integer.BYTES) {
            out.putInt(at, out.getInt(at) ^ mask);
        }
        for (int shift = 24; at < end; at++, shift -= 8) {
            out.put(at, (byte) (out.get(at) ^ mask >>> shift));
        }
        flush();
    }

    /** The buffer for unsent data, with room for this many bytes. */
    private ByteBuffer ensureCapacity(int bytes) {
        if (unsent.remaining() < bytes) {
            if (unsent.position() > UNSENT_BYTES_MAX) {
                throw new MeasurementException("the server does not read from a WebSocket");
            }
            unsent = ByteBuffer.allocate(2 * (unsent.position() + bytes)).put(unsent.flip());
        }
        return unsent;
    }

    /** Writes buffered data, and registers for OP_WRITE if the socket does not accept all of it. */
    void flush() {
        try {
            unsent.flip();
            channel.write(unsent);
            boolean fullyWritten = !unsent.hasRemaining();
            unsent.compact();
            var _ = key().interestOps(
                            fullyWritten ? SelectionKey.OP_READ : SelectionKey.OP_READ | SelectionKey.OP_WRITE);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
