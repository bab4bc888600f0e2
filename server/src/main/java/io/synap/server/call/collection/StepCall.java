package io.synap.server.call.collection;

import io.synap.engine.family.Family;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.call.CommandCall;
import io.synap.server.call.Poll;
import io.synap.server.call.Slice;
import io.synap.server.command.AllowedNames;
import io.synap.server.security.Identity;
import io.synap.server.value.Fields;
import io.synap.server.value.LargeBody;
import io.synap.server.value.NativeText;
import io.synap.server.value.Utf8;
import io.synap.server.value.ValueOutput;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A command within a transaction. It never waits, and writes its result at once. Confined to one event loop.
 *
 * @param sizeMax the size that the results of the whole transaction may have
 */
record StepCall(CommandCall whole, AllowedNames allowed, Fields payload, ValueOutput out, int sizeMax)
        implements CommandCall {
    /** The most characters that JSON needs for a byte. */
    static final int ESCAPED_BYTES = 6;

    @Override
    public Identity identity() {
        return whole.identity();
    }

    @Override
    public long clientId() {
        return whole.clientId();
    }

    @Override
    public @Nullable String traceparent() {
        return whole.traceparent();
    }

    @Override
    public void about(NativeText name) {}

    @Override
    public void stream(LargeBody large) {
        try {
            int length = large.value().length();
            ensureRoom((long) ESCAPED_BYTES * length);
            NativeText value = new NativeText();
            large.value().copy(0, length, value.reserve(length));
            boolean isOctets = large.form() == LargeBody.Form.OCTETS;
            boolean isText = isOctets || Utf8.isValid(value.address(), length);
            large.frame().before(out, isText);
            if (isOctets) {
                out.beginArray().octets(value.address(), length);
                out.endArray();
            } else if (isText) {
                out.text(value.address(), length);
            } else {
                out.bytes(value.address(), length);
            }
            large.frame().after(out, isText);
            var _ = value.reserve(0);
        } finally {
            large.close();
        }
    }

    @Override
    public void defer(Slice slice) {
        while (!slice.write(out)) {
            ensureRoom(0);
        }
    }

    void ensureRoom(long bytes) {
        if (out.size() + bytes > sizeMax) {
            throw new SynapException(ErrorCode.REPLY_TOO_LARGE);
        }
    }

    @Override
    public void poll(Family.Kind kind, List<byte[]> names, long waitMillis, Poll poll) {
        var _ = poll.write(out, true);
    }

    @Override
    public void missed() {}

    @Override
    public void absent(String message) {
        out.nothing();
    }
}
