package io.synap.bench.load;

import io.synap.bench.system.MeasurementException;
import java.nio.ByteBuffer;

/**
 * Splits a stream of bytes into replies without allocation, however the bytes are divided: {@code TYPE → LINE → TYPE},
 * or {@code TYPE → LINE → BODY → TYPE} for bulk strings. It supports the replies to SET and GET, and rejects arrays and
 * maps. Confined to one thread.
 */
public final class RespReplyScanner {
    private static final int ERROR_TEXT_MAX = 200;

    /** A listener for complete replies. */
    public interface Listener {
        void reply(BenchRespReply.Kind kind);
    }

    private enum State {
        TYPE,
        LINE,
        BODY
    }

    private final Listener listener;
    private final StringBuilder firstError = new StringBuilder();
    private State state = State.TYPE;
    private byte type;
    private int length;
    private boolean negative;
    private int bodyLeft;
    private long errors;

    public RespReplyScanner(Listener listener) {
        this.listener = listener;
    }

    /** Processes all bytes in the buffer. */
    public void scan(ByteBuffer bytes) {
        while (bytes.hasRemaining()) {
            switch (state) {
                case TYPE -> startReply(bytes.get());
                case LINE -> lineByte(bytes.get());
                case BODY -> skipBody(bytes);
            }
        }
    }

    public long errors() {
        return errors;
    }

    public String firstError() {
        return firstError.toString();
    }

    private void startReply(byte first) {
        if (first != '+' && first != '-' && first != ':' && first != '$' && first != '_') {
            throw new MeasurementException("unexpected reply type " + (char) first);
        }
        type = first;
        length = 0;
        negative = false;
        state = State.LINE;
    }

    private void lineByte(byte b) {
        if (b == '\n') {
            endLine();
        } else if (type == '$' && b == '-') {
            negative = true;
        } else if (type == '$' && b != '\r') {
            length = length * 10 + (b - '0');
        } else if (type == '-' && errors == 0 && b != '\r' && firstError.length() < ERROR_TEXT_MAX) {
            firstError.append((char) b);
        }
    }

    private void endLine() {
        if (type == '$' && !negative) {
            bodyLeft = length + 2;
            state = State.BODY;
        } else if (type == '-') {
            errors++;
            finish(BenchRespReply.Kind.ERROR);
        } else {
            finish(type == '_' || type == '$' ? BenchRespReply.Kind.NIL : BenchRespReply.Kind.TEXT);
        }
    }

    private void skipBody(ByteBuffer bytes) {
        int step = Math.min(bodyLeft, bytes.remaining());
        bytes.position(bytes.position() + step);
        bodyLeft -= step;
        if (bodyLeft == 0) {
            finish(BenchRespReply.Kind.TEXT);
        }
    }

    private void finish(BenchRespReply.Kind kind) {
        state = State.TYPE;
        listener.reply(kind);
    }
}
