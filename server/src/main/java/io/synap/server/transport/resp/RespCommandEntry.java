package io.synap.server.transport.resp;

import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.resp.RespArguments;
import java.util.stream.IntStream;

/** A command of the Redis protocol: its index in the catalogue, its name in error messages, and its handler. */
public record RespCommandEntry(
        int index, CommandSpec spec, String lowerName, boolean writes, RespCommandHandler handler) {
    /**
     * Whether the number of arguments is valid, including the name. SPUBLISH of the original Synap protocol has one
     * more argument than that of Redis, see {@link RespCompatStreamCommands#publish}.
     */
    boolean accepts(int arguments) {
        return spec.accepts(arguments) || (arguments == 4 && lowerName.equals("spublish"));
    }

    /** Whether its reply can be large, and it cannot be executed a second time. */
    boolean changesAndReturns(RespArguments arguments) {
        if (lowerName.equals("set")) {
            return IntStream.range(3, arguments.count()).anyMatch(i -> arguments.is(i, "GET"));
        }
        return spec.returnsData();
    }

    /** Whether it publishes a message. Redis also sends these commands to replicas, as it does writes. */
    boolean publishes() {
        return lowerName.equals("publish") || lowerName.equals("spublish");
    }

    /** Whether it is refused to subscribers that use RESP2. Subcommands check this themselves. */
    boolean isRefusedToSubscribers() {
        return !(handler instanceof SubcommandDispatcher)
                && !RespPubSubCommands.WHILE_SUBSCRIBED.contains(spec.redisName());
    }
}
