package io.synap.client.wire;

import io.synap.client.error.SynapClientException;
import io.synap.protocol.error.ErrorCode;
import java.nio.charset.StandardCharsets;

/** Encodes text as UTF-8, which cannot represent an unpaired surrogate. Stateless. */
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

    /** Replaces unpaired surrogates by question marks, for diagnostic text that must not be refused. */
    public static String wellFormed(String text) {
        return new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.UTF_8);
    }
}
