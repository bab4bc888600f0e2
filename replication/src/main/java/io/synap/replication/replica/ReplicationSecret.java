package io.synap.replication.replica;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.function.Supplier;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * The secret that a primary and its replicas share. Each side proves that it knows the secret by an HMAC over both
 * sides' nonces, so the secret itself is never sent. Thread-safe.
 */
public final class ReplicationSecret {
    /** The refusal message of a server that has accounts but no secret. */
    public static final String REQUIRED =
            "it has accounts, so replicas need a secret: set the same replication.secret_file for both";

    private static final String ALGORITHM = "HmacSHA256";

    private final Supplier<String> text;
    private final boolean isToken;

    /** @param text can be empty, for servers that only programs on the same machine can reach */
    public ReplicationSecret(String text) {
        this(() -> text, /* isToken= */ false);
    }

    private ReplicationSecret(Supplier<String> text, boolean isToken) {
        this.text = text;
        this.isToken = isToken;
    }

    /** Returns this secret or, if it is empty, a secret based on the token that cluster members exchange by RPC. */
    public ReplicationSecret orToken(Supplier<String> token) {
        return text.get().isEmpty() ? new ReplicationSecret(token, /* isToken= */ true) : this;
    }

    boolean isToken() {
        return isToken;
    }

    /** Computes the HMAC of a role and two nonces, which proves knowledge of the secret. */
    public byte[] proof(String role, byte[] firstNonce, byte[] secondNonce) {
        try {
            Mac mac = Mac.getInstance(ALGORITHM);
            mac.init(new SecretKeySpec(("synap " + text.get()).getBytes(StandardCharsets.UTF_8), ALGORITHM));
            mac.update(role.getBytes(StandardCharsets.US_ASCII));
            mac.update(firstNonce);
            return mac.doFinal(secondNonce);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every Java platform has " + ALGORITHM, e);
        }
    }

    /**
     * Verifies the primary's proof for this server's nonce.
     *
     * @throws IOException if the primary does not know the secret
     */
    void checkPrimary(byte[] proof, byte[] nonce, byte[] challenge) throws IOException {
        if (nonce.length == 0 || !isValidProof(proof, "primary", nonce, challenge)) {
            throw new IOException("it does not know the secret of replication.secret_file");
        }
    }

    boolean isValidProof(byte[] proof, String role, byte[] firstNonce, byte[] secondNonce) {
        return MessageDigest.isEqual(proof, proof(role, firstNonce, secondNonce));
    }
}
