package io.synap.server.transport.resp;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.transport.resp.codec.CaseInsensitiveNameTable;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** A command with subcommands, such as CLIENT. Confined to one event loop. */
public final class SubcommandDispatcher implements RespCommandHandler {
    /** A subcommand. Its arity counts the command and subcommand names; a negative arity is a minimum, as in Redis. */
    public record Subcommand(String fullName, int arity, String summary, RespCommandHandler handler) {
        boolean accepts(int arguments) {
            return arity >= 0 ? arguments == arity : arguments >= -arity;
        }
    }

    private final String commandName;
    private final CaseInsensitiveNameTable<Subcommand> table = new CaseInsensitiveNameTable<>();
    private final List<Subcommand> subcommands = new ArrayList<>();
    private @Nullable RespCommandHandler defaultHandler;
    private final List<String> help = new ArrayList<>();

    public SubcommandDispatcher(String commandName) {
        this.commandName = commandName;
        help.add(commandName + " <subcommand> [<arg> [value] [opt] ...]. Subcommands are:");
        put("HELP", 2, "Print this help.", this::help);
    }

    public SubcommandDispatcher add(String name, int arity, String explanation, RespCommandHandler handler) {
        put(name, arity, explanation, handler);
        help.add(name);
        help.add("    " + explanation);
        return this;
    }

    private void put(String name, int arity, String summary, RespCommandHandler handler) {
        Subcommand added = new Subcommand(fullName(name), arity, summary, handler);
        table.put(name, added);
        subcommands.add(added);
    }

    public List<Subcommand> subcommands() {
        return List.copyOf(subcommands);
    }

    /** Sets the handler of the command without a subcommand. */
    public SubcommandDispatcher defaultHandler(RespCommandHandler handler) {
        defaultHandler = handler;
        return this;
    }

    private String fullName(String name) {
        return commandName.toLowerCase(Locale.ROOT) + "|" + name.toLowerCase(Locale.ROOT);
    }

    @Override
    public void execute(RespCommandContext call) {
        RespCommandHandler handler = find(call);
        call.requireNotSubscribed();
        handler.execute(call);
    }

    /**
     * Returns the handler of the requested subcommand.
     *
     * @throws SynapException if the subcommand is unknown or has the wrong number of arguments
     */
    RespCommandHandler find(RespCommandContext call) {
        RespCommandHandler handler = defaultHandler;
        if (handler != null && call.count() == 1) {
            return handler;
        }
        @Nullable Subcommand subcommand = table.get(call.address(1), call.length(1));
        if (subcommand == null) {
            throw new SynapException(
                    ErrorCode.UNKNOWN_COMMAND,
                    "unknown subcommand '"
                            + RespCommandTable.cString(call.arguments(), 1, 128)
                            + "'. Try "
                            + commandName
                            + " HELP.");
        }
        call.setSubcommandName(subcommand.fullName());
        if (!subcommand.accepts(call.count())) {
            throw call.arityError();
        }
        return subcommand.handler();
    }

    /** The error of Redis for a known subcommand with invalid arguments. */
    public static SynapException wrongArguments(RespCommandContext call, String commandName) {
        return RespCommandContext.error("unknown subcommand or wrong number of arguments for '"
                + RespCommandTable.cString(call.arguments(), 1, 128) + "'. Try " + commandName + " HELP.");
    }

    private void help(RespCommandContext call) {
        call.reply().array(help.size() + 2);
        help.forEach(call.reply()::simple);
        call.reply().simple("HELP");
        call.reply().simple("    Print this help.");
    }
}
