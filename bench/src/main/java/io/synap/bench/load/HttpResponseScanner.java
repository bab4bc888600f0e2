package io.synap.bench.load;

import io.synap.bench.system.MeasurementException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * Splits a stream of bytes into HTTP responses without allocation, however the bytes are divided. Each must have a
 * status of 2xx and a {@code Content-Length}. Confined to one thread.
 */
final class HttpResponseScanner {
    private static final byte[] SUCCESS = "http/1.1 2".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] LENGTH = "content-length:".getBytes(StandardCharsets.US_ASCII);

    private final Runnable onResponse;
    /** The first bytes of the current status or header line. */
    private final byte[] line = new byte[64];

    private int lineLength;
    private boolean inHeaders;
    private int contentLength = -1;
    private int bodyLeft;

    HttpResponseScanner(Runnable onResponse) {
        this.onResponse = onResponse;
    }

    void scan(ByteBuffer bytes) {
        while (bytes.hasRemaining()) {
            if (bodyLeft > 0) {
                int step = Math.min(bodyLeft, bytes.remaining());
                bytes.position(bytes.position() + step);
                bodyLeft -= step;
                if (bodyLeft == 0) {
                    onResponse.run();
                }
                continue;
            }
            byte next = bytes.get();
            if (next == '\n') {
                endLine(bytes);
                lineLength = 0;
            } else if (next != '\r' && lineLength < line.length) {
                line[lineLength++] = next;
            }
        }
    }

    private void endLine(ByteBuffer rest) {
        if (!inHeaders) {
            if (!startsWith(SUCCESS)) {
                // Extracts the error body for the message: the text between the blank line and the next response.
                String[] parts = StandardCharsets.UTF_8.decode(rest).toString().split("\r\n\r\n|HTTP/1", 3);
                String body = parts.length > 1 ? ": " + parts[1] : "";
                throw new MeasurementException(
                        "error reply: " + new String(line, 0, lineLength, StandardCharsets.ISO_8859_1) + body);
            }
            inHeaders = true;
            contentLength = -1;
        } else if (startsWith(LENGTH)) {
            contentLength = 0;
            for (int i = LENGTH.length; i < lineLength; i++) {
                if (line[i] != ' ') {
                    contentLength = contentLength * 10 + line[i] - '0';
                }
            }
        } else if (lineLength == 0) {
            if (contentLength < 0) {
                throw new MeasurementException("a response has no Content-Length");
            }
            inHeaders = false;
            bodyLeft = contentLength;
            if (bodyLeft == 0) {
                onResponse.run();
            }
        }
    }

    private boolean startsWith(byte[] lowerCase) {
        for (int i = 0; i < lowerCase.length; i++) {
            if (i == lineLength || Character.toLowerCase(line[i]) != lowerCase[i]) {
                return false;
            }
        }
        return true;
    }
}
