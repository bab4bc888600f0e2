package io.synap.server.data.script;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.transport.resp.RedisComparisonFixture;
import io.synap.server.transport.resp.RedisComparisonTest;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares the replies of scripts and functions with Redis. */
@Tag("ci")
class ScriptComparisonTest {
    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void scriptAndFunctionRepliesMatchRedis(int version) throws IOException {
        List<List<String>> commands = new ArrayList<>(RedisComparisonTest.script("/resp/scripts.txt"));
        try (InputStream in = Objects.requireNonNull(getClass().getResourceAsStream("/resp/scripts.lua"))) {
            new String(in.readAllBytes(), StandardCharsets.US_ASCII)
                    .lines()
                    .forEach(line -> commands.add(List.of("EVAL", line, "2", "a", "b", "x", "12")));
        }
        SoftAssertions all = new SoftAssertions();
        try (RedisComparisonFixture peers = RedisComparisonFixture.redis(version)) {
            for (List<String> each : commands) {
                String[] command = each.toArray(String[]::new);
                all.assertThat(peers.ours().call(command))
                        .as("%s", each)
                        .isEqualTo(peers.theirs().call(command));
            }
        }
        all.assertAll();
    }

    @Test
    void functionDumpsAreInterchangeableWithRedis() throws IOException {
        try (RedisComparisonFixture peers = RedisComparisonFixture.redis(2)) {
            peers.same(
                    "FUNCTION",
                    "LOAD",
                    "REPLACE",
                    "#!lua name=d\nredis.register_function('seven', function() return 7 end)");
            String ours = payload(peers.ours().call("FUNCTION", "DUMP"));
            String theirs = payload(peers.theirs().call("FUNCTION", "DUMP"));
            peers.same("FUNCTION", "RESTORE", theirs);
            peers.same("FUNCTION", "FLUSH");
            peers.ours().call("FUNCTION", "RESTORE", theirs);
            peers.theirs().call("FUNCTION", "RESTORE", ours);
            assertThat(peers.same("FCALL", "seven", "0")).isEqualTo(":7\r\n");
            peers.same("FUNCTION", "FLUSH");
        }
    }

    private static String payload(String bulk) {
        return bulk.substring(bulk.indexOf('\n') + 1, bulk.length() - 2);
    }
}
