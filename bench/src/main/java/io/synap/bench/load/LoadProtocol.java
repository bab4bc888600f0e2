package io.synap.bench.load;

import io.synap.bench.system.MeasurementException;
import java.nio.ByteBuffer;
import java.util.function.Consumer;

/** The requests of a {@link PipelinedLoadConnection}, and the framing of its replies. Thread-safe, no state. */
public enum LoadProtocol {
    /** SET and GET over the Redis protocol. */
    KEYS,
    /** XADD only; the number of the key chooses the stream. */
    STREAMS,
    /** PUT and GET of keys over HTTP/1.1. */
    HTTP;

    void request(LoadRequestEncoder requests, ByteBuffer out, long key, boolean write) {
        switch (this) {
            case KEYS -> {
                if (write) {
                    requests.set(out, key);
                } else {
                    requests.get(out, key);
                }
            }
            case STREAMS -> requests.append(out, key);
            case HTTP -> requests.http(out, key, write);
        }
    }

    /**
     * Returns a reply parser for one connection. It calls {@code onReply} for each reply, and throws on an error or nil
     * reply.
     */
    Consumer<ByteBuffer> reader(Runnable onReply) {
        if (this == HTTP) {
            return new HttpResponseScanner(onReply)::scan;
        }
        RespReplyScanner scanner = new RespReplyScanner(kind -> {
            if (kind == BenchRespReply.Kind.NIL) {
                throw new MeasurementException("a key that was loaded is missing");
            }
            onReply.run();
        });
        return bytes -> {
            scanner.scan(bytes);
            if (scanner.errors() > 0) {
                throw new MeasurementException("error reply: " + scanner.firstError());
            }
        };
    }
}
