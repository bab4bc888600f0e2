package io.synap.server.control.account;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.HexFormat;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/** Fast hashes, for secrets that are random or stay in memory. Thread-safe, no state. */
final class SecretHashes {
    private static final String MAC = "HmacSHA256";
    private static final int FINGERPRINT_CHARS = 16;

    private SecretHashes() {}

    /** SHA-256 in hexadecimal. */
    static String sha256(String text) {
        try {
            byte[] hash = MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8));
            return HexFormat.of().formatHex(hash);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every Java has SHA-256", e);
        }
    }

    /** Returns a truncated SHA-256 hash, which detects a change of a random secret without revealing it. */
    static String fingerprint(String text) {
        return sha256(text).substring(0, FINGERPRINT_CHARS);
    }

    /** HMAC with SHA-256, in hexadecimal. */
    static String hmac(byte[] key, String text) {
        try {
            Mac mac = Mac.getInstance(MAC);
            mac.init(new SecretKeySpec(key, MAC));
            return HexFormat.of().formatHex(mac.doFinal(text.getBytes(StandardCharsets.UTF_8)));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every Java has " + MAC, e);
        }
    }

    static boolean areEqual(String first, String second) {
        return MessageDigest.isEqual(first.getBytes(StandardCharsets.UTF_8), second.getBytes(StandardCharsets.UTF_8));
    }
}
