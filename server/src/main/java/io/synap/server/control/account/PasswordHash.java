package io.synap.server.control.account;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.bouncycastle.crypto.generators.Argon2BytesGenerator;
import org.bouncycastle.crypto.params.Argon2Parameters;

/**
 * Hashes passwords with Argon2id (RFC 9106), in the standard PHC string format:
 * {@code $argon2id$v=19$m=7168,t=5,p=1$SALT$HASH}. Thread-safe. One hash takes about 50 ms of CPU time and 7 MiB of
 * memory.
 */
final class PasswordHash {
    record Cost(int memoryKib, int rounds) {}

    private static final int LANES = 1;
    private static final int SALT_BYTES = 16;
    private static final int HASH_BYTES = 32;
    private static final Pattern PHC_FORMAT =
            Pattern.compile("\\$argon2id\\$v=19\\$m=(\\d{1,7}),t=(\\d{1,3}),p=(\\d{1,2})\\$([\\w+/]+)\\$([\\w+/]+)");

    /** The cost with which passwords are hashed. Only tests change it; it is deliberately not a setting. */
    static volatile Cost cost = new Cost(7 * 1024, 5);

    private PasswordHash() {}

    /**
     * Returns a hash that matches no password. Logins of unknown users are checked against it, so that they take as
     * long as real ones.
     */
    static String dummyHash() {
        return toPhcString(cost, new byte[SALT_BYTES], new byte[HASH_BYTES]);
    }

    static String of(String password, SecureRandom random) {
        byte[] salt = new byte[SALT_BYTES];
        random.nextBytes(salt);
        Cost used = cost;
        return toPhcString(used, salt, hash(password, used.memoryKib(), used.rounds(), LANES, salt, HASH_BYTES));
    }

    /** Whether this is the hash of the password. */
    static boolean matches(String hash, String password) {
        Matcher parts = PHC_FORMAT.matcher(hash);
        if (!parts.matches()) {
            throw new IllegalArgumentException("a stored password has an unknown form");
        }
        byte[] expected = Base64.getDecoder().decode(parts.group(5));
        byte[] actual = hash(
                password,
                Integer.parseInt(parts.group(1)),
                Integer.parseInt(parts.group(2)),
                Integer.parseInt(parts.group(3)),
                Base64.getDecoder().decode(parts.group(4)),
                expected.length);
        return MessageDigest.isEqual(expected, actual);
    }

    private static byte[] hash(String password, int memoryKib, int rounds, int lanes, byte[] salt, int bytes) {
        Argon2BytesGenerator generator = new Argon2BytesGenerator();
        generator.init(new Argon2Parameters.Builder(Argon2Parameters.ARGON2_id)
                .withVersion(Argon2Parameters.ARGON2_VERSION_13)
                .withMemoryAsKB(memoryKib)
                .withIterations(rounds)
                .withParallelism(lanes)
                .withSalt(salt)
                .build());
        byte[] hash = new byte[bytes];
        generator.generateBytes(password.getBytes(StandardCharsets.UTF_8), hash);
        return hash;
    }

    private static String toPhcString(Cost used, byte[] salt, byte[] hash) {
        Base64.Encoder encoder = Base64.getEncoder().withoutPadding();
        return "$argon2id$v=19$m=%d,t=%d,p=%d$%s$%s"
                .formatted(
                        used.memoryKib(),
                        used.rounds(),
                        LANES,
                        encoder.encodeToString(salt),
                        encoder.encodeToString(hash));
    }
}
