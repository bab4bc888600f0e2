package io.synap.server.data.kv;

import io.synap.server.core.node.RedisDatabaseService;
import io.synap.server.data.stream.StreamLimits;
import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.RespEventLoop;
import io.synap.server.transport.resp.codec.RespReplyEncoder;

/** Registers the RESP handlers for strings, keys and databases. Stateless. */
public final class RespKvFamily {
    private RespKvFamily() {}

    /** Creates the handlers for one event loop. */
    public static void register(RespEventLoop loop, StreamLimits streams) {
        RespCommandTable table = loop.commands();
        KvService kv = new KvService(loop.access());
        RespReplyEncoder reply = loop.commandContext().reply();
        new RespStringCommands(reply, kv).register(table);
        new RespStringWriteCommands(reply, kv).register(table);
        new RespRateLimitCommands(kv).register(table);
        new RespKeyCommands(kv, streams).register(table);
        new RespDatabaseCommands(new RedisDatabaseService(loop.node(), loop.access())).register(table);
        new RespKeyspaceCommands(loop.node().newRandom()).register(table);
        new RespObjectCommands().register(table);
    }
}
