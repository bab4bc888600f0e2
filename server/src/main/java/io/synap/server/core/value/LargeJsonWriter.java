package io.synap.server.core.value;

import io.synap.protocol.memory.RawMemory;
import java.util.Base64;

/** Writes a large value in slices, in JSON or unchanged. Confined to its event loop. */
public final class LargeJsonWriter {
    private static final byte[] QUOTE = {'"'};
    private static final byte[] COMMA = {','};

    private final LargeValueBody body;
    private final LargeValueSlicer slicer;
    private boolean started;

    public LargeJsonWriter(LargeValueBody body) {
        this.body = body;
        this.slicer = new LargeValueSlicer(body);
    }

    /** Bytes of the value that have been written. */
    public int writtenBytes() {
        return slicer.position();
    }

    /** Writes the next slice, or nothing while the UTF-8 check is still running. Returns true after the last slice. */
    public boolean writeNext(JsonResultEncoder out) {
        if (slicer.checkNextSlices()) {
            return false;
        }
        if (!started) {
            started = true;
            body.frame().before(out, slicer.isText());
            switch (body.form()) {
                case BYTES -> {}
                case OCTETS -> out.beginArray();
                case TEXT -> out.raw(QUOTE);
            }
        }
        if (slicer.hasNext()) {
            writeSlice(out);
        }
        if (slicer.hasNext()) {
            return false;
        }
        switch (body.form()) {
            case BYTES -> {}
            case OCTETS -> out.endArray();
            case TEXT -> out.raw(QUOTE);
        }
        body.frame().after(out, slicer.isText());
        return true;
    }

    private void writeSlice(JsonResultEncoder out) {
        boolean first = slicer.position() == 0;
        NativeByteString slice = slicer.next();
        if (body.form() == LargeValueBody.Form.OCTETS) {
            if (!first) {
                out.raw(COMMA);
            }
            out.octets(slice.address(), slice.length());
        } else if (body.form() == LargeValueBody.Form.TEXT && slicer.isText()) {
            out.writeTextPart(slice.address(), slice.length());
        } else {
            byte[] bytes = RawMemory.toArray(slice.address(), slice.length());
            out.raw(
                    body.form() == LargeValueBody.Form.TEXT
                            ? Base64.getEncoder().encode(bytes)
                            : bytes);
        }
    }
}
