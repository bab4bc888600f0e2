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
    /** A subcommand. Its arity includes both names. */
    public record Subcommand(String fullName, int arity, String summary, RespCommandHandler handler) {
        boolean accepts(int arguments) {
            return arity >= 0 ? arguments == arity : arguments >= -arity;
        }
    }

    private final String container;
    private final CaseInsensitiveNameTable<Subcommand> table = new CaseInsensitiveNameTable<>();
    private final List<Subcommand> all = new ArrayList<>();
    private @Nullable RespCommandHandler alone;
    private final List<String> help = new ArrayList<>();

    public SubcommandDispatcher(String container) {
        this.container = container;
        help.add(container + " <subcommand> [<arg> [value] [opt] ...]. Subcommands are:");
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
        all.add(added);
    }

    public List<Subcommand> subcommands() {
        return List.copyOf(all);
    }

    /** Sets the handler of the command without a subcommand. */
    public SubcommandDispatcher alone(RespCommandHandler handler) {
        alone = handler;
        return this;
    }

    private String fullName(String name) {
        return container.toLowerCase(Locale.ROOT) + "|" + name.toLowerCase(Locale.ROOT);
    }

    @Override
    public void execute(RespCommandContext call) {
        RespCommandHandler handler = find(call);
        call.requireNotSubscribed();
        handler.execute(call);
    }

    /** @throws SynapException if the subcommand is unknown, or has another number of arguments */
    RespCommandHandler find(RespCommandContext call) {
        RespCommandHandler own = alone;
        if (own != null && call.count() == 1) {
            return own;
        }
        @Nullable Subcommand wanted = table.get(call.address(1), call.length(1));
        if (wanted == null) {
            throw new SynapException(
                    ErrorCode.UNKNOWN_COMMAND,
                    "unknown subcommand '"
                            + RespCommandTable.cText(call.arguments(), 1, 128)
                            + "'. Try "
                            + container
                            + " HELP.");
        }
        call.name(wanted.fullName());
        if (!wanted.accepts(call.count())) {
            throw call.arity();
        }
        return wanted.handler();
    }

    /** The error of Redis for a known subcommand with invalid arguments. */
    public static SynapException wrongArguments(RespCommandContext call, String container) {
        return RespCommandContext.error("unknown subcommand or wrong number of arguments for '"
                + RespCommandTable.cText(call.arguments(), 1, 128) + "'. Try " + container + " HELP.");
    }

    private void help(RespCommandContext call) {
        call.reply().array(help.size() + 2);
        help.forEach(call.reply()::simple);
        call.reply().simple("HELP");
        call.reply().simple("    Print this help.");
    }
}
