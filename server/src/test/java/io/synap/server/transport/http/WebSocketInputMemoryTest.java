package io.synap.server.transport.http;

import static io.synap.server.transport.http.RawWebSocketClient.BINARY;
import static io.synap.server.transport.http.RawWebSocketClient.CLOSE;
import static io.synap.server.transport.http.RawWebSocketClient.CONTINUATION;
import static io.synap.server.transport.http.RawWebSocketClient.FIN;
import static io.synap.server.transport.http.RawWebSocketClient.RSV1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.management.ThreadMXBean;
import io.synap.server.Eventually;
import io.synap.server.transport.websocket.WebSocketSettings;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.zip.Deflater;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The heap that the messages of WebSocket clients take. */
final class WebSocketInputMemoryTest {
    private static final String ECHO = "/ws/echo";
    private static final String EXTENSION = "Sec-WebSocket-Extensions";
    private static final String LARGE_WINDOW = "permessage-deflate; server_no_context_takeover";

    private static HttpServerFixture start(long buffersBytesMax) {
        return new HttpServerFixture(
                new WebSocketSettings(true, 4 << 20, 8 << 20, buffersBytesMax, 10, 64, 0, 0, 0, true));
    }

    @Test
    void partlyReceivedMessageIsFreedWhenItsConnectionIsClosedForUsingTooMuchMemory() throws IOException {
        try (HttpServerFixture server = start(256 << 10);
                RawWebSocketClient large = RawWebSocketClient.open(server, ECHO)) {
            assertThat(large.send(BINARY, new byte[1 << 20]).readText()).isEqualTo("closed 4429");
            large.send(CONTINUATION, new byte[1 << 20]).send(FIN | CLOSE, new byte[0]);
            assertThatThrownBy(large::readFrame).isInstanceOf(EOFException.class);
            try (RawWebSocketClient next = RawWebSocketClient.open(server, ECHO)) {
                assertThat(next.status()).isEqualTo("101");
            }
        }
    }

    @Test
    void connectionIsClosedWhenPartialMessagesOfAllClientsExceedTheSharedBufferLimit() throws IOException {
        List<RawWebSocketClient> clients = new ArrayList<>();
        HttpServerFixture server = start(256 << 10);
        try {
            for (int i = 0; i < 8; i++) {
                clients.add(RawWebSocketClient.open(server, "/ws"));
            }
            List<Integer> answers = new ArrayList<>();
            for (RawWebSocketClient each : clients) {
                each.send(RawWebSocketClient.TEXT, new byte[30 << 10]).send(CONTINUATION, new byte[1]);
                each.send(CONTINUATION, new byte[20 << 10]).send(FIN | RawWebSocketClient.PING, new byte[0]);
                // The first pong can precede the close frame of the same turn.
                int first = each.readFrame().opcode();
                answers.add(
                        first == CLOSE
                                ? first
                                : each.send(FIN | RawWebSocketClient.PING, new byte[0])
                                        .readFrame()
                                        .opcode());
            }

            assertThat(answers).startsWith(RawWebSocketClient.PONG).endsWith(CLOSE);
            assertThat(clients.getFirst().send(FIN | CONTINUATION, new byte[0]).readText())
                    .contains("'success':false");
        } finally {
            for (RawWebSocketClient client : clients) {
                client.close();
            }
            server.close();
        }
    }

    @Test
    void reassemblingAMessageDoesNotCopyAllEarlierFragmentsForEachNewFragment() throws IOException {
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        try (HttpServerFixture server = start(64 << 20);
                RawWebSocketClient client = RawWebSocketClient.open(server, ECHO)) {
            long before = threads.getTotalThreadAllocatedBytes();
            for (int i = 0; i < 2048; i++) {
                client.send(i == 0 ? BINARY : CONTINUATION, new byte[1024]);
            }
            assertThat(client.send(FIN | CONTINUATION, new byte[0]).read().payload())
                    .hasSize(2 << 20);
            // The copies would be 2 GiB.
            assertThat(threads.getTotalThreadAllocatedBytes() - before).isLessThan(1L << 30);
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "permessage-deflate | ''",
                "permessage-deflate; client_max_window_bits | " + LARGE_WINDOW + "; client_max_window_bits=10",
                "permessage-deflate; client_max_window_bits=9 | " + LARGE_WINDOW + "; client_max_window_bits=9",
                "permessage-deflate; client_no_context_takeover | " + LARGE_WINDOW + "; client_no_context_takeover"
            })
    void newClientsGetWeakerOrNoCompressionWhenBufferMemoryRunsLow(String offer, String lastAnswer) throws IOException {
        List<RawWebSocketClient> clients = new ArrayList<>();
        HttpServerFixture server = start(512 << 10);
        try {
            for (int i = 0; i < 24; i++) {
                RawWebSocketClient client = RawWebSocketClient.open(server, ECHO, EXTENSION + ": " + offer);
                clients.add(client);
                assertThat(client.status()).as("client %d", i).isEqualTo("101");
                if (!client.header(EXTENSION).isEmpty()) {
                    assertThat(client.send(FIN | RSV1 | BINARY, compressedZeros())
                                    .read()
                                    .opcode())
                            .isEqualTo(BINARY);
                }
            }
            assertThat(clients.getLast().header(EXTENSION)).isEqualTo(lastAnswer);
            clients.getFirst().drop();
            Eventually.until(() -> answer(server).equals(LARGE_WINDOW));
        } finally {
            for (RawWebSocketClient client : clients) {
                client.close();
            }
            // It would wait for the close frames of open clients.
            server.close();
        }
    }

    private static String answer(HttpServerFixture server) {
        try (RawWebSocketClient client = RawWebSocketClient.open(server, ECHO, EXTENSION + ": permessage-deflate")) {
            return client.header(EXTENSION);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static byte[] compressedZeros() {
        try (Deflater deflater = new Deflater(9, true)) {
            byte[] compressed = new byte[1024];
            deflater.setInput(new byte[32 << 10]);
            return Arrays.copyOf(
                    compressed, deflater.deflate(compressed, 0, compressed.length, Deflater.SYNC_FLUSH) - 4);
        }
    }
}
