package io.synap.server.resp;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.resp.RespArguments;
import io.synap.server.collection.CollectionCommands;
import io.synap.server.collection.CollectionKeys;
import io.synap.server.collection.bits.BitCommands;
import io.synap.server.collection.sorted.SortedSetCommands;
import io.synap.server.command.CommandCatalogue;
import io.synap.server.command.CommandFlag;
import io.synap.server.command.CommandSpec;
import io.synap.server.node.Access;
import io.synap.server.node.WholeDatabases;
import io.synap.server.stream.GroupCommands;
import io.synap.server.stream.StreamCommands;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The commands of one event loop by name. Confined to that loop. */
final class CommandTable {
    private static final int NAME_SHOWN_MAX = 128;
    private final NameTable<Command> commands = new NameTable<>();

    /** Creates the handlers of all commands for one event loop. */
    static CommandTable create(RespShared shared, Reply reply, Access access, CommandMetrics metrics) {
        CommandTable table = new CommandTable();
        StreamCommands rooms =
                new StreamCommands(access, shared.settings().streams().eventBytesMax()).onAppended(metrics::appended);
        new StringCommands(reply).register(table);
        new SetCommands(reply).register(table);
        new LimitCommands().register(table);
        new KeyCommands().register(table);
        new DatabaseCommands(new WholeDatabases(shared.node(), access)).register(table);
        new KeyspaceCommands(shared.node().newRandom()).register(table);
        CollectionCommands.Table collections =
                (name, handler) -> table.add(name, call -> call.executeOrContinue(handler));
        BitCommands.register(collections);
        CollectionKeys keys = new CollectionKeys(shared.node().newRandom());
        CollectionCommands.register(collections, keys);
        SortedSetCommands.register(collections, keys);
        new DumpCommands(access, shared).register(table);
        new ObjectCommands().register(table);
        addRooms(table, shared, rooms, metrics);
        new QueueAdminCommands().register(table);
        new QueuePublishCommands().register(table);
        new QueueReceiveCommand().register(table);
        new QueueSettleCommands().register(table);
        new DeadLetterCommands().register(table);
        TransactionCommands.register(table);
        new ConnectionCommands().register(table);
        new LoginCommands(shared.control().authenticator()).register(table);
        new AclCommands(shared.admin().accounts()).register(table);
        new ClientCommands(shared).register(table);
        new CommandCommands().register(table);
        ReplicationCommands replication = new ReplicationCommands(shared);
        replication.register(table);
        new InfoCommand(shared, replication).register(table);
        new ConfigCommands(shared).register(table);
        new ServerCommands(shared).register(table);
        table.add("MONITOR", shared.monitors()::begin);
        new DurabilityCommands(shared).register(table);
        new ClusterCommands(shared.node()).register(table);
        ScriptRunner runner = new ScriptRunner(shared.scripts(), shared.node().newRandom());
        new ScriptCommands(shared.scripts(), runner).register(table);
        new FunctionCommands(shared.scripts(), runner).register(table);
        new WaitCommands(shared.node()).register(table);
        table.requireComplete();
        return table;
    }

    private static void addRooms(CommandTable table, RespShared shared, StreamCommands rooms, CommandMetrics metrics) {
        RoomReader reader = new RoomReader(rooms.access());
        new RoomCommands(rooms, reader).register(table);
        new RoomReads(reader).register(table);
        PublishedRoomCommands published = new PublishedRoomCommands(rooms, reader, shared);
        published.register(table);
        new PubSubCommands(shared.pubSub(), published).register(table);
        new RoomInfo(reader).register(table);
        GroupCommands groups =
                new GroupCommands(rooms.access(), shared.settings().streams().groups());
        groups.deliveries().onProcessed(metrics::processed);
        GroupScope scope = new GroupScope(groups, reader, shared);
        new GroupAdminCommands(scope).register(table);
        new GroupReads(scope).register(table);
        new GroupPendingCommands(scope).register(table);
        new GroupClaimCommands(scope).register(table);
    }

    void add(String respName, CommandHandler handler) {
        int index = CommandCatalogue.indexOf(respName);
        CommandSpec spec = CommandCatalogue.ALL.get(index);
        commands.put(
                respName,
                new Command(
                        index,
                        spec,
                        respName.toLowerCase(Locale.ROOT),
                        spec.has(CommandFlag.WRITE),
                        QueueAdminCommands.authorized(spec, handler)));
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
    Command find(RespArguments arguments) {
        return find(arguments.address(0), arguments.length(0));
    }

    @Nullable
    Command find(long name, int length) {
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
