package io.synap.server.data.collection.json;

import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.table.RespCommandMapping;
import io.synap.protocol.table.RespCommandMappings;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.dispatch.CommandExecutor;
import io.synap.server.core.dispatch.CommandLimits;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.dispatch.PendingReply;
import io.synap.server.core.dispatch.RedisCommandBridge;
import io.synap.server.core.node.DataNode;
import io.synap.server.transport.http.HttpRouteBinder;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** Registers the handlers for collections, scripts and transactions. Confined to one event loop. */
public final class CollectionHandlerRegistry {

    private final RespBridgeHandlers rows;

    /** State of all event loops. Thread-safe. */
    public record Shared(
            RedisCommandBridge.Source redis, CollectionCommandCounters counts, OpenTransactionRegistry transactions) {
        public Shared(DataNode node, RedisCommandBridge.Source redis) {
            this(redis, new CollectionCommandCounters(), new OpenTransactionRegistry().discardedAtLeaderChange(node));
        }
    }

    /** Adds the commands to the loop's registry. */
    public CollectionHandlerRegistry(CommandExecutor loop, CommandLimits limits, Shared shared) {
        CommandRegistry commands = loop.commands();
        rows = new RespBridgeHandlers(loop, limits, shared.redis(), shared.counts());
        for (RespCommandMapping row : RespCommandMappings.ALL) {
            commands.add(CommandCatalogue.get(row.name()), call -> rows.execute(row, call, call.payload(), false));
        }
        for (CommandSpec spec : RespBridgeHandlers.GENERAL) {
            commands.add(spec, call -> rows.general(spec, call));
        }
        commands.add(CollectionDescriptors.SCRIPT_FLUSH, rows::flushScripts)
                .add(CollectionDescriptors.SCRIPT_KILL, rows::killScript);
        for (CommandSpec spec : CollectionDescriptors.STATISTICS) {
            commands.add(spec, call -> {
                PendingReply client = loop.current();
                call.defer(
                        new CollectionStatsScan(spec, loop.access(), shared.counts(), key -> cardinality(key, client)));
            });
        }
        new TransactionHandlers(loop, limits, rows, shared.transactions()).register();
    }

    public void register(HttpRouteBinder routes) {
        for (RespCommandMapping row : RespCommandMappings.ALL) {
            row.endpoints().forEach(each -> routes.add(each.route(), new CollectionHttpHandler(rows, each)));
        }
    }

    /** The estimate of a HyperLogLog; 0 for a string that only begins like one. */
    private long cardinality(byte[] key, PendingReply client) {
        try {
            byte[] reply = rows.redis()
                    .execute(List.of(JsonToRespTranslator.ascii("PFCOUNT"), key), client)
                    .resultNow();
            return reply[0] == ':'
                    ? Long.parseLong(new String(reply, 1, reply.length - 3, StandardCharsets.US_ASCII))
                    : 0;
        } catch (SynapException refused) {
            if (refused.code().kind() != ErrorCode.Kind.REJECTED) {
                throw refused;
            }
            return 0;
        }
    }
}
