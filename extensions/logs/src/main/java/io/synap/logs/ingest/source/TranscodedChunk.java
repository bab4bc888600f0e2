package io.synap.logs.ingest.source;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.synap.logs.parse.EncodedText;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CodingErrorAction;

/**
 * The unread part of a chunk in UTF-8. It maps its indexes back to the chunk, because a cursor stores offsets of the
 * original log. Immutable.
 */
final class TranscodedChunk {
    /** The text is in {@code bytes} from {@code start} to {@code limit}. */
    final byte[] bytes;

    final int start;
    final int limit;

    private final ByteBuffer original;
    private final Charset charset;
    private final boolean isFinal;

    /** @param isFinal whether the log ends with this chunk; otherwise an incomplete last character stays unread */
    TranscodedChunk(byte[] chunk, int from, int to, Charset charset, boolean isFinal) {
        this.original = ByteBuffer.wrap(chunk, from, to - from);
        this.charset = charset;
        this.isFinal = isFinal;
        if (charset.equals(UTF_8)) {
            bytes = chunk;
            start = from;
            limit = to;
        } else {
            CharsetDecoder decoder = decoderOf(charset);
            CharBuffer text = CharBuffer.allocate((to - from) * (int) Math.ceil(decoder.maxCharsPerByte()));
            decoder.decode(original.duplicate(), text, isFinal);
            bytes = text.flip().toString().getBytes(UTF_8);
            start = 0;
            limit = bytes.length;
        }
    }

    /** Returns a decoder that replaces invalid bytes with U+FFFD. */
    static CharsetDecoder decoderOf(Charset charset) {
        return charset.newDecoder()
                .onMalformedInput(CodingErrorAction.REPLACE)
                .onUnmappableCharacter(CodingErrorAction.REPLACE);
    }

    EncodedText text() {
        return new EncodedText(bytes, limit, isFinal);
    }

    /** Returns the index in the original chunk that corresponds to an index of {@link #bytes}. */
    int originalIndex(int index) {
        if (charset.equals(UTF_8)) {
            return index;
        }
        ByteBuffer in = original.duplicate();
        CharBuffer out = CharBuffer.allocate(new String(bytes, 0, index, UTF_8).length());
        if (out.hasRemaining()) {
            CharsetDecoder decoder = decoderOf(charset);
            decoder.decode(in, out.limit(out.capacity() - 1), false);
            // The last character is fed byte by byte, or the decoder would consume an escape sequence after it too.
            out.limit(out.capacity());
            for (int end = in.position() + 1; out.hasRemaining() && end <= original.limit(); end++) {
                decoder.decode(in.limit(end), out, isFinal && end == original.limit());
            }
        }
        return in.position();
    }
}
