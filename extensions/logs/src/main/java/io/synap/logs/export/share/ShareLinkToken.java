package io.synap.logs.export.share;

import io.synap.extension.text.Sha256;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.HexFormat;

/**
 * The secret in a share link's URL path. Only its hash is stored. The link id is a prefix of that hash, so neither the
 * id nor lookup timing leaks the token. Immutable.
 */
final class ShareLinkToken {
    private static final int RANDOM_BYTES = 24;
    private static final int ID_CHARS = 16;

    private final String text;
    private final String hash;

    ShareLinkToken(String text) {
        this.text = text;
        this.hash = Sha256.hex(text);
    }

    /**
     * Generates a token. The encoding is hexadecimal, because chat clients treat - and _ as markup or as the end of a
     * URL.
     */
    static ShareLinkToken random() {
        byte[] bytes = new byte[RANDOM_BYTES];
        new SecureRandom().nextBytes(bytes);
        return new ShareLinkToken(HexFormat.of().formatHex(bytes));
    }

    String path() {
        return "/shared/" + text;
    }

    String hash() {
        return hash;
    }

    String id() {
        return hash.substring(0, ID_CHARS);
    }

    /** Compares in constant time. */
    boolean matches(ShareLink link) {
        return MessageDigest.isEqual(
                hash.getBytes(StandardCharsets.UTF_8), link.tokenHash().getBytes(StandardCharsets.UTF_8));
    }
}
