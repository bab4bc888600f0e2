package io.synap.client.codec;

import io.synap.client.error.ClientFault;
import io.synap.client.error.SynapClientException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Decodes values with the application's codec. Stateless. */
public final class Decoding {
    private Decoding() {}

    /**
     * Decodes the bytes.
     *
     * @param what a description for the error message, such as "the value of 'k'"
     * @throws SynapClientException CODEC_FAILED if the codec throws anything or returns null
     */
    public static <T> T decode(Codec<T> codec, byte[] bytes, Supplier<String> what) {
        @Nullable T value;
        try {
            value = codec.decode(bytes);
        } catch (Throwable e) {
            if (e instanceof SynapClientException known && known.is(ClientFault.CODEC_FAILED)) {
                throw known;
            }
            String message = e.getMessage();
            throw unreadable(what, message == null ? e.toString() : message, e);
        }
        if (value == null) {
            throw unreadable(what, "the codec returned null", null);
        }
        return value;
    }

    private static SynapClientException unreadable(Supplier<String> what, String why, @Nullable Throwable cause) {
        return SynapClientException.of(ClientFault.CODEC_FAILED, what.get() + " cannot be decoded: " + why, cause);
    }
}
