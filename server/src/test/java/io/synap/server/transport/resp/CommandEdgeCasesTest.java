package io.synap.server.transport.resp;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.testkit.RespClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Commands on deleted events, expired keys and extreme numbers. */
@Timeout(120)
final class CommandEdgeCasesTest {
    @SuppressWarnings("NullAway.Init") // Set before all tests.
    private static LogServerFixture server;

    @BeforeAll
    static void start(@TempDir Path folder) {
        server = LogServerFixture.start(
                "resp.enabled=true",
                "resp.port=0",
                "persistence.enabled=true",
                "persistence.dir=" + folder,
                "persistence.segment_bytes=1mb");
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    /** Each line is a command, optionally followed by an arrow and its reply. */
    private static void talk(String script) throws IOException {
        try (RespClient client = new RespClient(server.server().respPort())) {
            for (String line : script.lines().toList()) {
                String[] parts = line.split(" -> ", 2);
                Object reply = client.call(parts[0].split(" ", -1));
                if (parts.length == 2) {
                    assertThat(String.valueOf(reply)).as(line).isEqualTo(parts[1]);
                }
            }
        }
    }

    @Test
    void xreadAndXclaimSkipDeletedStreamEntries() throws IOException {
        talk("""
            XADD s 1-1 f a
            XADD s 1700000000000-0 f b
            XGROUP CREATE s g 0
            XREADGROUP GROUP g a STREAMS s >
            XADD s 1700000000000-1 f c
            XDEL s 1700000000000-1 -> 1
            XREAD BLOCK 1 STREAMS s 1700000000000-0 -> null
            XTRIM s MINID 1700000000000 -> 1
            XCLAIM s g b 0 1-1 1700000000000-0 -> [[1700000000000-0, [f, b]]]
            XACK s g 1-1 -> 0
            """);
        String last = "/api/v1/streams/s/events?from=last";
        assertThat(server.get(last).ok().findValuesAsText("stream_id")).containsExactly("1700000000000-0");
        talk("XTRIM s MAXLEN 0 -> 1");
        assertThat(server.get(last).ok().findValuesAsText("stream_id")).isEmpty();
    }

    @Test
    void randomkeyAndWatchTreatAnExpiredKeyAsMissing() throws IOException {
        talk("""
            SELECT 1 -> OK
            SET k v PX 1 -> OK
            BLPOP none 0.005 -> null
            CLIENT PAUSE 3600000 WRITE -> OK
            RANDOMKEY -> null
            CLIENT UNPAUSE
            WATCH k
            MULTI
            INCR k
            EXEC -> [1]
            """);
    }

    @Test
    void extremeNumericArgumentsGiveTheSameResultsAsInRedis() throws IOException {
        talk("""
            MULTI
            EVAL redis.call('MSET','a',2^53-1,'b',1e9,cjson.decode(ARGV[1])[1],ARGV[2]) 0 ["c"] 12345678901234567890
            EXEC
            MGET a b c -> [9007199254740991, 1000000000, 12345678901234567890]
            GETRANGE a -200 -100 -> 9
            ZADD z -inf m
            ZUNIONSTORE u 1 z WEIGHTS 0
            ZSCORE u m -> 0
            """);
    }

    @Test
    void changeFeedReturnsEveryKeyOfAnMsetEvenWithAPageSizeOfOne() throws IOException {
        String path = "/api/v1/changes?match=feed*&limit=1&cursor=";
        String cursor =
                server.get("/api/v1/changes").ok().at("/metadata/cursor").asText();
        talk("MSET feed1 v feed2 v feed3 v -> OK");
        List<String> names = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            JsonNode page = server.get(path + cursor).ok();
            names.addAll(page.findValuesAsText("name"));
            cursor = page.at("/metadata/cursor").asText();
        }
        assertThat(names).containsExactlyInAnyOrder("feed1", "feed2", "feed3");
    }
}
