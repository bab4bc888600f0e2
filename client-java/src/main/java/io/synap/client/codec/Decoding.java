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
     * @param description names the value in the error message, such as "the value of 'k'"
     * @throws SynapClientException CODEC_FAILED if the codec throws anything or returns null
     */
    public static <T> T decode(Codec<T> codec, byte[] bytes, Supplier<String> description) {
        @Nullable T value;
        try {
            value = codec.decode(bytes);
        } catch (Throwable e) {
            if (e instanceof SynapClientException clientError && clientError.is(ClientFault.CODEC_FAILED)) {
                throw clientError;
            }
            String message = e.getMessage();
            throw codecFailure(description, message == null ? e.toString() : message, e);
        }
        if (value == null) {
            throw codecFailure(description, "the codec returned null", null);
        }
        return value;
    }

    private static SynapClientException codecFailure(
            Supplier<String> description, String reason, @Nullable Throwable cause) {
        return SynapClientException.of(
                ClientFault.CODEC_FAILED, description.get() + " cannot be decoded: " + reason, cause);
    }
}
