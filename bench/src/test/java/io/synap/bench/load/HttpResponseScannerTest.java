package io.synap.bench.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class HttpResponseScannerTest {
    /** Scans the text in chunks of the given size and returns the number of complete responses. */
    private static int responses(String text, int pieceBytes) {
        AtomicInteger answered = new AtomicInteger();
        HttpResponseScanner scanner = new HttpResponseScanner(answered::incrementAndGet);
        byte[] bytes = text.getBytes(StandardCharsets.US_ASCII);
        for (int at = 0; at < bytes.length; at += pieceBytes) {
            scanner.scan(ByteBuffer.wrap(bytes, at, Math.min(pieceBytes, bytes.length - at)));
        }
        return answered.get();
    }

    @Test
    void countsOnlyCompleteResponsesForAnyChunkSize() {
        String three = "HTTP/1.1 200 OK\r\nX-Long: " + "x".repeat(200) + "\r\nContent-Length: 12\r\n\r\nHTTP/1.1 5\r\n"
                + "HTTP/1.1 201 Created\r\ncontent-length:0\r\n\r\n"
                + "HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\n{}";
        for (int piece = 1; piece <= three.length(); piece++) {
            assertThat(responses(three, piece)).isEqualTo(3);
            assertThat(responses(three.substring(0, three.length() - 1), piece)).isEqualTo(2);
        }
    }

    @Test
    void errorStatusOrMissingContentLengthThrows() {
        assertThatThrownBy(() -> responses("HTTP/1.1 429 Too Many Requests\r\n", 7))
                .hasMessageContaining("429 Too Many Requests");
        assertThatThrownBy(() -> responses("HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n", 7))
                .hasMessageContaining("no Content-Length");
    }
}
