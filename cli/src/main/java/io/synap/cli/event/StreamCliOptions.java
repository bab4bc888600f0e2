package io.synap.cli.event;

import io.synap.cli.command.CliParameter;
import java.util.List;

/** The options that rooms and topics have in common. Stateless. */
public final class StreamCliOptions {
    /** The options that set the fields of a published event. */
    public static final List<CliParameter<?>> EVENT = List.of(
            CliParameter.text("-e, --event TYPE", "event", "Event type."),
            CliParameter.text("--key KEY", "key", "Event key, for compaction and partitioning."),
            CliParameter.pairs("--header NAME=VALUE", "headers", "A header; can be repeated."),
            CliParameter.text("--correlation-id ID", "correlation_id", "Correlation ID, which related events share."),
            CliParameter.text("--causation-id ID", "causation_id", "ID of the event that caused this one."),
            CliParameter.text("--user-id ID", "user_id", "ID of the user."),
            CliParameter.text("--source NAME", "source", "Name of the source."),
            CliParameter.fields(
                    "--meta NAME=VALUE",
                    "metadata",
                    "Other metadata: request_id, version, aggregate_id or aggregate_type; can be repeated."));

    /** Event retention options. */
    public static final List<CliParameter<?>> RETENTION = List.of(
            CliParameter.number("--keep-events N", "retention.count", "Maximum number of events; 0 for no limit."),
            CliParameter.size(
                    "--keep-bytes BYTES",
                    "retention.bytes",
                    "Maximum size of all events, such as 64MB; 0 for no limit."),
            CliParameter.time(
                    "--keep-for TIME", "retention.age_ms", "Maximum age of events, such as 7d; 0 for no limit."),
            CliParameter.size(
                    "--memory-bytes BYTES",
                    "retention.memory_bytes",
                    "Memory budget for the newest events; older ones move to disk. 0 keeps all in memory."),
            CliParameter.choice(
                    "--compaction HOW",
                    "compaction",
                    "none, or key to keep only the newest event of each key.",
                    "none",
                    "key"));

    /** The start position of a subscription. */
    public static final CliParameter<String> START = CliParameter.text(
            "--from WHERE", "from", "Start at: next, first, last, an offset, a stream ID, or a time; default: next.");

    private StreamCliOptions() {}
}
