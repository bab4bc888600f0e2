package io.synap.protocol.text;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.io.SequenceInputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import org.jspecify.annotations.Nullable;

/** Converts a stream of text to UTF-8. UTF-8 passes unchanged. Confined to one thread. */
final class Utf8TranscodingStream extends InputStream {
    private static final int CHUNK_CHARS = 8 << 10;

    private final InputStream in;
    private final TextEncoding declared;
    private boolean hasStarted;
    /** Null for UTF-8. */
    private @Nullable Reader reader;

    private char[] chunk = new char[0];
    private ByteBuffer pending = ByteBuffer.allocate(0);

    Utf8TranscodingStream(InputStream in, TextEncoding declared) {
        this.in = in;
        this.declared = declared;
    }

    private void start() throws IOException {
        hasStarted = true;
        byte[] start = new byte[TextEncoding.MARK_BYTES_MAX];
        int length = Math.max(0, in.read(start));
        // No mark starts with an ASCII character, so a short first line of a live stream need not wait for more.
        length += length > 0 && start[0] <= 0 ? in.readNBytes(start, length, start.length - length) : 0;
        TextEncoding encoding = declared.orMarkOf(start, length);
        if (encoding.isUtf8()) {
            pending = ByteBuffer.wrap(start, 0, length);
        } else {
            InputStream whole = new SequenceInputStream(new ByteArrayInputStream(start, 0, length), in);
            reader = new InputStreamReader(whole, encoding.charset());
            chunk = new char[CHUNK_CHARS + 1];
        }
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return readNBytes(one, 0, 1) == 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        if (!hasStarted) {
            start();
        }
        if (length > 0 && !pending.hasRemaining()) {
            if (reader == null) {
                return in.read(target, offset, length);
            }
            int chars = reader.read(chunk, 0, CHUNK_CHARS);
            if (chars < 0) {
                return -1;
            }
            chars += Character.isHighSurrogate(chunk[chars - 1]) ? Math.max(0, reader.read(chunk, chars, 1)) : 0;
            pending = UTF_8.encode(CharBuffer.wrap(chunk, 0, chars));
        }
        int count = Math.min(length, pending.remaining());
        pending.get(target, offset, count);
        return count;
    }

    @Override
    public int available() throws IOException {
        return pending.hasRemaining() ? pending.remaining() : reader == null ? in.available() : reader.ready() ? 1 : 0;
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
