package io.synap.logs.ingest.source;

import io.synap.logs.ingest.shipper.GelfDecoder;
import io.synap.logs.parse.LogLineReader;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.util.Arrays;
import java.util.concurrent.Semaphore;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Splits a stream of bytes into messages, and long text messages into parts. Confined to one thread. */
final class MessageFramer {
    /** The framing mode. */
    enum Framing {
        LINES('\n', '\n', LogLineReader.LINE_BYTES_MAX),
        /** RFC 6587: each message has its length before it, or ends with a line feed or a NUL. */
        SYSLOG('\n', 0, LogLineReader.LINE_BYTES_MAX),
        GELF(0, 0, GelfDecoder.MESSAGE_BYTES_MAX);

        private final int delimiter;
        private final int alternateDelimiter;
        private final int bytesMax;

        Framing(int delimiter, int alternateDelimiter, int bytesMax) {
            this.delimiter = delimiter;
            this.alternateDelimiter = alternateDelimiter;
            this.bytesMax = bytesMax;
        }
    }

    interface Receiver {
        /**
         * @param bytes valid during the call
         * @param isRest whether the bytes continue the message before them
         * @param isTruncated whether the rest of the message is lost
         */
        void onMessage(byte[] bytes, int length, boolean isRest, boolean isTruncated);
    }

    private static final Logger LOG = LoggerFactory.getLogger(MessageFramer.class);
    private static final int READ_BYTES = 8 << 10;
    /** A longer message draws on the shared byte budget, and has smaller parts if that is exhausted. */
    static final int INITIAL_BUFFER_BYTES = 4 << 10;

    private static final int COUNT_DIGITS_MAX = 9;
    private static final int BYTE_ORDER_MARK_START = 0xef;

    private final InputStream in;
    private final Framing framing;
    private final Charset charset;
    private final Receiver receiver;
    private final Semaphore sharedByteBudget;
    private final byte[] buffer = new byte[READ_BYTES];
    private final byte[] initialBuffer = new byte[INITIAL_BUFFER_BYTES];
    private int position;
    private int limit;
    private byte[] message = initialBuffer;
    private int length;
    private boolean isRest;
    private boolean isTruncated;

    private MessageFramer(
            InputStream in, Framing framing, Charset charset, LogSourceHeapBudget heapBudget, Receiver receiver) {
        this.charset = charset;
        this.receiver = receiver;
        this.in = in;
        this.framing = framing;
        this.sharedByteBudget = heapBudget.partialMessageBytes;
    }

    /** Reads the stream to its end. An unterminated last message is delivered too. */
    static void read(
            InputStream in, Framing framing, Charset charset, LogSourceHeapBudget heapBudget, Receiver receiver) {
        MessageFramer framer = new MessageFramer(in, framing, charset, heapBudget, receiver);
        while (framer.peek() >= 0) {
            try {
                framer.readMessage();
                receiver.onMessage(framer.message, framer.length, framer.isRest, framer.isTruncated);
            } finally {
                framer.reset();
            }
        }
    }

    private void readMessage() {
        int remaining = framing == Framing.SYSLOG ? readOctetCount() : 0;
        if (remaining > 0) {
            while (remaining > 0 && peek() >= 0) {
                int chunkLength = Math.min(remaining, limit - position);
                consume(chunkLength);
                remaining -= chunkLength;
            }
            isTruncated |= remaining > 0;
            return;
        }
        while (peek() >= 0) {
            int end = position;
            while (end < limit && buffer[end] != framing.delimiter && buffer[end] != framing.alternateDelimiter) {
                end++;
            }
            consume(end - position);
            if (position < limit) {
                position++;
                return;
            }
        }
    }

    /**
     * Reads the RFC 6587 length prefix, or returns 0 if there is none. A number that is not followed by a syslog
     * priority is message text.
     */
    private int readOctetCount() {
        int count = 0;
        while (length < COUNT_DIGITS_MAX && peek() >= '0' && peek() <= '9') {
            count = count * 10 + peek() - '0';
            consume(1);
        }
        if (count == 0 || peek() != ' ') {
            return 0;
        }
        consume(1);
        if (peek() != '<' && peek() != BYTE_ORDER_MARK_START) {
            return 0;
        }
        length = 0;
        return count;
    }

    private void consume(int count) {
        int newCapacity = Math.min(framing.bytesMax, Math.max(2 * message.length, length + count));
        if (!isTruncated
                && length + count > message.length
                && newCapacity > message.length
                && sharedByteBudget.tryAcquire(newCapacity - message.length)) {
            message = Arrays.copyOf(message, newCapacity);
        }
        for (int end = position + count; position < end; ) {
            if (length == message.length && framing == Framing.GELF) {
                // A part of a JSON document cannot be decoded.
                isTruncated = true;
                position = end;
                return;
            } else if (length == message.length) {
                deliverFullPart();
            }
            int copied = Math.min(end - position, message.length - length);
            System.arraycopy(buffer, position, message, length, copied);
            length += copied;
            position += copied;
        }
    }

    private void deliverFullPart() {
        // The decoder stops before an incomplete last character.
        ByteBuffer part = ByteBuffer.wrap(message, 0, length);
        TranscodedChunk.decoderOf(charset).decode(part, CharBuffer.allocate(2 * length), false);
        int end = part.position();
        receiver.onMessage(message, end, isRest, /* isTruncated= */ false);
        length -= end;
        System.arraycopy(message, end, message, 0, length);
        isRest = true;
    }

    private void reset() {
        if (message.length > initialBuffer.length) {
            sharedByteBudget.release(message.length - initialBuffer.length);
            message = initialBuffer;
        }
        length = 0;
        isRest = false;
        isTruncated = false;
    }

    /** The next byte; -1 at the end. */
    @SuppressWarnings(
            "ThreadPriorityCheck") // virtual threads are not preempted, and a fast sender never makes one wait
    private int peek() {
        if (position == limit) {
            Thread.yield();
            position = 0;
            try {
                limit = in.read(buffer);
            } catch (IOException e) {
                LOG.debug("the input of a source has ended: {}", e.getMessage());
                limit = -1;
            }
        }
        return limit < 0 ? -1 : buffer[position] & 0xff;
    }
}
