package io.synap.server.core.value;

import io.synap.protocol.memory.RawMemory;
import java.util.Base64;

/** Writes a large value in slices, in JSON or unchanged. Confined to its event loop. */
public final class LargeJsonWriter {
    private static final byte[] QUOTE = {'"'};
    private static final byte[] COMMA = {','};

    private final LargeValueBody body;
    private final LargeValueSlicer slices;
    private boolean started;

    public LargeJsonWriter(LargeValueBody body) {
        this.body = body;
        this.slices = new LargeValueSlicer(body);
    }

    /** Bytes of the value that have been written. */
    public int written() {
        return slices.position();
    }

    /** Writes the next slice, or nothing while the value is checked. Returns true after the last slice. */
    public boolean next(JsonResultEncoder out) {
        if (slices.check()) {
            return false;
        }
        if (!started) {
            started = true;
            body.frame().before(out, slices.isText());
            switch (body.form()) {
                case BYTES -> {}
                case OCTETS -> out.beginArray();
                case TEXT -> out.raw(QUOTE);
            }
        }
        if (slices.hasNext()) {
            write(out);
        }
        if (slices.hasNext()) {
            return false;
        }
        switch (body.form()) {
            case BYTES -> {}
            case OCTETS -> out.endArray();
            case TEXT -> out.raw(QUOTE);
        }
        body.frame().after(out, slices.isText());
        return true;
    }

    private void write(JsonResultEncoder out) {
        boolean first = slices.position() == 0;
        NativeByteString slice = slices.next();
        if (body.form() == LargeValueBody.Form.OCTETS) {
            if (!first) {
                out.raw(COMMA);
            }
            out.octets(slice.address(), slice.length());
        } else if (body.form() == LargeValueBody.Form.TEXT && slices.isText()) {
            out.textPart(slice.address(), slice.length());
        } else {
            byte[] bytes = RawMemory.toArray(slice.address(), slice.length());
            out.raw(
                    body.form() == LargeValueBody.Form.TEXT
                            ? Base64.getEncoder().encode(bytes)
                            : bytes);
        }
    }
}
