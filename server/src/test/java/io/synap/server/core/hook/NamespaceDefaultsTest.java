package io.synap.server.core.hook;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.extension.http.WebhookSignature;
import io.synap.server.config.SynapConfig;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.lifecycle.SynapServer;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.RespClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
class NamespaceDefaultsTest {
    private static final String NAMESPACES = "realtime.namespaces={'a:': {history: 2, retention_seconds: 1h,"
            + " retention_bytes: 1mb}, 'a:long:': {history: 5}, 'a:news:': {publish: backends}, 'a:secret:':"
            + " {subscribe_hook: true}}";
    private static final String DEFAULTS = "2 1048576 3600000";

    @Test
    void newStreamGetsItsNamespacesDefaultRetentionAndKeepsItAfterConfigChanges(@TempDir Path folder) throws Exception {
        Map<String, String> expected = Map.of(
                "a:xadd", DEFAULTS,
                "a:script", DEFAULTS,
                "a:group", DEFAULTS,
                "a:screate", DEFAULTS,
                "a:subscribe", DEFAULTS,
                "a:own", "null 1048576 5000000",
                "a:long:1", "5 null null",
                "other", "null null null");
        String data = "persistence.dir=" + folder.resolve("data");
        String secret =
                "realtime.secret_file=" + Files.writeString(folder.resolve("secret"), WebhookSignature.newSecret());
        try (LogServerFixture server = LogServerFixture.start(
                        "persistence.enabled=true",
                        data,
                        "resp.enabled=true",
                        "resp.port=0",
                        secret,
                        "realtime.hook_url=http://127.0.0.1:1/",
                        NAMESPACES);
                RespClient redis = new RespClient(server.server().respPort());
                JsonWebSocketClient socket =
                        new JsonWebSocketClient(HookServerFixture.HTTP, server.port(), "/ws", null)) {
            for (String room : List.of("a:xadd", "a:xadd", "a:xadd", "a:long:1", "other")) {
                var _ = redis.call("XADD", room, "*", "a", "b");
            }
            var _ = redis.call("EVAL", "return redis.call('XADD', KEYS[1], '*', 'a', 'b')", "1", "a:script");
            var _ = redis.call("XGROUP", "CREATE", "a:group", "g", "$", "MKSTREAM");
            var _ = redis.call("SCREATE", "a:screate");
            var _ = socket.ask("stream.subscribe", "{'room':'a:subscribe','create':true}");
            var _ = socket.ask("stream.create", "{'room':'a:own','retention':{'count':null,'age_ms':5000000}}");
            assertThat(socket.ask("stream.get_or_create", "{'room':'a:own'}").at("/payload/created"))
                    .hasToString("false");

            assertThat(redis.call("XLEN", "a:xadd")).isEqualTo(2L);
            expected.forEach((room, limits) ->
                    assertThat(retention(server, room)).as(room).isEqualTo(limits));
            // A server without accounts has no backends.
            assertThat(String.valueOf(redis.call("PUBLISH", "a:news:1", "b"))).contains("a namespace guards");

            String cursor =
                    server.get("/api/v1/changes").ok().at("/metadata/cursor").asText();
            var _ = redis.call("XADD", "a:secret:1", "*", "a", "b");
            var _ = redis.call("XADD", "other", "*", "a", "b");
            assertThat(server.get("/api/v1/changes?wait_ms=20000&cursor=" + cursor)
                            .text())
                    .contains("other")
                    .doesNotContain("a:secret");
        }
        try (LogServerFixture server = LogServerFixture.start("persistence.enabled=true", data)) {
            expected.forEach((room, limits) ->
                    assertThat(retention(server, room)).as(room).isEqualTo(limits));
        }
    }

    private static String retention(LogServerFixture server, String room) {
        var limits = server.get("/api/v1/streams/" + room).ok().path("retention");
        return limits.path("count") + " " + limits.path("bytes") + " " + limits.path("age_ms");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "realtime.namespaces={a: {histroy: 1}} | a: unknown field histroy",
                "realtime.namespaces={a: {history: -1}} | history must be a whole number from 1",
                "realtime.namespaces={a: {publish: all}} | everyone, subscribers, backends",
                "realtime.namespaces={'': {history: 1}} | a mapping of ASCII prefixes",
                "realtime.namespaces={a/: {history: 1}} | must not end with /",
                "realtime.namespaces={a: {publish: backends}};auth.enabled=false | lets every client do everything",
                "realtime.namespaces={a: {publish_hook: true}} | hooks need the address",
                "realtime.connect_hook=true;realtime.hook_url=http://127.0.0.1:1/ | they need a secret",
                "realtime.disconnect_hook=true | it needs realtime.connect_hook",
                "realtime.secret_file=pom.xml | pom.xml",
                "realtime.grants={stream: admin} | cannot give the action admin",
                "realtime.grants={moon: read} | unknown resource"
            })
    void configCheckRejectsInvalidNamespaceSettingsAndStatesTheReason(String settings, String reason) {
        assertThatThrownBy(() -> SynapServer.check(SynapConfig.load(null, Map.of(), List.of(settings.split(";", -1)))))
                .hasMessageContaining(reason);
    }
}
