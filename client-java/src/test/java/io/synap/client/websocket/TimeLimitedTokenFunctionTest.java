package io.synap.client.websocket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class TimeLimitedTokenFunctionTest {
    @Test
    void callThatIgnoresInterruptsIsAbandoned() {
        CompletableFuture<String> token = new CompletableFuture<>();
        TimeLimitedTokenFunction function = new TimeLimitedTokenFunction(token::join, Duration.ofSeconds(3));

        assertThatThrownBy(function::get).hasMessageContaining("has not returned within 3 s");

        token.complete("late");
        assertThat(function.get()).isEqualTo("late");
    }
}
