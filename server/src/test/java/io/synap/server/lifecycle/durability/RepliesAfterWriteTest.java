package io.synap.server.lifecycle.durability;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.replication.log.OperationLog;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestServer;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Under a policy that does not wait for the fsync, a reply still follows the write to the kernel, on every transport. */
final class RepliesAfterWriteTest {
    private static final int WRITES = 50;

    @TempDir
    Path folder;

    @ParameterizedTest
    @ValueSource(strings = {"everysec", "os"})
    void kernelHasEachWriteBeforeItsReply(String fsync) throws Throwable {
        try (TestServer server = TestServer.start("persistence.dir=" + folder, "persistence.fsync=" + fsync);
                RespClient resp = new RespClient(server.respPort());
                TestHttpClient http = new TestHttpClient();
                JsonWebSocketClient webSocket = new JsonWebSocketClient(http, server.httpPort(), "/ws", null);
                SynapClient protobuf = SynapClient.connect(server.httpAddress());
                SynapClient embedded = SynapClient.over(server.transport(), new ClientOptions())) {
            Map<String, Executable> writes = Map.of(
                    "RESP", () -> resp.call("SET", "k", "v"),
                    "HTTP", () -> http.ask(server, "PUT /api/v1/kv/k"),
                    "WebSocket", () -> webSocket.ask("kv.set", "{\"key\":\"k\",\"value\":\"v\"}"),
                    "protobuf", () -> protobuf.kv().blocking().set("k", "v"),
                    "embedded", () -> embedded.kv().blocking().set("k", "v"));
            OperationLog log = server.persistence().log();
            for (Map.Entry<String, Executable> write : writes.entrySet()) {
                for (int i = 0; i < WRITES; i++) {
                    long before = log.appended();
                    write.getValue().execute();
                    assertThat(log.written()).as(write.getKey()).isGreaterThan(before);
                }
            }
        }
    }
}
