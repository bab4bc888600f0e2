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
import io.synap.server.core.dispatch.CommandScatter;
import io.synap.server.core.dispatch.PendingReply;
import io.synap.server.core.dispatch.RedisCommandBridge;
import io.synap.server.core.node.DataNode;
import io.synap.server.data.transaction.OpenTransactionRegistry;
import io.synap.server.data.transaction.TransactionHandlers;
import io.synap.server.transport.http.HttpRouteBinder;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** Registers the handlers for collections, scripts and transactions. Confined to one event loop. */
public final class CollectionHandlerRegistry {

    private final RespBridgeHandlers bridgeHandlers;

    /** The state that all event loops share. Thread-safe. */
    public record Shared(
            RedisCommandBridge.Source redis, CollectionCommandCounters counts, OpenTransactionRegistry transactions) {
        public Shared(DataNode node, RedisCommandBridge.Source redis) {
            this(redis, new CollectionCommandCounters(), new OpenTransactionRegistry().abortingOnLeaderChange(node));
        }
    }

    /** Adds the commands to the loop's registry. */
    public CollectionHandlerRegistry(CommandExecutor executor, CommandLimits limits, Shared shared) {
        CommandRegistry registry = executor.registry();
        bridgeHandlers = new RespBridgeHandlers(executor, limits, shared.redis(), shared.counts());
        for (RespCommandMapping mapping : RespCommandMappings.ALL) {
            registry.add(
                    CommandCatalogue.get(mapping.name()),
                    call -> bridgeHandlers.execute(mapping, call, call.payload(), /* mustExist= */ false));
        }
        for (CommandSpec spec : RespBridgeHandlers.PASS_THROUGH_COMMANDS) {
            registry.add(spec, call -> bridgeHandlers.executePassThrough(spec, call));
        }
        registry.add(CollectionDescriptors.SCRIPT_FLUSH, bridgeHandlers::flushScripts)
                .add(CollectionDescriptors.SCRIPT_KILL, bridgeHandlers::killScript);
        for (CommandSpec spec : CollectionDescriptors.STATISTICS) {
            registry.add(spec, call -> {
                PendingReply client = executor.currentReply();
                call.defer(new CollectionStatsScan(
                        spec,
                        executor.access(),
                        shared.counts(),
                        CommandScatter.missingFromLocalResult(
                                call, executor.access().groups()),
                        key -> cardinality(key, client)));
            });
        }
        new TransactionHandlers(executor, limits, bridgeHandlers::resolveStep, shared.transactions()).register();
    }

    public void register(HttpRouteBinder routes) {
        for (RespCommandMapping mapping : RespCommandMappings.ALL) {
            mapping.endpoints()
                    .forEach(endpoint ->
                            routes.add(endpoint.route(), new CollectionHttpHandler(bridgeHandlers, endpoint)));
        }
    }

    /** Returns the PFCOUNT of a key; 0 if its value has the HyperLogLog magic but is invalid. */
    private long cardinality(byte[] key, PendingReply client) {
        try {
            byte[] reply = bridgeHandlers
                    .commandBridge()
                    .execute(List.of(JsonToRespTranslator.ascii("PFCOUNT"), key), client)
                    .resultNow();
            // A RESP integer is a colon, the digits, and CRLF.
            return reply[0] == ':'
                    ? Long.parseLong(new String(reply, 1, reply.length - 3, StandardCharsets.US_ASCII))
                    : 0;
        } catch (SynapException e) {
            if (e.code().kind() != ErrorCode.Kind.REJECTED) {
                throw e;
            }
            return 0;
        }
    }
}
