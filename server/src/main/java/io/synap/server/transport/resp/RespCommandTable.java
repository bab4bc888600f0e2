package io.synap.server.transport.resp;

import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.resp.RespArguments;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.transport.resp.codec.CaseInsensitiveNameTable;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** The commands of one event loop by name. Confined to that loop. */
public final class RespCommandTable {
    private static final int ERROR_TEXT_LENGTH_MAX = 128;
    private final CaseInsensitiveNameTable<RespCommandEntry> commands;
    private final BiFunction<CommandSpec, RespCommandHandler, RespCommandHandler> decorator;

    /**
     * The subcommand dispatchers by command name. They are kept separately, because a decorator hides the type of a
     * handler.
     */
    private final Map<String, SubcommandDispatcher> dispatchers;

    /** The overloads (see {@link #addOverload}) by lower-case command name. */
    private final Map<String, RespCommandEntry> overloads;

    RespCommandTable() {
        this(new CaseInsensitiveNameTable<>(), new HashMap<>(), new HashMap<>(), (_, handler) -> handler);
    }

    private RespCommandTable(
            CaseInsensitiveNameTable<RespCommandEntry> commands,
            Map<String, SubcommandDispatcher> dispatchers,
            Map<String, RespCommandEntry> overloads,
            BiFunction<CommandSpec, RespCommandHandler, RespCommandHandler> decorator) {
        this.commands = commands;
        this.dispatchers = dispatchers;
        this.overloads = overloads;
        this.decorator = decorator;
    }

    /** A view of this table that wraps each handler when it is added. */
    public RespCommandTable decorated(BiFunction<CommandSpec, RespCommandHandler, RespCommandHandler> wrapper) {
        return new RespCommandTable(
                commands,
                dispatchers,
                overloads,
                (spec, handler) -> decorator.apply(spec, wrapper.apply(spec, handler)));
    }

    public void add(CommandSpec command, RespCommandHandler handler) {
        String respName = command.redisName();
        int index = CommandCatalogue.indexOf(respName);
        CommandSpec spec = CommandCatalogue.ALL.get(index);
        if (handler instanceof SubcommandDispatcher dispatcher) {
            dispatchers.put(respName, dispatcher);
        }
        commands.put(respName, RespCommandEntry.of(index, spec, decorator.apply(spec, handler)));
    }

    /** Adds a form of a command that has another number of arguments, and a descriptor of its own. */
    public void addOverload(CommandSpec overload, RespCommandHandler handler) {
        RespCommandEntry entry = RespCommandEntry.of(
                CommandCatalogue.indexOf(overload.redisName()), overload, decorator.apply(overload, handler));
        overloads.put(entry.lowerName(), entry);
    }

    /** The subcommands of a command; none if it has none. */
    public List<SubcommandDispatcher.Subcommand> subcommands(CommandSpec command) {
        SubcommandDispatcher dispatcher = dispatchers.get(command.redisName());
        return dispatcher == null ? List.of() : dispatcher.subcommands();
    }

    void requireComplete() {
        for (CommandSpec spec : CommandCatalogue.ALL) {
            String name = spec.redisName();
            if (!name.isEmpty() && commands.get(name) == null) {
                throw new IllegalStateException("no handler for " + name);
            }
        }
    }

    @Nullable
    public RespCommandEntry find(RespArguments arguments) {
        RespCommandEntry command = find(arguments.address(0), arguments.length(0));
        if (command == null || command.acceptsArgumentCount(arguments.count())) {
            return command;
        }
        RespCommandEntry overload = overloads.get(command.lowerName());
        return overload != null && overload.acceptsArgumentCount(arguments.count()) ? overload : command;
    }

    @Nullable
    RespCommandEntry find(long name, int length) {
        return commands.get(name, length);
    }

    /** The error of Redis for an unknown command; arguments are shown up to a limit. */
    static SynapException unknownCommandError(RespArguments arguments) {
        StringBuilder shown = new StringBuilder();
        for (int i = 1; i < arguments.count() && shown.length() < ERROR_TEXT_LENGTH_MAX; i++) {
            String argument = cString(arguments, i, ERROR_TEXT_LENGTH_MAX - shown.length());
            shown.append('\'').append(argument).append("' ");
        }
        return new SynapException(
                ErrorCode.UNKNOWN_COMMAND,
                "unknown command '" + cString(arguments, 0, ERROR_TEXT_LENGTH_MAX) + "', with args beginning with: "
                        + shown);
    }

    /** Returns an argument as Redis prints it with C's printf: cut at a maximum length and at its first zero byte. */
    public static String cString(RespArguments arguments, int index, int lengthMax) {
        String text = arguments.latin1Prefix(index, Math.min(lengthMax, EncodedOperation.KEY_BYTES_MAX));
        int zero = text.indexOf('\0');
        return zero < 0 ? text : text.substring(0, zero);
    }
}
