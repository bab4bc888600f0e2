package io.synap.server.data.stream.room;

import io.synap.server.data.stream.SharedGroupService;
import io.synap.server.data.stream.StreamLimits;
import io.synap.server.data.stream.StreamService;
import io.synap.server.data.stream.event.RespStreamCommands;
import io.synap.server.data.stream.event.RespStreamReader;
import io.synap.server.data.stream.event.RespXReadCommand;
import io.synap.server.data.stream.group.RespConsumerGroupContext;
import io.synap.server.transport.resp.RespCommandHandler;
import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.RespEventLoop;

/** Registers the RESP handlers for rooms and their consumer groups. Stateless. */
public final class RespStreamFamily {
    private RespStreamFamily() {}

    /** Creates the handlers for one event loop. Returns the handler of {@code SPUBLISH room event data}. */
    public static RespCommandHandler register(RespEventLoop loop, StreamLimits limits) {
        RespCommandTable table = loop.commands();
        StreamService rooms = new StreamService(loop.access(), limits.eventBytesMax())
                .withAppendListener(loop.metrics()::recordAppend);
        RespStreamReader reader = new RespStreamReader(loop.access(), limits);
        new RespStreamCommands(rooms, reader).register(table);
        new RespXReadCommand(reader).register(table);

        SharedGroupService groups = new SharedGroupService(loop.access(), limits.groups());
        groups.deliveries().setAckLatencyListener(loop.metrics()::recordProcessingTime);
        new RespConsumerGroupContext(groups, reader, loop.node()).register(table);

        RespCompatStreamCommands compatible = new RespCompatStreamCommands(rooms, reader, limits);
        compatible.register(table);
        return compatible::publish;
    }
}
