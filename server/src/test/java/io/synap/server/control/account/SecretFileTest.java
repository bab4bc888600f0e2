package io.synap.server.control.account;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SecretFileTest {
    private static final int CHARS_MIN = 32;

    /** The file is empty, truncated, zeroed, or not text. */
    @ParameterizedTest
    @CsvSource({"97, 0", "97, 20", "0, 44", "225, 44"})
    void corruptSecretFileIsRegeneratedAndTheNewSecretIsThenReused(int character, int count, @TempDir Path folder)
            throws IOException {
        Path file = folder.resolve("secret");
        Files.writeString(file, Character.toString(character).repeat(count), StandardCharsets.ISO_8859_1);

        String secret = SecretFile.readOrCreate(file, CHARS_MIN, new SecureRandom());

        assertThat(secret).matches("[\\w-]{43}");
        assertThat(SecretFile.readOrCreate(file, CHARS_MIN, new SecureRandom())).isEqualTo(secret);
    }
}
