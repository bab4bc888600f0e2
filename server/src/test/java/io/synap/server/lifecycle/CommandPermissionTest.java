package io.synap.server.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.client.wire.Arguments;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.config.LoadedConfig;
import io.synap.server.config.SynapConfig;
import io.synap.server.core.command.AccessControl;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.tracing.RequestTracer;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Every Redis command and every command of an embedded client goes through the permission check. */
class CommandPermissionTest {
    private static final List<AccessControl.Rule> NOTHING =
            List.of((command, client) -> new SynapException(ErrorCode.NO_PERMISSION));

    private static TestServer server;

    @BeforeAll
    static void start() throws IOException {
        SynapConfig config = SynapConfig.load(
                null, Map.of(), List.of("persistence.enabled=false", "http.enabled=false", "resp.port=0"));
        server = TestServer.of(ServerInternals.start(
                LoadedConfig.of(config), Clock.systemUTC(), NOTHING, new TracingWiring(RequestTracer.OFF, null)));
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @Test
    void denyAllRuleRejectsEveryRedisCommand() throws IOException {
        try (RespClient client = new RespClient(server.respPort())) {
            for (CommandSpec spec : CommandCatalogue.ALL) {
                if (!spec.redisName().isEmpty()) {
                    String[] request = new String[Math.abs(spec.arity())];
                    Arrays.fill(request, "x");
                    request[0] = spec.redisName();
                    assertThat(client.call(request))
                            .as(spec.redisName())
                            .asString()
                            .contains("NOPERM");
                }
            }
            // The fast lane has a form of its own for these.
            assertThat(client.call("SET", "key", "value")).asString().contains("NOPERM");
            assertThat(client.call("GET", "key")).asString().contains("NOPERM");
            assertThat(client.call("XADD", "room", "*", "field", "value"))
                    .asString()
                    .contains("NOPERM");
        }
    }

    @Test
    void denyAllRuleRejectsEveryEmbeddedClientCommand() {
        try (SynapClient client = SynapClient.over(server.transport(), new ClientOptions())) {
            for (CommandSpec spec : CommandCatalogue.ALL) {
                if (spec.isCallableByName()) {
                    assertThat(client.command(spec.name(), new Arguments()))
                            .as(spec.name())
                            .failsWithin(Duration.ofSeconds(10))
                            .withThrowableThat()
                            .withMessageContaining("NO_PERMISSION");
                }
            }
        }
    }
}
