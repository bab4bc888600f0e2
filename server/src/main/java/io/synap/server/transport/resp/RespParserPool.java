package io.synap.server.transport.resp;

import io.synap.protocol.resp.RespLimits;
import io.synap.protocol.resp.RespParser;
import java.util.ArrayDeque;

/**
 * The parsers of one event loop. All connections share one for complete requests; a connection keeps its own while a
 * request is incomplete. Confined to that loop.
 */
final class RespParserPool {
    private static final int SPARE_MAX = 64;

    private final RespLimits limits;
    private final ArrayDeque<RespParser> spareParsers = new ArrayDeque<>();
    private RespParser shared;

    RespParserPool(RespLimits limits) {
        this.limits = limits;
        this.shared = new RespParser(limits);
    }

    /** The parser for new requests. */
    RespParser shared() {
        return shared;
    }

    /** Assigns the parser to the connection, which will continue with it. */
    void assign(RespParser parser, RespConnection connection) {
        if (parser == shared) {
            connection.input().parser(parser);
            RespParser other = spareParsers.poll();
            shared = other == null ? new RespParser(limits) : other;
        }
    }

    /** Takes the parser back after the connection's request. */
    void reclaim(RespConnection connection) {
        RespParser parser = connection.input().parser();
        if (parser != null) {
            connection.input().parser(null);
            parser.reset();
            if (spareParsers.size() < SPARE_MAX) {
                spareParsers.push(parser);
            }
        }
    }
}
