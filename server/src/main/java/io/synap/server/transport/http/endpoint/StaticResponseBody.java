package io.synap.server.transport.http.endpoint;

import io.synap.server.transport.http.Gzip;
import io.synap.server.transport.http.HttpServerExchange;
import io.synap.server.transport.http.header.EntityTags;
import io.synap.server.transport.http.header.HeaderNames;
import io.vertx.core.buffer.Buffer;
import java.util.zip.CRC32C;

/** A static response body. It is compressed once, and not sent to a client that has it. Immutable. */
public final class StaticResponseBody {
    private final CharSequence type;
    private final byte[] plain;
    private final byte[] compressed;
    private final long version;

    /** Compresses, so it must not run on an event loop. */
    public StaticResponseBody(CharSequence type, byte[] plain) {
        this.type = type;
        this.plain = plain;
        this.compressed = Gzip.compress(Buffer.buffer(plain)).getBytes();
        CRC32C checksum = new CRC32C();
        checksum.update(plain);
        this.version = (long) plain.length << Integer.SIZE | checksum.getValue();
    }

    public void answer(HttpServerExchange exchange) {
        boolean compresses = Gzip.isAccepted(exchange);
        String form = compresses ? "-gzip" : "";
        exchange.version(version, form)
                .contentType(type)
                .replyHeader(HeaderNames.VARY, HeaderNames.BY_ORIGIN_AND_ENCODING);
        String known = exchange.header(HeaderNames.IF_NONE_MATCH);
        if (known != null && EntityTags.names(known, version, form)) {
            exchange.status(304);
        } else if (compresses) {
            exchange.replyHeader(HeaderNames.CONTENT_ENCODING, HeaderNames.GZIP)
                    .out()
                    .raw(compressed);
        } else {
            exchange.out().raw(plain);
        }
    }
}
