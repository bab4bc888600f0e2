package io.synap.server.transport.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.replication.files.SimulatedFileStore;
import io.synap.replication.raft.RaftProvider;
import io.synap.server.config.SynapConfig;
import io.synap.server.lifecycle.ServerInternals;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A server that keeps running after its write-ahead log has failed, as an embedded one does, lets no client wait. */
final class StorageFailureConnectionsTest {
    private static final String UPGRADE = "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
            + "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n";

    @Test
    void failedFsyncClosesHttpWebSocketAndSseConnections(@TempDir Path folder) throws IOException {
        SimulatedFileStore disk = new SimulatedFileStore();
        List<String> settings = List.of(
                "persistence.dir=" + folder,
                "persistence.segment_bytes=1mb",
                "http.port=0",
                "resp.enabled=false",
                "metrics.host=false");
        SynapConfig config = SynapConfig.load(null, Map.of(), settings);
        try (TestServer server = TestServer.of(ServerInternals.startWith(config, disk, RaftProvider.RATIS))) {
            server.ask("PUT /api/v1/streams/chat {}");
            try (Socket socket = send(server, "GET /ws", UPGRADE);
                    Socket events = send(server, "GET /api/v1/streams/chat/events", "Accept: text/event-stream\r\n")) {
                assertThat(statusOf(socket)).isEqualTo("HTTP/1.1 101");
                assertThat(statusOf(events)).isEqualTo("HTTP/1.1 200");
                disk.failSyncs(_ -> true);

                try (Socket write = send(server, "PUT /api/v1/streams/other", "Content-Length: 0\r\n")) {
                    assertThat(readUntilClosed(write)).doesNotStartWith("HTTP/1.1 2");
                }
                assertThat(readUntilClosed(socket)).containsIgnoringCase("websocket");
                assertThat(readUntilClosed(events)).contains("text/event-stream");
            }
        }
    }

    private static Socket send(TestServer server, String request, String headers) throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.httpPort());
        socket.setSoTimeout(10_000);
        socket.getOutputStream()
                .write((request + " HTTP/1.1\r\nHost: localhost\r\n" + headers + "\r\n").getBytes(UTF_8));
        return socket;
    }

    private static String statusOf(Socket socket) throws IOException {
        return new String(socket.getInputStream().readNBytes("HTTP/1.1 200".length()), UTF_8);
    }

    private static String readUntilClosed(Socket socket) throws IOException {
        return new String(socket.getInputStream().readAllBytes(), UTF_8);
    }
}
