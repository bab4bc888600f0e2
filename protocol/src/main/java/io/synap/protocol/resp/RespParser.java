package io.synap.protocol.resp;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.RawMemory;

/**
 * Reads one request after another from native memory. Confined to one thread.
 *
 * <p>If a request is incomplete, parsing continues later from where it stopped, not from the request's beginning. The
 * bytes may have moved meanwhile, because the parser keeps offsets only. Arguments are ranges of the input memory and
 * are not copied; those of an inline request with quotes are unescaped in place.
 *
 * <p>Source: the Redis serialization protocol specification, and Redis' wording of errors.
 */
public final class RespParser {
    private enum State {
        BEGIN,
        INLINE,
        COUNT,
        BULK_LENGTH,
        BULK,
        /** A complete request that its owner could not process yet. */
        HELD
    }

    /** A length that Redis refuses too has exactly its error. */
    private static final int REDIS_BULK_BYTES_MAX = 512 << 20;

    private static final int SHORT_LINE_BYTES_MAX = "$99\r\n".length();

    private final RespLimits limits;
    private final RespArguments arguments = new RespArguments();
    private State state = State.BEGIN;
    /** The parse position, in bytes from the request's start. */
    private int position;

    private int argumentsLeft;
    private int bulkLength;
    private boolean inline;

    public RespParser(RespLimits limits) {
        this.limits = limits;
    }

    public RespArguments arguments() {
        return arguments;
    }

    /**
     * Parses a request that starts at {@code start}; the bytes received so far end before {@code end}.
     *
     * @return the address after the request, or 0 if it is not complete. A complete request without arguments gets no
     * answer.
     * @throws SynapException MALFORMED, with Redis' wording, or WRONG_PROTOCOL for a request from a browser; the parser
     * cannot be used after that
     */
    public long parse(long start, long end) {
        arguments.base(start);
        if (state == State.BEGIN) {
            if (start == end) {
                return 0;
            }
            arguments.begin();
            position = 0;
            state = RawMemory.getByte(start) == '*' ? State.COUNT : State.INLINE;
            inline = state == State.INLINE;
        }
        if (state == State.INLINE) {
            return inline(start, end);
        }
        if (state == State.HELD) {
            state = State.BEGIN;
            return start + position;
        }
        if (state == State.COUNT && !count(start, end)) {
            return 0;
        }
        while (argumentsLeft > 0) {
            if (state == State.BULK_LENGTH && !bulkLength(start, end)) {
                return 0;
            }
            if (end - start < bulkEnd()) {
                return 0;
            }
            arguments.add(position, bulkLength);
            position = (int) bulkEnd();
            argumentsLeft--;
            state = State.BULK_LENGTH;
        }
        state = State.BEGIN;
        return start + position;
    }

    /** Whether the request is a line of text. That is unescaped in place, so its bytes cannot be parsed again. */
    public boolean isInline() {
        return inline;
    }

    /** Keeps the complete request, so that the next call of {@link #parse} returns it again. */
    public void hold() {
        state = State.HELD;
    }

    /** Resets the parser for a new connection. */
    public void reset() {
        state = State.BEGIN;
        arguments.begin();
    }

    /** The request bytes that must have arrived before parsing can continue. */
    public long bytesNeeded() {
        return switch (state) {
            case BULK -> bulkEnd();
            case HELD -> position;
            case BEGIN, INLINE, COUNT, BULK_LENGTH -> position + 1L;
        };
    }

    /** Whether the request ends where {@link #bytesNeeded} says. */
    public boolean isAtLastArgument() {
        return state == State.HELD || (state == State.BULK && argumentsLeft == 1);
    }

    private long bulkEnd() {
        return position + (long) bulkLength + 2;
    }

    private boolean count(long start, long end) {
        long count = shortLine(start, end, '*');
        if (count < 0) {
            int lineEnd = lineEnd(start, end, "too big mbulk count string");
            if (lineEnd < 0) {
                return false;
            }
            count = number(start + 1, start + lineEnd);
            position = lineEnd + 2;
        }
        if (count > limits.argumentsMax()) {
            throw malformed("invalid multibulk length" + (count <= Integer.MAX_VALUE ? " (limits.arguments_max)" : ""));
        }
        argumentsLeft = (int) Math.max(0, count);
        state = State.BULK_LENGTH;
        return true;
    }

    private boolean bulkLength(long start, long end) {
        long length = shortLine(start, end, '$');
        if (length < 0) {
            int lineEnd = lineEnd(start, end, "too big bulk count string");
            if (lineEnd < 0) {
                return false;
            }
            byte first = RawMemory.getByte(start + position);
            if (first != '$') {
                char shown = first == '\r' || first == '\n' ? ' ' : (char) (first & 0xff);
                throw malformed("expected '$', got '" + shown + "'");
            }
            length = number(start + position + 1, start + lineEnd);
            position = lineEnd + 2;
        }
        if (length < 0 || length > limits.bulkBytesMax()) {
            throw malformed("invalid bulk length"
                    + (length > 0 && length <= REDIS_BULK_BYTES_MAX ? " (limits.value_bytes_max)" : ""));
        }
        bulkLength = (int) length;
        state = State.BULK;
        checkSize(bulkEnd());
        return true;
    }

    /** Reads the usual line, which has a number from 1 to 99 after its prefix. For any other it returns -1 and reads nothing. */
    private int shortLine(long start, long end, char prefix) {
        if (end - start - position < SHORT_LINE_BYTES_MAX) {
            return -1;
        }
        int line = RawMemory.getInt(start + position);
        int first = (line >> 8 & 0xff) - '0';
        int second = (line >> 16 & 0xff) - '0';
        if ((line & 0xff) != prefix || first < 1 || first > 9) {
            return -1;
        }
        if (second == '\r' - '0') {
            position += SHORT_LINE_BYTES_MAX - 1;
            return first;
        }
        if (second < 0 || second > 9 || line >> 24 != '\r') {
            return -1;
        }
        position += SHORT_LINE_BYTES_MAX;
        return first * 10 + second;
    }

    /** The offset of the line's CR if its LF has arrived too, else -1. */
    private int lineEnd(long start, long end, String tooLong) {
        // The limit bounds how much is scanned again each time more bytes arrive.
        long stop = Math.min(end, start + position + limits.inlineBytesMax() + 1);
        for (long at = start + position; at < stop; at++) {
            if (RawMemory.getByte(at) == '\r') {
                return at + 1 < end ? (int) (at - start) : -1;
            }
        }
        if (stop < end) {
            throw malformed(tooLong);
        }
        return -1;
    }

    /** A line's number; if it is not a number, a value larger than any limit. */
    private static long number(long from, long to) {
        int length = (int) (to - from);
        return RespText.isLong(from, length) ? RespText.toLong(from, length) : Long.MAX_VALUE;
    }

    private long inline(long start, long end) {
        if (CrossProtocolAttackDetector.isTls(start)) {
            throw new SynapException(ErrorCode.WRONG_PROTOCOL);
        }
        long at = start + position;
        long stop = Math.min(end, start + limits.inlineBytesMax() + 1);
        while (at < stop && RawMemory.getByte(at) != '\n') {
            at++;
        }
        if (at == stop) {
            if (stop < end || end - start > limits.inlineBytesMax()) {
                throw malformed("too big inline request");
            }
            position = (int) (at - start);
            return 0;
        }
        long lineEnd = at > start && RawMemory.getByte(at - 1) == '\r' ? at - 1 : at;
        if (!InlineCommandSplitter.split(start, lineEnd, arguments)) {
            throw malformed("unbalanced quotes in request");
        }
        if (CrossProtocolAttackDetector.isHttp(arguments)) {
            throw new SynapException(ErrorCode.WRONG_PROTOCOL);
        }
        state = State.BEGIN;
        position = (int) (at + 1 - start);
        return at + 1;
    }

    private void checkSize(long bytes) {
        if (bytes > limits.requestBytesMax()) {
            throw malformed("request exceeds the maximum allowed size (resp.query_buffer_bytes_max)");
        }
    }

    private static SynapException malformed(String what) {
        return new SynapException(ErrorCode.MALFORMED, "Protocol error: " + what);
    }
}
