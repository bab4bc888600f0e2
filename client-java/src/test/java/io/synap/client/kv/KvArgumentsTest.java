package io.synap.client.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.client.codec.Codec;
import io.synap.client.transport.Caller;
import io.synap.client.transport.StubTransport;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

final class KvArgumentsTest {
    private static final Duration HOUR = Duration.ofHours(1);

    private static final StubTransport TRANSPORT = new StubTransport();
    private static final Kv<String> KV =
            new Kv<>(new Caller(TRANSPORT, Duration.ofSeconds(1), List.of()), Runnable::run, Codec.text());

    static Stream<Arguments> rejectsInvalidArgument() {
        return Stream.of(
                rejectsInvalidArgument("key must not be empty", () -> KV.get("")),
                rejectsInvalidArgument(
                        "key must not be empty", () -> KV.blocking().get("")),
                rejectsInvalidArgument("key must not be empty", () -> KV.set("", "v")),
                rejectsInvalidArgument("key must not be empty", () -> KV.getAll(List.of("a", ""))),
                rejectsInvalidArgument("key must not be empty", () -> KV.deleteAll(List.of(""))),
                rejectsInvalidArgument("key must not be empty", () -> KV.setAll(Map.of("", "v"))),
                rejectsInvalidArgument("pairs must not be empty", () -> KV.setAll(Map.of())),
                rejectsInvalidArgument("pairs must not be empty", () -> KV.setAllIfAbsent(Map.of())),
                rejectsInvalidArgument("from must not be empty", () -> KV.rename("", "b")),
                rejectsInvalidArgument("to must not be empty", () -> KV.copy("a", "")),
                rejectsInvalidArgument(
                        "ttl must be at least 1 millisecond, but is PT0S", () -> KV.set("k", "v", Duration.ZERO)),
                rejectsInvalidArgument(
                        "ttl must be at least 1 millisecond, but is PT-1S",
                        () -> KV.expire("k", Duration.ofSeconds(-1))),
                rejectsInvalidArgument(
                        "ttl must be at least 1 millisecond, but is PT0.0009S",
                        () -> KV.getAndExpire("k", Duration.ofNanos(900_000))),
                rejectsInvalidArgument(
                        "ttl is too long: " + Duration.ofSeconds(Long.MAX_VALUE),
                        () -> SetOptions.NONE.ttl(Duration.ofSeconds(Long.MAX_VALUE))),
                rejectsInvalidArgument(
                        "deadline must be after 1970, but is 1970-01-01T00:00:00Z",
                        () -> KV.expireAt("k", Instant.EPOCH)),
                rejectsInvalidArgument(
                        "deadline is too far in the future: " + Instant.MAX,
                        () -> SetOptions.NONE.expireAt(Instant.MAX)),
                rejectsInvalidArgument("version must not be negative, but is -1", () -> SetOptions.NONE.ifVersion(-1)),
                rejectsInvalidArgument("version must be at least 1, but is 0", () -> KV.deleteIfVersion("k", 0)),
                rejectsInvalidArgument("amount must be finite, but is NaN", () -> KV.incrementFloat("k", Double.NaN)),
                rejectsInvalidArgument(
                        "offset must not be negative, but is -1", () -> KV.setRange("k", -1, new byte[1])),
                rejectsInvalidArgument("prefix must not be empty", () -> ScanQuery.prefix("")),
                rejectsInvalidArgument("glob must not be empty", () -> ScanQuery.matching("")),
                rejectsInvalidArgument("pageKeys must be at least 1, but is 0", () -> ScanQuery.ALL.pageKeys(0)),
                rejectsInvalidArgument("patterns must not be empty; use * for all keys", KV::watch),
                rejectsInvalidArgument("pattern must not be empty", () -> KV.watch("a", "")),
                rejectsInvalidArgument(
                        "buffer must be at least 1, but is 0",
                        () -> KeyWatch.of("a").buffer(0)),
                rejectsInvalidArgument(
                        "cursor must not be empty", () -> KeyWatch.of("a").after("")),
                rejectsInvalidArgument(
                        "afterVersion requires exactly one key, not [a, b]",
                        () -> KeyWatch.of("a", "b").afterVersion(1)));
    }

    private static Arguments rejectsInvalidArgument(String message, ThrowingCallable call) {
        return Arguments.of(message, call);
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource
    void rejectsInvalidArgument(String message, Object call) {
        assertThatThrownBy((ThrowingCallable) call)
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage(message);
        assertThat(TRANSPORT.sent()).isEmpty();
    }

    /** A null argument is named in the exception, and nothing is sent. */
    @Test
    @SuppressWarnings("NullAway") // The test passes null on purpose.
    void nullArgumentThrowsWithParameterName() {
        Map<String, ThrowingCallable> calls = Map.of(
                "key", () -> KV.get(null),
                "value", () -> KV.set("k", null),
                "keys", () -> KV.getAll(null),
                "ttl", () -> KV.set("k", "v", (Duration) null),
                "deadline", () -> KV.expireAt("k", null),
                "amount", () -> KV.incrementFloat("k", (BigDecimal) null),
                "part", () -> KV.setRange("k", 0, null),
                "from", () -> KV.rename(null, "b"),
                "to", () -> KV.rename("a", null));
        calls.forEach((name, call) -> assertThatThrownBy(call)
                .isInstanceOf(NullPointerException.class)
                .hasMessage(name));
        assertThatThrownBy(() -> KV.deleteAll(Arrays.asList("a", null)))
                .isInstanceOf(NullPointerException.class)
                .hasMessage("key");
        assertThat(TRANSPORT.sent()).isEmpty();
    }

    @Test
    void codecExceptionWhileEncodingAValueIsThrownToTheCaller() {
        Codec<String> shy = new Codec<>() {
            @Override
            public byte[] encode(String value) {
                throw new IllegalStateException("not today");
            }

            @Override
            public String decode(byte[] bytes) {
                return "";
            }
        };
        Kv<String> kv = new Kv<>(new Caller(TRANSPORT, HOUR, List.of()), Runnable::run, shy);
        assertThatThrownBy(() -> kv.set("k", "v"))
                .isInstanceOf(IllegalStateException.class)
                .hasMessage("not today");
    }
}
