package io.synap.server.core.commandstats;

import io.synap.protocol.command.CommandSpec;
import io.synap.server.core.command.CommandCatalogue;
import org.jspecify.annotations.Nullable;

/**
 * The labels of a command in metrics. Thread-safe, immutable.
 *
 * @param kv the label among commands on keys; {@link KvOperationLabel#OTHER} for all other commands
 * @param family counts the command by the name of its queue, room, topic or group; null for other commands
 * @param operation the number of the label {@code operation} in that family
 */
public record CommandMetricLabels(
        KvOperationLabel kv, @Nullable ResourceMetricFamily family, int operation) {
    private static final CommandMetricLabels[] BY_INDEX =
            CommandCatalogue.ALL.stream().map(CommandMetricLabels::of).toArray(CommandMetricLabels[]::new);

    public static CommandMetricLabels of(int catalogueIndex) {
        return BY_INDEX[catalogueIndex];
    }

    public static CommandMetricLabels of(CommandSpec command) {
        return switch (command.family()) {
            case KV, KEY -> new CommandMetricLabels(KvOperationLabel.ofLabel(command.label()), null, 0);
            case QUEUE -> named(ResourceMetricFamily.QUEUE, command);
            case STREAM -> named(ResourceMetricFamily.STREAM, command);
            case TOPIC -> named(ResourceMetricFamily.TOPIC, command);
            case GROUP -> named(ResourceMetricFamily.GROUP, command);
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
                    SERVER -> new CommandMetricLabels(KvOperationLabel.OTHER, null, 0);
        };
    }

    private static CommandMetricLabels named(ResourceMetricFamily family, CommandSpec command) {
        return new CommandMetricLabels(KvOperationLabel.OTHER, family, family.operation(command.label()));
    }
}
