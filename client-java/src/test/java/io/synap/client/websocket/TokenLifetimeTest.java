package io.synap.client.websocket;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Base64;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how the lifetime of a token is read. The conformance suite tests the renewal itself. */
final class TokenLifetimeTest {
    @ParameterizedTest
    @CsvSource({"600, 300", "7200, 900", "-7200, 900"})
    void ageOfATokenCountsUnlessTheLocalClockIsWrong(long ageSeconds, long expected) {
        long issued = Instant.now().getEpochSecond() - ageSeconds;
        String claims = "{\"act\":{\"exp\":1},\"iat\":" + issued + ",\"exp\":" + (issued + 900) + ".5}";
        String token = "e30." + Base64.getUrlEncoder().encodeToString(claims.getBytes(StandardCharsets.UTF_8)) + ".x";
        assertThat(TokenRenewal.secondsLeft(token).orElseThrow()).isBetween(expected - 60, expected);
    }

    @ParameterizedTest
    @ValueSource(strings = {"key", "a.b.c", "a.e30.c", "a..c", "a.$$.c"})
    void apiKeyHasNoLifetime(String key) {
        assertThat(TokenRenewal.secondsLeft(key)).isEmpty();
    }
}
