package io.synap.server.core.dispatch;

import io.synap.extension.text.TextTruncation;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.text.SpellingSuggester;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.security.ClientIdentity;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** The commands of one event loop, by name. Confined to it. */
public final class CommandRegistry {
    private static final int SHOWN_CHARS_MAX = 64;

    /** A command with its handler and its counter. Confined to the registry's event loop. */
    public static final class Entry {
        private final CommandSpec spec;
        private final CommandHandler handler;
        private final CommandMetricsRecorder.Counter counter;
        /** Computed lazily, because most commands never get a request. */
        private @Nullable FieldSchema payloadSchema;

        private @Nullable FieldSchema serverPayloadSchema;

        private Entry(CommandSpec spec, CommandHandler handler, CommandMetricsRecorder.Counter counter) {
            this.spec = spec;
            this.handler = handler;
            this.counter = counter;
        }

        public CommandSpec spec() {
            return spec;
        }

        public CommandHandler handler() {
            return handler;
        }

        public CommandMetricsRecorder.Counter counter() {
            return counter;
        }

        /** See {@link CommandEnvelope#payloadSchema}. */
        public FieldSchema payloadSchema() {
            if (payloadSchema == null) {
                payloadSchema = CommandEnvelope.payloadSchema(spec);
            }
            return payloadSchema;
        }

        /** Like {@link #payloadSchema()}, with the further fields that the server's own client may send. */
        public FieldSchema payloadSchema(ClientIdentity client) {
            if (spec.serverArgumentSchema().fields().isEmpty() || !client.equals(ClientIdentity.SERVER)) {
                return payloadSchema();
            }
            if (serverPayloadSchema == null) {
                serverPayloadSchema = payloadSchema().and(spec.serverArgumentSchema());
            }
            return serverPayloadSchema;
        }
    }

    private final Map<String, Entry> entries = new HashMap<>();
    private final Map<CommandRoute, CommandHandler> routeHandlers = new HashMap<>();
    private final CommandMetricsRecorder metrics;

    public CommandRegistry(CommandMetricsRecorder metrics) {
        this.metrics = metrics;
    }

    public CommandRegistry add(CommandSpec spec, CommandHandler handler) {
        Entry entry = new Entry(spec, handler, metrics.command(spec));
        if (entries.put(spec.name(), entry) != null) {
            throw new IllegalArgumentException("duplicate command: " + spec);
        }
        return this;
    }

    /** Sets the handler of a route whose arguments or result differ from those of its command. */
    public CommandRegistry add(CommandRoute route, CommandHandler handler) {
        routeHandlers.put(route, handler);
        return this;
    }

    /**
     * Replaces the handler of a registered command, and those of its routes.
     *
     * @param wrapper gets the route's path template, or an empty one for the command's own handler
     */
    void wrap(String name, BiFunction<String, CommandHandler, CommandHandler> wrapper) {
        Entry entry = Objects.requireNonNull(entries.get(name), name);
        entries.put(name, new Entry(entry.spec(), wrapper.apply("", entry.handler()), entry.counter()));
        for (CommandRoute route : entry.spec().routes()) {
            routeHandlers.computeIfPresent(route, (_, handler) -> wrapper.apply(route.template(), handler));
        }
    }

    /** The route's own handler, or else that of its command. */
    public CommandHandler handler(CommandSpec command, CommandRoute route) {
        CommandHandler routeHandler = routeHandlers.get(route);
        return routeHandler == null ? handler(command.name()) : routeHandler;
    }

    /** The handler of a command that is registered. */
    public CommandHandler handler(String name) {
        Entry entry = entries.get(name);
        if (entry == null) {
            throw new IllegalArgumentException("no such command: " + name);
        }
        return entry.handler();
    }

    /** The counter of a command, for work that it does outside of a call. */
    public CommandMetricsRecorder.Counter counter(String name) {
        Entry entry = entries.get(name);
        return entry == null ? metrics.command(CommandCatalogue.get(name)) : entry.counter();
    }

    public Set<String> names() {
        return new TreeSet<>(entries.keySet());
    }

    /** The command of that name; null if it does not exist. */
    public @Nullable Entry find(String name) {
        return entries.get(name);
    }

    /** @throws SynapException UNKNOWN_COMMAND, with suggestions of similar names */
    public Entry require(String name) {
        Entry entry = entries.get(name);
        if (entry != null) {
            return entry;
        }
        String shown = TextTruncation.abridge(name, SHOWN_CHARS_MAX);
        List<String> nearest = SpellingSuggester.suggest(shown, entries.keySet());
        throw new SynapException(
                ErrorCode.UNKNOWN_COMMAND,
                "unknown command '" + shown + "'"
                        + (nearest.isEmpty()
                                ? "; command.list has all"
                                : "; nearest are " + String.join(", ", nearest)));
    }
}
