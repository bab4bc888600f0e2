package io.synap.server.transport.resp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A request can be larger than the heap, so a command copies only a bounded part of it there. */
@Timeout(60)
final class OversizedArgumentsTest {
    private static final RespTestServer SERVER = RespTestServer.start();

    @AfterAll
    static void stop() {
        SERVER.close();
    }

    private static String call(String command, List<String> rest) throws IOException {
        List<String> words = new ArrayList<>(List.of(command.split(" ", -1)));
        words.addAll(rest);
        try (RawRespConnection client = new RawRespConnection(SERVER.port())) {
            client.call("XGROUP", "CREATE", "room", "group", "0", "MKSTREAM");
            client.call("HSET", "hash", "field", "value");
            return client.call(words.toArray(String[]::new));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"AUTH user", "KEYS", "HSCAN hash 0 MATCH", "SUBSCRIBE", "UNSUBSCRIBE"})
    void oversizedTextArgumentIsRejected(String command) throws IOException {
        assertThat(call(command, List.of("x".repeat(16 << 20)))).startsWith("-LIMITREACHED the names");
    }

    @ParameterizedTest
    @ValueSource(strings = {"INFO", "XCLAIM room group consumer 0"})
    void tooManyTextArgumentsAreRejected(String command) throws IOException {
        assertThat(call(command, Collections.nCopies(400_000, "1"))).startsWith("-LIMITREACHED the names");
    }

    @Test
    void claimThatIsAcceptedCannotReachTheLimitInALaterStep() throws IOException {
        String room = "r".repeat(500);
        var _ = call("XGROUP CREATE " + room + " group 0 MKSTREAM", List.of());
        // The ids leave space for one copy of the name.
        List<String> ids = Collections.nCopies(342_380, "1");

        assertThat(call("XCLAIM " + room + " group consumer 0", ids)).startsWith("*0");
    }

    @ParameterizedTest
    @ValueSource(strings = {"XPENDING room", "XINFO CONSUMERS room"})
    void errorReplyTruncatesAOneMegabyteArgumentInsteadOfEchoingItInFull(String command) throws IOException {
        assertThat(call(command, List.of("x".repeat(1 << 20))).length()).isLessThan(70_000);
    }

    @Test
    void clientThatKeepsSendingAfterASyntaxErrorIsDisconnected() throws IOException {
        try (RawRespConnection client = new RawRespConnection(SERVER.port())) {
            client.send("*x\r\n");
            assertThat(client.reply()).startsWith("-ERR Protocol error");
            String garbage = "x".repeat(1 << 20);
            assertThatThrownBy(() -> {
                        for (int i = 0; i < 256; i++) {
                            client.send(garbage);
                        }
                    })
                    .isInstanceOf(SocketException.class);
        }
    }

    @Test
    void configGetRejectsTooManyOrTooLongPatterns() throws IOException {
        assertThat(call("CONFIG GET", Collections.nCopies(1000, "maxclients"))).startsWith("*2\r\n");
        assertThat(call("CONFIG GET", Collections.nCopies(1001, "*"))).startsWith("-LIMITREACHED CONFIG GET");
        assertThat(call("CONFIG GET", List.of("*[" + "x".repeat(1 << 16)))).startsWith("-LIMITREACHED CONFIG GET");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "HSCAN long-hash 0 MATCH",
                "SSCAN long-set 0 MATCH",
                "ZSCAN long-zset 0 MATCH",
                "SCAN 0 COUNT 1000 MATCH",
                "KEYS"
            })
    void globPatternWithExcessiveBacktrackingIsRejected(String command) throws IOException {
        String name = "a".repeat(20_000);
        call("HSET long-hash", List.of(name, "value"));
        call("SADD long-set", List.of(name));
        call("ZADD long-zset 1", List.of(name));
        call("SET", List.of(name, "value"));

        assertThat(call(command, List.of("*" + "a".repeat(10_000) + "b*")))
                .startsWith("-ERR the pattern is too complex");
        assertThat(call(command, List.of("*" + "a".repeat(500) + "b*"))).endsWith("*0\r\n");
        assertThat(call(command, List.of("*" + "a".repeat(10_000) + "*"))).contains(name);
    }

    @ParameterizedTest
    @ValueSource(strings = {" flags=no-writes", ",no-writes"})
    void evalRejectsAScriptWhoseShebangLineHasTooManyFlags(String word) throws IOException {
        String script = "#!lua flags=no-writes%s\nreturn 1";
        assertThat(call("EVAL", List.of(script.formatted(word.repeat(10)), "0")))
                .isEqualTo(":1\r\n");
        assertThat(call("EVAL", List.of(script.formatted(word.repeat(200)), "0")))
                .startsWith("-ERR Unexpected flag");
    }
}
