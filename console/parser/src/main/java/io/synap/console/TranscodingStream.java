package io.synap.console;

import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import org.teavm.jso.JSFunctor;
import org.teavm.jso.JSObject;
import org.teavm.jso.typedarrays.Int8Array;

/** Converts a stream to UTF-8 with the browser's decoders, because TeaVM has few charsets. */
public final class TranscodingStream extends InputStream {
    private static final int CHUNK_BYTES = 8 << 10;

    /** Converts the next chunk to UTF-8. An empty chunk is the end. */
    @JSFunctor
    public interface Transcoder extends JSObject {
        Int8Array toUtf8(Int8Array chunk);
    }

    private final InputStream in;
    private final Transcoder transcoder;
    private final byte[] chunk = new byte[CHUNK_BYTES];
    private byte[] pending = {};
    private int position;
    private boolean hasEnded;

    TranscodingStream(InputStream in, Transcoder transcoder) {
        this.in = in;
        this.transcoder = transcoder;
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        while (position == pending.length) {
            if (hasEnded) {
                return -1;
            }
            int count = in.read(chunk, 0, chunk.length);
            hasEnded = count < 0;
            pending = transcoder
                    .toUtf8(Int8Array.fromJavaArray(Arrays.copyOf(chunk, Math.max(count, 0))))
                    .toJavaArray();
            position = 0;
        }
        int count = Math.min(length, pending.length - position);
        System.arraycopy(pending, position, target, offset, count);
        position += count;
        return count;
    }
}
