package io.synap.server.transport.http;

import io.synap.server.transport.http.header.HeaderNames;
import io.vertx.core.buffer.Buffer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.zip.Deflater;
import java.util.zip.GZIPOutputStream;

/** Compresses replies. Stateless. */
public final class Gzip {
    private Gzip() {}

    /**
     * Returns whether a response should be compressed. A response with an ETag is not, because the tag identifies the
     * exact bytes, and the value may already be compressed.
     *
     * @param bytesMin the minimum size for compression; 0 disables it
     */
    static boolean shouldCompress(HttpServerExchange exchange, int length, int bytesMin) {
        if (bytesMin == 0 || length < bytesMin || exchange.version() >= 0 || exchange.isHead()) {
            return false;
        }
        return isAccepted(exchange);
    }

    public static boolean isAccepted(HttpServerExchange exchange) {
        String accepted = exchange.header(HeaderNames.ACCEPT_ENCODING);
        return accepted != null && accepts(accepted);
    }

    private static boolean accepts(String accepted) {
        for (String coding : accepted.split(",", -1)) {
            String[] parts = coding.split(";", 2);
            if (parts[0].strip().equalsIgnoreCase("gzip")) {
                return parts.length == 1 || !parts[1].replace(" ", "").matches("(?i)q=0(\\.0*)?");
            }
        }
        return false;
    }

    /** Takes milliseconds for each megabyte, so it must not run on an event loop. */
    public static Buffer compress(Buffer plain) {
        ByteArrayOutputStream compressed = new ByteArrayOutputStream(plain.length() / 4);
        try (GZIPOutputStream out = new FastGzip(compressed)) {
            out.write(plain.getBytes());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return Buffer.buffer(compressed.toByteArray());
    }

    /** The fastest level. Higher ones take several times as long and save a few percent more. */
    private static final class FastGzip extends GZIPOutputStream {
        FastGzip(ByteArrayOutputStream out) throws IOException {
            super(out, 8 * 1024);
            def.setLevel(Deflater.BEST_SPEED);
        }
    }
}
