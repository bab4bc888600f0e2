package io.synap.client.wire;

import io.synap.client.error.SynapClientException;
import io.synap.protocol.error.ErrorCode;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** Converts between text and UTF-8, and refuses what the conversion would change. Stateless. */
public final class Utf8Text {
    private Utf8Text() {}

    /**
     * Encodes text that must be read back equal.
     *
     * @throws SynapClientException INVALID_ARGUMENT, as from the server, if it contains an unpaired surrogate
     */
    public static byte[] encode(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (Character.isSurrogate(text.charAt(i))) {
                if (Character.isBmpCodePoint(text.codePointAt(i))) {
                    throw SynapClientException.ofServer(
                            ErrorCode.INVALID_ARGUMENT.name(), "the text contains an unpaired surrogate at index " + i);
                }
                i++;
            }
        }
        return text.getBytes(StandardCharsets.UTF_8);
    }

    /** @throws IllegalArgumentException if the bytes are not UTF-8 */
    public static String decode(byte[] bytes) {
        String text = new String(bytes, StandardCharsets.UTF_8);
        // The constructor replaces invalid bytes by U+FFFD, which valid text can contain too.
        if (text.indexOf('\uFFFD') >= 0 && !Arrays.equals(text.getBytes(StandardCharsets.UTF_8), bytes)) {
            throw new IllegalArgumentException("it is not UTF-8 text; read it with Codec.bytes()");
        }
        return text;
    }

    /** Replaces unpaired surrogates by question marks, for diagnostic text that must not be refused. */
    public static String wellFormed(String text) {
        return new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.UTF_8);
    }
}
