package io.synap.server.transport.http.endpoint;

import io.synap.server.transport.http.Gzip;
import io.synap.server.transport.http.HttpServerExchange;
import io.synap.server.transport.http.header.EntityTags;
import io.synap.server.transport.http.header.HeaderNames;
import io.vertx.core.buffer.Buffer;
import java.util.zip.CRC32C;

/** A static response body. It is compressed once, and a client that has it cached gets 304. Immutable. */
public final class StaticResponseBody {
    private final CharSequence type;
    private final byte[] plain;
    private final byte[] compressed;

    /** The ETag value: the length in the high 32 bits, and the CRC32C in the low 32 bits. */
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

    public void respond(HttpServerExchange exchange) {
        boolean compresses = Gzip.isAccepted(exchange);
        String etagSuffix = compresses ? "-gzip" : "";
        exchange.setVersion(version, etagSuffix)
                .setContentType(type)
                .addResponseHeader(HeaderNames.VARY, HeaderNames.VARY_ORIGIN_AND_ENCODING);
        String ifNoneMatch = exchange.header(HeaderNames.IF_NONE_MATCH);
        if (ifNoneMatch != null && EntityTags.matchesRepresentation(ifNoneMatch, version, etagSuffix)) {
            exchange.setStatus(304);
        } else if (compresses) {
            exchange.addResponseHeader(HeaderNames.CONTENT_ENCODING, HeaderNames.GZIP)
                    .out()
                    .raw(compressed);
        } else {
            exchange.out().raw(plain);
        }
    }
}
