package io.synap.cli.pubsub;

import static io.synap.cli.command.CliResultPrinter.done;
import static io.synap.cli.command.CliResultPrinter.field;
import static io.synap.cli.command.CliResultPrinter.number;
import static io.synap.cli.command.CliResultPrinter.result;

import io.synap.cli.command.CliCommandGroup;
import io.synap.cli.command.CliParameter;
import io.synap.cli.output.AnsiStyle;
import io.synap.cli.output.CliEventLineBuilder;
import io.synap.client.wire.Value;
import io.synap.client.wire.WireEvent;

/** The CLI commands for pub/sub channels. Stateless. */
public final class PubSubCliCommands {
    private static final CliParameter<String> CHANNEL = CliParameter.text("CHANNEL", "channel", "");

    private PubSubCliCommands() {}

    public static CliCommandGroup group() {
        CliCommandGroup pubsub =
                new CliCommandGroup("pubsub", "Publish messages to current subscribers; messages are not stored.");
        pubsub.command("publish", "Publish a message. Exit code 1 if there is no subscriber.", CHANNEL)
                .with(CliParameter.content("MESSAGE", "payload", "Text, - for standard input, or @FILE for a file."))
                .with(CliParameter.pairs(
                        "--metadata NAME=TEXT", "metadata", "Metadata of the message; can be repeated."))
                .calls(
                        "pubsub.publish",
                        done(result -> subscribers(
                                        result.get("subscribers_matched").integer()))
                                .okIf(result ->
                                        result.get("subscribers_matched").integer() > 0));
        pubsub.command("subscribe", "Print messages as they arrive.")
                .alias("tail")
                .with(CliParameter.texts(
                        "CHANNEL...", "channels", "A channel, or a pattern such as orders.* or orders.>."))
                .with(CliParameter.text(
                        "--group NAME", "group", "Join a group; each message goes to one of its subscribers."))
                .with(CliParameter.choice(
                        "--policy WHAT",
                        "policy",
                        "Slow consumer policy: disconnect or drop-oldest.",
                        "disconnect",
                        "drop-oldest"))
                .with(CliParameter.number(
                        "--buffer N", "buffer", "Maximum number of messages that the server buffers."))
                .follows("pubsub.subscribe", "listening to %s; press Ctrl-C to stop", PubSubCliCommands::describe);
        pubsub.command("channels", "List channels that have subscribers. Subscribers of patterns do not count.")
                .with(CliParameter.text("[PATTERN]", "match", "A pattern such as orders.*."))
                .with(CliParameter.number("--limit N", "limit", "Maximum number of channels."))
                .calls("pubsub.topics", field("topics"));
        pubsub.command(
                        "info",
                        "Print the number of subscribers of a channel. Subscribers of patterns do not count. Exit code"
                                + " 1 if there is none.")
                .with(CHANNEL)
                .calls(
                        "pubsub.info",
                        number("subscriber_count")
                                .okIf(info -> info.get("subscriber_count").integer() > 0));
        pubsub.command("stats", "Show statistics of all channels.").calls("pubsub.stats", result());
        return pubsub;
    }

    private static String subscribers(long count) {
        return count == 1 ? "1 subscriber" : count + " subscribers";
    }

    private static String describe(AnsiStyle style, WireEvent event) {
        return event.type().equals("gap")
                ? new CliEventLineBuilder(style)
                        .kind("gap")
                        .detail(
                                "dropped",
                                event.get("dropped").integer() == 0 ? new Value.Text("unknown") : event.get("dropped"))
                        .toString()
                : new CliEventLineBuilder(style)
                        .time(event.get("timestamp"))
                        .name(event.get("topic"))
                        .content(event.get("payload"))
                        .toString();
    }
}
