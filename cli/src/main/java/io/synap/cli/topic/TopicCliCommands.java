package io.synap.cli.topic;

import static io.synap.cli.command.CliResultPrinter.done;
import static io.synap.cli.command.CliResultPrinter.result;
import static io.synap.cli.command.CliResultPrinter.rows;

import io.synap.cli.command.CliCommandGroup;
import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.CliPageFetcher;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.ExitCodes;
import io.synap.cli.command.StdinBatchPublisher;
import io.synap.cli.event.CliEventFormatter;
import io.synap.cli.event.StreamCliOptions;
import io.synap.cli.output.PlainTextFormatter;
import io.synap.cli.output.TableColumns;
import io.synap.client.wire.Value;
import io.synap.protocol.text.Plural;
import java.util.List;

/** The CLI commands for partitioned topics. Stateless. */
public final class TopicCliCommands {
    private static final CliParameter<String> TOPIC = CliParameter.text("TOPIC", "topic", "");
    private static final CliParameter<String> DATA =
            CliParameter.content("[DATA]", "data", "Text or JSON, - for standard input, or @FILE for a file.");
    private static final CliParameter<Long> LIMIT = CliParameter.number(
                    "-n, --limit N", "limit", "Maximum number of events, up to 1000; default: 100.")
            .withDefault(100L);

    private static final TableColumns PARTITIONS = new TableColumns()
            .column("partition", "partition_id")
            .column("room")
            .column("events", "message_count")
            .column("bytes", "total_bytes")
            .column("first", "min_offset")
            .column("next", "next_offset");

    private TopicCliCommands() {}

    public static CliCommandGroup group() {
        CliCommandGroup topic =
                new CliCommandGroup("topic", "Publish and read events of topics, which have partitions.");
        topic.command("create", "Create a topic.", TOPIC)
                .with(CliParameter.number("-p, --partitions N", "num_partitions", "Number of partitions; default: 3."))
                .with(StreamCliOptions.RETENTION)
                .calls(
                        "topic.create",
                        done(created -> "created with "
                                + Plural.of(created.get("num_partitions").integer(), "partition")));
        topic.command(
                        "alter",
                        "Add partitions to a topic, or change the retention and compaction of all of them.",
                        TOPIC)
                .with(CliParameter.number(
                        "-p, --partitions N",
                        "num_partitions",
                        "Number of partitions afterwards; keys can move to other partitions."))
                .with(StreamCliOptions.RETENTION)
                .calls(
                        "topic.alter",
                        done(altered -> "altered; it has "
                                + Plural.of(altered.get("num_partitions").integer(), "partition")));
        addEvents(topic);
        topic.command("list", "List the names of all topics.")
                .runs(run ->
                        result().print(run, new Value.Sequence(CliPageFetcher.names(run, "topic.list", "topics"))));
        topic.command("stats", "Show the statistics of the partitions of a topic.", TOPIC)
                .calls(
                        "topic.stats",
                        (run, stats) ->
                                (run.output().isJson() ? result() : rows("partitions", PARTITIONS)).print(run, stats));
        topic.command("delete", "Delete a topic with its events and the groups that read it.", TOPIC)
                .calls("topic.delete", done("deleted"))
                .confirm("Delete topic '%s' with its events and groups?");
        return topic;
    }

    private static void addEvents(CliCommandGroup topic) {
        topic.command(
                        "publish",
                        "Publish an event to the partition of its key, or with --batch or --lines the lines of"
                                + " standard input.")
                .with(TOPIC, DATA)
                .with(CliParameter.number(
                        "-p, --partition N", "partition_id", "Publish to this partition instead of that of the key."))
                .with(StreamCliOptions.EVENT)
                .with(StdinBatchPublisher.PARAMETERS)
                .usage(help -> help.footer(
                        "",
                        "With --batch, a line is a JSON object such as {\"event\": \"placed\", \"data\": {\"total\":"
                                + " 12}, \"key\": \"o7\"}.",
                        "Options are defaults for fields that a line does not have."))
                .runs(TopicCliCommands::publish);
        topic.command("read", "Print events of a partition. Exit code 1 if there is none.", TOPIC)
                .with(CliParameter.number("PARTITION", "partition_id", ""))
                .with(CliParameter.number("--from OFFSET", "from_offset", "Offset to start at; default: the first."))
                .with(LIMIT, CliInvocation.WAIT)
                .calls("topic.consume", TopicCliCommands::printPage);
        topic.command("tail", "Print events of all partitions as they arrive, until interrupted.", TOPIC)
                .with(CliParameter.numbers("-p, --partition N", "partitions", "Only this partition; can be repeated."))
                .with(StreamCliOptions.START)
                .follows(
                        "topic.subscribe",
                        "following the topic; press Ctrl-C to stop",
                        (style, event) -> PlainTextFormatter.escaped(
                                        event.get("room").textIfAny().orElse(""), /* keepLines= */ false)
                                + "  "
                                + CliEventFormatter.describe(style, event));
    }

    private static int publish(CliInvocation run) {
        if (StdinBatchPublisher.isUsed(run)) {
            if (run.has(DATA)) {
                throw run.usageError("use either DATA or one of --batch and --lines");
            }
            return StdinBatchPublisher.publish(run, "topic.publish", "events", "data", "events");
        }
        return done(result -> "partition " + result.get("partition_id").integer() + ", offset "
                        + result.get("offset").integer())
                .print(run, run.call("topic.publish"));
    }

    private static int printPage(CliInvocation run, Value page) {
        List<Value> events = page.get("events").elements().stream()
                .map(CliEventFormatter::withDecodedData)
                .toList();
        if (!events.isEmpty() || run.output().isJson()) {
            CliEventFormatter.columns().print(run.output(), events);
        }
        if (events.size() == run.get(LIMIT)) {
            run.output().note("continue with --from " + page.get("next_offset").integer());
        }
        return events.isEmpty() ? ExitCodes.NEGATIVE : ExitCodes.OK;
    }
}
