package io.synap.extension.text;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.HexFormat;

/** Computes SHA-256 digests. Stateless. */
public final class Sha256 {
    private Sha256() {}

    public static String hex(byte[] bytes) {
        return HexFormat.of().formatHex(of(bytes));
    }

    public static String hex(String text) {
        return hex(text.getBytes(StandardCharsets.UTF_8));
    }

    /** The first 64 bits of the digest. */
    public static long prefix(byte[] bytes) {
        return ByteBuffer.wrap(of(bytes)).getLong();
    }

    /** The Content-Security-Policy hash source for this element text. */
    public static String cspSource(String text) {
        return "'sha256-" + Base64.getEncoder().encodeToString(of(text.getBytes(StandardCharsets.UTF_8))) + "'";
    }

    private static byte[] of(byte[] bytes) {
        try {
            return MessageDigest.getInstance("SHA-256").digest(bytes);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java has SHA-256", e);
        }
    }
}
