package io.synap.replication.replica;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.function.Supplier;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * The secret that a primary and its replicas share. Each proves that it knows it by an HMAC over random numbers of both, so
 * the secret itself is never sent. Thread-safe.
 */
public final class ReplicationSecret {
    /** Why a server with accounts and without a secret refuses a replica. */
    public static final String REQUIRED =
            "it has accounts, so replicas need a secret: set the same replication.secret_file for both";

    private static final String ALGORITHM = "HmacSHA256";

    private final Supplier<String> text;
    private final boolean isToken;

    /** @param text can be empty, for servers that only programs on the same machine can reach */
    public ReplicationSecret(String text) {
        this(() -> text, false);
    }

    private ReplicationSecret(Supplier<String> text, boolean isToken) {
        this.text = text;
        this.isToken = isToken;
    }

    /** This secret; if it is empty, the token that the members of a cluster get from each other by RPC. */
    public ReplicationSecret orToken(Supplier<String> token) {
        return text.get().isEmpty() ? new ReplicationSecret(token, true) : this;
    }

    boolean isToken() {
        return isToken;
    }

    /** Bytes that only those can know who know the secret. */
    public byte[] proof(String role, byte[] first, byte[] second) {
        try {
            Mac mac = Mac.getInstance(ALGORITHM);
            mac.init(new SecretKeySpec(("synap " + text.get()).getBytes(StandardCharsets.UTF_8), ALGORITHM));
            mac.update(role.getBytes(StandardCharsets.US_ASCII));
            mac.update(first);
            return mac.doFinal(second);
        } catch (GeneralSecurityException missing) {
            throw new IllegalStateException("every Java platform has " + ALGORITHM, missing);
        }
    }

    /** @throws IOException unless the other server has proved that it knows the secret, for the nonce of this one */
    void checkPrimary(byte[] proof, byte[] nonce, byte[] challenge) throws IOException {
        if (nonce.length == 0 || !proves(proof, "primary", nonce, challenge)) {
            throw new IOException("it does not know the secret of replication.secret_file");
        }
    }

    boolean proves(byte[] proof, String role, byte[] first, byte[] second) {
        return MessageDigest.isEqual(proof, proof(role, first, second));
    }
}
