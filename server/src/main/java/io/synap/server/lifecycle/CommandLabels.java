package io.synap.server.lifecycle;

import io.synap.server.command.CommandCatalogue;
import io.synap.server.command.CommandSpec;
import io.synap.server.telemetry.KvCommand;
import io.synap.server.telemetry.NamedFamily;
import org.jspecify.annotations.Nullable;

/**
 * The labels of a command in metrics. Thread-safe, immutable.
 *
 * @param kv the label among commands on keys; {@link KvCommand#OTHER} for all other commands
 * @param family counts the command by the name of its queue, room, topic or group; null for other commands
 * @param operation the number of the label {@code operation} in that family
 */
record CommandLabels(KvCommand kv, @Nullable NamedFamily family, int operation) {
    private static final CommandLabels[] BY_INDEX =
            CommandCatalogue.ALL.stream().map(CommandLabels::of).toArray(CommandLabels[]::new);

    static CommandLabels of(int catalogueIndex) {
        return BY_INDEX[catalogueIndex];
    }

    static CommandLabels of(CommandSpec command) {
        return switch (command.family()) {
            case KV, KEY -> new CommandLabels(KvCommand.ofLabel(command.label()), null, 0);
            case QUEUE -> named(NamedFamily.QUEUE, command);
            case STREAM -> named(NamedFamily.STREAM, command);
            case TOPIC -> named(NamedFamily.TOPIC, command);
            case GROUP -> named(NamedFamily.GROUP, command);
            case HASH,
                    LIST,
                    SET,
                    SORTED_SET,
                    GEO,
                    BITMAP,
                    HYPERLOGLOG,
                    SCRIPT,
                    PUBSUB,
                    PRESENCE,
                    LOGS,
                    CONNECTION,
                    SERVER -> new CommandLabels(KvCommand.OTHER, null, 0);
        };
    }

    private static CommandLabels named(NamedFamily family, CommandSpec command) {
        return new CommandLabels(KvCommand.OTHER, family, family.operation(command.label()));
    }
}
