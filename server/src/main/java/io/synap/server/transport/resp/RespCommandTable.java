package io.synap.server.transport.resp;

import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.EncodedOperation;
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
    private static final int NAME_SHOWN_MAX = 128;
    private final CaseInsensitiveNameTable<RespCommandEntry> commands;
    private final BiFunction<CommandSpec, RespCommandHandler, RespCommandHandler> decorator;

    /** By the name of the command. A decorator hides the type of a handler. */
    private final Map<String, SubcommandDispatcher> containers;

    /** By the lower-case name of the command. */
    private final Map<String, RespCommandEntry> overloads;

    RespCommandTable() {
        this(new CaseInsensitiveNameTable<>(), new HashMap<>(), new HashMap<>(), (_, handler) -> handler);
    }

    private RespCommandTable(
            CaseInsensitiveNameTable<RespCommandEntry> commands,
            Map<String, SubcommandDispatcher> containers,
            Map<String, RespCommandEntry> overloads,
            BiFunction<CommandSpec, RespCommandHandler, RespCommandHandler> decorator) {
        this.commands = commands;
        this.containers = containers;
        this.overloads = overloads;
        this.decorator = decorator;
    }

    /** A view of this table that wraps each handler when it is added. */
    public RespCommandTable decorated(BiFunction<CommandSpec, RespCommandHandler, RespCommandHandler> wrapper) {
        return new RespCommandTable(
                commands,
                containers,
                overloads,
                (spec, handler) -> decorator.apply(spec, wrapper.apply(spec, handler)));
    }

    public void add(CommandSpec command, RespCommandHandler handler) {
        String respName = command.redisName();
        int index = CommandCatalogue.indexOf(respName);
        CommandSpec spec = CommandCatalogue.ALL.get(index);
        if (handler instanceof SubcommandDispatcher container) {
            containers.put(respName, container);
        }
        commands.put(respName, RespCommandEntry.of(index, spec, decorator.apply(spec, handler)));
    }

    /** Adds a form of a command that has another number of arguments, and a descriptor of its own. */
    public void addOverload(CommandSpec form, RespCommandHandler handler) {
        RespCommandEntry entry =
                RespCommandEntry.of(CommandCatalogue.indexOf(form.redisName()), form, decorator.apply(form, handler));
        overloads.put(entry.lowerName(), entry);
    }

    /** The subcommands of a command; none if it has none. */
    public List<SubcommandDispatcher.Subcommand> subcommands(CommandSpec command) {
        SubcommandDispatcher container = containers.get(command.redisName());
        return container == null ? List.of() : container.subcommands();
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
        if (command == null || command.accepts(arguments.count())) {
            return command;
        }
        RespCommandEntry overload = overloads.get(command.lowerName());
        return overload != null && overload.accepts(arguments.count()) ? overload : command;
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
    public static String cText(RespArguments arguments, int index, int lengthMax) {
        String text = arguments.latin1(index, Math.min(lengthMax, EncodedOperation.KEY_BYTES_MAX));
        int zero = text.indexOf('\0');
        return zero < 0 ? text : text.substring(0, zero);
    }
}
