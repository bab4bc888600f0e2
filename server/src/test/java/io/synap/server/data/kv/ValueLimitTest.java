package io.synap.server.data.kv;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.extension.LogServerFixture;
import io.synap.server.testkit.RespClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A command of several operations changes nothing if one of its values exceeds {@code limits.value_bytes_max}. */
final class ValueLimitTest {
    private static final String LARGE = "x".repeat(2000);

    @TempDir
    Path data;

    private LogServerFixture start(String limit) {
        return LogServerFixture.start(
                "persistence.enabled=true",
                "persistence.dir=" + data,
                "resp.enabled=true",
                "resp.port=0",
                "limits.value_bytes_max=" + limit);
    }

    @Test
    void movingKeyFailsWithoutDataLossIfSizeLimitWasLoweredBelowItsValue() throws IOException {
        try (LogServerFixture server = start("auto");
                RespClient redis = new RespClient(server.server().respPort())) {
            assertThat(redis.call("MSET", "renamed", LARGE, "moved", LARGE, "copied", LARGE))
                    .isEqualTo("OK");
            assertThat(redis.call("RPUSH", "list", "small", LARGE)).isEqualTo(2L);
            assertThat(redis.call("SADD", "set", LARGE)).isEqualTo(1L);
        }
        try (LogServerFixture server = start("1kb");
                RespClient redis = new RespClient(server.server().respPort())) {
            for (String command : List.of("RENAME renamed a", "MOVE moved 1", "COPY copied b", "MOVE list 1")) {
                String[] words = command.split(" ", -1);
                assertThat(String.valueOf(redis.call(words))).as(command).contains("limits.value_bytes_max");
                assertThat(redis.call("EXISTS", words[1])).as(command).isEqualTo(1L);
            }
            for (List<String> replacement : List.of(
                    List.of("SUNIONSTORE", "room", "set"),
                    List.of("BITOP", "NOT", "room", "copied"),
                    List.of("EVAL", "return redis.call('SET', 'room', string.rep('x', 2000))", "0"))) {
                redis.call("XADD", "room", "*", "field", "value");
                assertThat(String.valueOf(redis.call(replacement.toArray(String[]::new))))
                        .as(replacement.getFirst())
                        .contains("limits.value_bytes_max");
                assertThat(redis.call("TYPE", "room"))
                        .as(replacement.getFirst())
                        .isEqualTo("stream");
            }
            String both = """
                {"command": "kv.mset", "payload": {"pairs": {"first": "small", "second": "%s"}}}\
                """.formatted(LARGE);
            assertThat(server.post("/api/v1/command", both).text()).contains("VALUE_TOO_LARGE");
            assertThat(redis.call("EXISTS", "first", "second")).isEqualTo(0L);

            assertThat(redis.call("BITFIELD copied INCRBY u8 #0 1 INCRBY u8 #1999 1".split(" ", -1)))
                    .isEqualTo(List.of((long) 'y', (long) 'y'));
            assertThat(String.valueOf(redis.call("BITFIELD copied SET u8 #0 0 SET u8 #2000 1".split(" ", -1))))
                    .contains("limits.value_bytes_max");
            assertThat(redis.call("GET", "copied")).isEqualTo("y" + "x".repeat(1998) + "y");
        }
    }
}
