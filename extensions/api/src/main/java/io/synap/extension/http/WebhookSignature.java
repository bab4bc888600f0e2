package io.synap.extension.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.synap.extension.command.ExtensionRequest;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.Map;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/** Generates secrets and signs requests according to the Standard Webhooks specification. Stateless. */
public final class WebhookSignature {
    private static final String PREFIX = "whsec_";
    private static final String ALGORITHM = "HmacSHA256";
    private static final int KEY_BYTES_MIN = 24;
    private static final int KEY_BYTES_MAX = 64;

    private WebhookSignature() {}

    public static String newSecret() {
        byte[] key = new byte[32];
        new SecureRandom().nextBytes(key);
        return PREFIX + Base64.getEncoder().encodeToString(key);
    }

    /** @throws SynapException INVALID_ARGUMENT */
    public static byte[] key(String secret) {
        String message =
                "secret must be " + PREFIX + " and " + KEY_BYTES_MIN + " to " + KEY_BYTES_MAX + " bytes in Base64";
        byte[] key;
        try {
            key = Base64.getDecoder().decode(secret.startsWith(PREFIX) ? secret.substring(PREFIX.length()) : "");
        } catch (IllegalArgumentException e) {
            throw ExtensionRequest.invalid(message);
        }
        if (key.length < KEY_BYTES_MIN || key.length > KEY_BYTES_MAX) {
            throw ExtensionRequest.invalid(message);
        }
        return key;
    }

    public static Map<String, String> headers(String secret, String id, long seconds, byte[] body) {
        try {
            Mac mac = Mac.getInstance(ALGORITHM);
            mac.init(new SecretKeySpec(key(secret), ALGORITHM));
            mac.update((id + "." + seconds + ".").getBytes(UTF_8));
            return Map.of(
                    "content-type",
                    "application/json",
                    "user-agent",
                    "Synap",
                    "webhook-id",
                    id,
                    "webhook-timestamp",
                    Long.toString(seconds),
                    "webhook-signature",
                    "v1," + Base64.getEncoder().encodeToString(mac.doFinal(body)));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }
}
