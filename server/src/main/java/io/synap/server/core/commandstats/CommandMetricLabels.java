package io.synap.server.core.commandstats;

import io.synap.protocol.command.CommandSpec;
import io.synap.server.core.command.CommandCatalogue;
import org.jspecify.annotations.Nullable;

/**
 * The metric labels of a command. Thread-safe, immutable.
 *
 * @param kv the operation label of a key-value command; {@link KvOperationLabel#OTHER} for all other commands
 * @param family the metric family of a queue, room, topic or group command; null for other commands
 * @param operation the index of the {@code operation} label value in that family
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
            case KV, KEY -> new CommandMetricLabels(KvOperationLabel.ofLabel(command.metricLabel()), null, 0);
            case QUEUE -> perResource(ResourceMetricFamily.QUEUE, command);
            case STREAM -> perResource(ResourceMetricFamily.STREAM, command);
            case TOPIC -> perResource(ResourceMetricFamily.TOPIC, command);
            case GROUP -> perResource(ResourceMetricFamily.GROUP, command);
            case HASH,
                    LIST,
                    SET,
                    SORTED_SET,
                    GEO,
                    BITMAP,
                    HYPERLOGLOG,
                    SCRIPT,
                    JOB,
                    PUBSUB,
                    PRESENCE,
                    LOGS,
                    CONNECTION,
                    SERVER -> new CommandMetricLabels(KvOperationLabel.OTHER, null, 0);
        };
    }

    private static CommandMetricLabels perResource(ResourceMetricFamily family, CommandSpec command) {
        return new CommandMetricLabels(KvOperationLabel.OTHER, family, family.operation(command.metricLabel()));
    }
}
