package io.synap.logs.ingest.source;

import io.synap.logs.ingest.shipper.GelfDecoder;
import io.synap.logs.parse.LogLineReader;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.concurrent.Semaphore;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Splits a stream of bytes into messages. Confined to one thread. */
final class MessageFramer {
    /** The framing mode. */
    enum Framing {
        LINES('\n', '\n', LogLineReader.LINE_BYTES_MAX),
        /** RFC 6587: each message has its length before it, or ends with a line feed or a NUL. */
        SYSLOG('\n', 0, LogLineReader.LINE_BYTES_MAX),
        GELF(0, 0, GelfDecoder.MESSAGE_BYTES_MAX);

        private final int end;
        private final int otherEnd;
        private final int bytesMax;

        Framing(int end, int otherEnd, int bytesMax) {
            this.end = end;
            this.otherEnd = otherEnd;
            this.bytesMax = bytesMax;
        }
    }

    interface Receiver {
        /**
         * @param bytes valid during the call
         * @param cut whether the rest of the message is lost
         */
        void message(byte[] bytes, int length, boolean cut);
    }

    private static final Logger LOG = LoggerFactory.getLogger(MessageFramer.class);
    private static final int READ_BYTES = 8 << 10;
    /** A longer message needs shared memory, and is cut if there is none. */
    static final int OWN_BYTES = 4 << 10;

    private static final int COUNT_DIGITS_MAX = 9;
    private static final int BYTE_ORDER_MARK_START = 0xef;

    private final InputStream in;
    private final Framing framing;
    private final Semaphore shared;
    private final byte[] buffer = new byte[READ_BYTES];
    private final byte[] own = new byte[OWN_BYTES];
    private int position;
    private int limit;
    private byte[] message = own;
    private int length;
    private boolean cut;

    private MessageFramer(InputStream in, Framing framing, LogSourceHeapBudget memory) {
        this.in = in;
        this.framing = framing;
        this.shared = memory.unfinished;
    }

    /** Reads the stream to its end. A message that is unfinished then counts too. */
    static void read(InputStream in, Framing framing, LogSourceHeapBudget memory, Receiver receiver) {
        MessageFramer frames = new MessageFramer(in, framing, memory);
        while (frames.peek() >= 0) {
            try {
                frames.readMessage();
                receiver.message(frames.message, frames.length, frames.cut);
            } finally {
                frames.reset();
            }
        }
    }

    private void readMessage() {
        int left = framing == Framing.SYSLOG ? octetCount() : 0;
        if (left > 0) {
            while (left > 0 && peek() >= 0) {
                int part = Math.min(left, limit - position);
                take(part);
                left -= part;
            }
            cut |= left > 0;
            return;
        }
        while (peek() >= 0) {
            int end = position;
            while (end < limit && buffer[end] != framing.end && buffer[end] != framing.otherEnd) {
                end++;
            }
            take(end - position);
            if (position < limit) {
                position++;
                return;
            }
        }
    }

    /** 0 if the message has none; a number that no priority follows is text. */
    private int octetCount() {
        int count = 0;
        while (length < COUNT_DIGITS_MAX && peek() >= '0' && peek() <= '9') {
            count = count * 10 + peek() - '0';
            take(1);
        }
        if (count == 0 || peek() != ' ') {
            return 0;
        }
        take(1);
        if (peek() != '<' && peek() != BYTE_ORDER_MARK_START) {
            return 0;
        }
        length = 0;
        return count;
    }

    private void take(int count) {
        int larger = Math.min(framing.bytesMax, Math.max(2 * message.length, length + count));
        if (!cut
                && length + count > message.length
                && larger > message.length
                && shared.tryAcquire(larger - message.length)) {
            message = Arrays.copyOf(message, larger);
        }
        int kept = Math.min(count, message.length - length);
        System.arraycopy(buffer, position, message, length, kept);
        cut |= kept < count;
        length += kept;
        position += count;
    }

    private void reset() {
        if (message.length > own.length) {
            shared.release(message.length - own.length);
            message = own;
        }
        length = 0;
        cut = false;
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
            } catch (IOException ended) {
                LOG.debug("the input of a source has ended: {}", ended.getMessage());
                limit = -1;
            }
        }
        return limit < 0 ? -1 : buffer[position] & 0xff;
    }
}
