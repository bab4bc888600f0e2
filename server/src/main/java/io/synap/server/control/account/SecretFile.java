package io.synap.server.control.account;

import io.synap.protocol.file.DurableRename;
import io.synap.protocol.file.OwnerOnlyFiles;
import io.synap.protocol.text.TextEncoding;
import java.io.CharConversionException;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.SecureRandom;
import java.util.Base64;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads and writes files that contain only a secret, such as Docker or Kubernetes secrets. Stateless. */
public final class SecretFile {
    private static final Logger LOG = LoggerFactory.getLogger(SecretFile.class);
    private static final int RANDOM_BYTES = 32;
    private static final int BYTES_MAX = 4096;

    private SecretFile() {}

    /**
     * Reads a secret without a byte-order mark, and without the line feed at its end.
     *
     * @throws IOException if the file cannot be read, or the secret has too few characters
     */
    public static String read(Path file, int charsMin) throws IOException {
        if (!Files.isReadable(file)) {
            throw new IOException("the file " + file + " with a secret does not exist, or may not be read");
        }
        return checked(TextEncoding.readSecret(file, BYTES_MAX), charsMin, file.toString());
    }

    /**
     * Returns a secret without the line feed at its end.
     *
     * @param source for the error message
     * @throws IOException if the secret has too few characters
     */
    public static String checked(String content, int charsMin, String source) throws IOException {
        String secret = withoutLineEnd(content);
        if (secret.length() < charsMin) {
            throw new IOException("the secret in " + source + " has less than " + charsMin + " characters");
        }
        return secret;
    }

    /** Reads the secret from a file. If the file is missing or damaged, a random secret is written first. */
    public static String readOrCreate(Path file, int charsMin, SecureRandom random) throws IOException {
        if (!Files.exists(file)) {
            write(file, random(random));
        } else if (Files.isReadable(file) && isDamaged(file, charsMin)) {
            LOG.warn("the secret in {} is damaged or has less than {} characters, and is replaced", file, charsMin);
            write(file, random(random));
        }
        return read(file, charsMin);
    }

    /**
     * Whether the secret is too short, is not text, or contains zero bytes. A zeroed file would be a guessable secret.
     */
    private static boolean isDamaged(Path file, int charsMin) throws IOException {
        try {
            String secret = withoutLineEnd(TextEncoding.readSecret(file, BYTES_MAX));
            return secret.length() < charsMin || secret.indexOf(0) >= 0;
        } catch (CharConversionException _) {
            return true;
        }
    }

    private static String withoutLineEnd(String content) {
        return content.replaceFirst("\\r?\\n?$", "");
    }

    /** Replaces the file atomically. Only its owner can read it. */
    static void write(Path file, String secret) throws IOException {
        Path unfinished = file.resolveSibling(file.getFileName() + ".writing");
        Files.deleteIfExists(unfinished);
        try (FileChannel channel =
                OwnerOnlyFiles.open(unfinished, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            channel.write(StandardCharsets.UTF_8.encode(secret + "\n"));
            channel.force(true);
        }
        DurableRename.replace(unfinished, file);
    }

    /** Generates a random secret of letters, digits, dashes and underscores. */
    public static String random(SecureRandom random) {
        byte[] bytes = new byte[RANDOM_BYTES];
        random.nextBytes(bytes);
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
    }
}
