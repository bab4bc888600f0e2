package io.synap.server.transport.resp.codec;

import io.netty.buffer.ByteBuf;
import io.synap.engine.memory.LargeValueHandle;
import io.synap.protocol.memory.RawMemory;
import java.lang.foreign.Arena;

/** A part of the output of one connection. Its last owner releases it. */
public sealed interface ReplyPart {
    /** The number of bytes to send. */
    long bytes();

    /**
     * Returns the memory that the part uses until it is sent: a flat 1 KiB of overhead, plus its buffer. Stored data
     * that it refers to is not counted.
     */
    default long memory() {
        return 1024L + (this instanceof Text text ? text.buffer().capacity() : 0);
    }

    void release();

    void copyTo(byte[] target, int offset);

    /** Bytes ready to be sent. */
    record Text(ByteBuf buffer) implements ReplyPart {
        @Override
        public long bytes() {
            return buffer.readableBytes();
        }

        @Override
        public void release() {
            buffer.release();
        }

        @Override
        public void copyTo(byte[] target, int offset) {
            buffer.getBytes(buffer.readerIndex(), target, offset, buffer.readableBytes());
        }
    }

    /**
     * The rest of a long reply, which is written in chunks when the socket is writable. Its size is counted as one
     * chunk.
     *
     * @param chunk the buffer for the current chunk; empty between two chunks
     */
    record Streamed(StreamedReplyElements elements, RespReplyEncoder chunk) implements ReplyPart {
        private static final int CHUNK_BYTES = 12 * 1024;

        /** Writes the next chunk; returns whether more may follow. */
        public boolean fill() {
            boolean more = true;
            while (more && chunk.bytes() < CHUNK_BYTES) {
                more = elements.writeNext(chunk);
            }
            return more;
        }

        @Override
        public long bytes() {
            return CHUNK_BYTES;
        }

        @Override
        public void release() {
            elements.close();
            chunk.discard();
        }

        @Override
        public void copyTo(byte[] target, int offset) {
            throw new IllegalStateException("a streamed reply cannot be copied");
        }
    }

    /** A part of a large value, kept alive until it is sent. */
    record LargeRange(LargeValueHandle value, int from, int length) implements ReplyPart {
        @Override
        public long bytes() {
            return length;
        }

        @Override
        public void release() {
            value.close();
        }

        @Override
        public void copyTo(byte[] target, int offset) {
            try (Arena arena = Arena.ofConfined()) {
                long copy = arena.allocate(length).address();
                value.copy(from, length, copy);
                RawMemory.copy(copy, target, offset, length);
            }
        }
    }
}
