package io.synap.server.process.limit;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.process.ServerProcess;
import io.synap.server.testkit.RespClient;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The server reserves file descriptors for its own use, however many clients connect. */
@Tag("ci")
class OpenFilesTest {
    private static final int FILES_MAX = 440;
    private static final String FULL = "ERR max number of clients reached";

    @TempDir
    Path folder;

    @Test
    void excessClientsGetMaxClientsErrorAndWritesKeepWorking() throws Exception {
        List<RespClient> clients = new ArrayList<>();
        try (ServerProcess server =
                ServerProcess.startWithFiles(FILES_MAX, folder.resolve("data"), "persistence.segment_bytes=1mb")) {
            assertThat(server.log()).contains("the limit of open files (ulimit -n) and the heap (-Xmx) allow");
            RespClient first = new RespClient(server.respPort());
            Object answer = "PONG";
            while (answer.equals("PONG")) {
                assertThat(clients).hasSizeLessThan(FILES_MAX);
                clients.add(new RespClient(server.respPort()));
                answer = String.valueOf(clients.getLast().call("PING"));
            }
            assertThat(answer).isEqualTo(new RespClient.ErrorReply(FULL).toString());
            assertThat(clients).hasSizeGreaterThan(FILES_MAX / 4);
            // Both transports share the limit.
            assertThat(statusOfHttp(server)).isEqualTo(503);

            String value = "x".repeat(500_000);
            for (int i = 0; i < 20; i++) {
                assertThat(first.call("SET", "key" + i, value)).isEqualTo("OK");
            }
            assertThat(first.call("SAVE")).isEqualTo("OK");
            assertThat(String.valueOf(first.call("INFO", "clients"))).contains("maxclients:" + clients.size());

            clients.removeLast().close();
            clients.removeLast().close();
            while (statusOfHttp(server) != 200) {
                Thread.onSpinWait();
            }
        } finally {
            for (RespClient each : clients) {
                each.close();
            }
        }
    }

    @Test
    void startupFailsWhenFileDescriptorLimitAllowsNoClients() {
        assertThat(ServerProcess.refusedWithFiles(160, folder.resolve("data")))
                .contains("the limit of open files allows no clients");
    }

    private static int statusOfHttp(ServerProcess server) throws IOException {
        HttpURLConnection connection =
                (HttpURLConnection) URI.create("http://127.0.0.1:" + server.httpPort() + "/health/live")
                        .toURL()
                        .openConnection();
        connection.setRequestProperty("Connection", "close");
        try {
            return connection.getResponseCode();
        } finally {
            connection.disconnect();
        }
    }
}
