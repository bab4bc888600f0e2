package io.synap.server.transport.resp;

import io.synap.protocol.command.CommandFlag;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.resp.RespArguments;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.node.DatabaseService;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.data.collection.CollectionAccessor;
import io.synap.server.data.collection.RespCollectionCommands;
import io.synap.server.data.collection.bits.RespBitmapCommands;
import io.synap.server.data.collection.sorted.RespSortedSetCommands;
import io.synap.server.data.stream.SharedGroupService;
import io.synap.server.data.stream.StreamService;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The commands of one event loop by name. Confined to that loop. */
final class RespCommandTable {
    private static final int NAME_SHOWN_MAX = 128;
    private final CaseInsensitiveNameTable<RespCommandEntry> commands = new CaseInsensitiveNameTable<>();

    /** Creates the handlers of all commands for one event loop. */
    static RespCommandTable create(
            RespSharedState shared, RespReplyEncoder reply, ShardAccessor access, RespCommandMetrics metrics) {
        RespCommandTable table = new RespCommandTable();
        StreamService rooms =
                new StreamService(access, shared.settings().streams().eventBytesMax()).onAppended(metrics::appended);
        new RespStringCommands(reply).register(table);
        new RespStringSetCommands(reply).register(table);
        new RespRateLimitCommands().register(table);
        new RespKeyCommands().register(table);
        new RespDatabaseCommands(new DatabaseService(shared.node(), access)).register(table);
        new RespKeyspaceCommands(shared.node().newRandom()).register(table);
        RespCollectionCommands.Table collections =
                (name, handler) -> table.add(name, call -> call.executeOrContinue(handler));
        RespBitmapCommands.register(collections);
        CollectionAccessor keys = new CollectionAccessor(shared.node().newRandom());
        RespCollectionCommands.register(collections, keys);
        RespSortedSetCommands.register(collections, keys);
        new RespDumpCommands(access, shared).register(table);
        new RespObjectCommands().register(table);
        addRooms(table, shared, rooms, metrics);
        new RespQueueAdminCommands().register(table);
        new RespQueuePublishCommands().register(table);
        new RespQueueReceiveCommand().register(table);
        new RespQueueAckCommands().register(table);
        new RespQueueDeadLetterCommands().register(table);
        RespTransactionCommands.register(table);
        new RespConnectionCommands().register(table);
        new RespAuthCommands(shared.control().authenticator()).register(table);
        new RespAclCommands(shared.admin().accounts()).register(table);
        new RespClientCommands(shared).register(table);
        new RespIntrospectionCommands().register(table);
        RespReplicationCommands replication = new RespReplicationCommands(shared);
        replication.register(table);
        new RespInfoCommand(shared, replication).register(table);
        new RespConfigCommands(shared).register(table);
        new RespServerCommands(shared).register(table);
        table.add("MONITOR", shared.monitors()::begin);
        new RespPersistenceCommands(shared).register(table);
        new RespClusterCommands(shared.node()).register(table);
        ScriptRunner runner = new ScriptRunner(shared.scripts(), shared.node().newRandom());
        new RespScriptCommands(shared.scripts(), runner).register(table);
        new RespFunctionCommands(shared.scripts(), runner).register(table);
        new RespWaitCommands(shared.node()).register(table);
        table.requireComplete();
        return table;
    }

    private static void addRooms(
            RespCommandTable table, RespSharedState shared, StreamService rooms, RespCommandMetrics metrics) {
        RespStreamReader reader = new RespStreamReader(rooms.access());
        new RespStreamCommands(rooms, reader).register(table);
        new RespXReadCommand(reader).register(table);
        RespCompatStreamCommands published = new RespCompatStreamCommands(rooms, reader, shared);
        published.register(table);
        new RespPubSubCommands(shared.pubSub(), published).register(table);
        new RespXInfoCommand(reader).register(table);
        SharedGroupService groups = new SharedGroupService(
                rooms.access(), shared.settings().streams().groups());
        groups.deliveries().onProcessed(metrics::processed);
        RespConsumerGroupContext scope = new RespConsumerGroupContext(groups, reader, shared);
        new RespXGroupCommands(scope).register(table);
        new RespXReadGroupCommand(scope).register(table);
        new RespStreamPendingCommands(scope).register(table);
        new RespStreamClaimCommands(scope).register(table);
    }

    void add(String respName, RespCommandHandler handler) {
        int index = CommandCatalogue.indexOf(respName);
        CommandSpec spec = CommandCatalogue.ALL.get(index);
        commands.put(
                respName,
                new RespCommandEntry(
                        index,
                        spec,
                        respName.toLowerCase(Locale.ROOT),
                        spec.has(CommandFlag.WRITE),
                        RespQueueAdminCommands.authorized(spec, handler)));
    }

    private void requireComplete() {
        for (CommandSpec spec : CommandCatalogue.ALL) {
            String name = spec.redisName();
            if (!name.isEmpty() && commands.get(name) == null) {
                throw new IllegalStateException("no handler for " + name);
            }
        }
    }

    @Nullable
    RespCommandEntry find(RespArguments arguments) {
        return find(arguments.address(0), arguments.length(0));
    }

    @Nullable
    RespCommandEntry find(long name, int length) {
        return commands.get(name, length);
    }

    /** The error of Redis for an unknown command; arguments are shown up to a limit. */
    static SynapException unknown(RespArguments arguments) {
        StringBuilder shown = new StringBuilder();
        for (int i = 1; i < arguments.count() && shown.length() < NAME_SHOWN_MAX; i++) {
            String argument = cText(arguments, i, NAME_SHOWN_MAX - shown.length());
            shown.append('\'').append(argument).append("' ");
        }
        return new SynapException(
                ErrorCode.UNKNOWN_COMMAND,
                "unknown command '" + cText(arguments, 0, NAME_SHOWN_MAX) + "', with args beginning with: " + shown);
    }

    /** An argument as C prints it: up to a maximum length and its first zero byte. */
    static String cText(RespArguments arguments, int index, int lengthMax) {
        String text = arguments.latin1(index, lengthMax);
        int zero = text.indexOf('\0');
        return zero < 0 ? text : text.substring(0, zero);
    }
}
