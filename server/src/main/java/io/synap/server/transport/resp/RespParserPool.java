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
    private final ArrayDeque<RespParser> spare = new ArrayDeque<>();
    private RespParser common;

    RespParserPool(RespLimits limits) {
        this.limits = limits;
        this.common = new RespParser(limits);
    }

    /** The parser for new requests. */
    RespParser common() {
        return common;
    }

    /** Assigns the parser to the connection, which will continue with it. */
    void keep(RespParser parser, RespConnection connection) {
        if (parser == common) {
            connection.input().parser(parser);
            RespParser other = spare.poll();
            common = other == null ? new RespParser(limits) : other;
        }
    }

    /** Takes the parser back after the connection's request. */
    void takeBack(RespConnection connection) {
        RespParser done = connection.input().parser();
        if (done != null) {
            connection.input().parser(null);
            done.reset();
            if (spare.size() < SPARE_MAX) {
                spare.push(done);
            }
        }
    }
}
