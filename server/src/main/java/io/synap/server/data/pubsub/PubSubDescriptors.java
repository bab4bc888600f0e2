package io.synap.server.data.pubsub;

import static io.synap.protocol.command.CommandFlag.FAST;
import static io.synap.protocol.command.CommandFlag.LOADING;
import static io.synap.protocol.command.CommandFlag.NOSCRIPT;
import static io.synap.protocol.command.CommandFlag.PUBSUB;
import static io.synap.protocol.command.CommandFlag.STALE;
import static io.synap.protocol.command.CommonFields.COUNT;
import static io.synap.protocol.command.CommonFields.LIMIT;
import static io.synap.protocol.command.CommonFields.pageOf;
import static io.synap.protocol.command.Field.array;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.JsonType.STRING;
import static io.synap.protocol.command.Route.get;
import static io.synap.protocol.command.Route.post;
import static io.synap.server.data.pubsub.PubSubFields.BARE_RESULT;
import static io.synap.server.data.pubsub.PubSubFields.CHANNEL;
import static io.synap.server.data.pubsub.PubSubFields.CHANNEL_INFO;
import static io.synap.server.data.pubsub.PubSubFields.DATA;
import static io.synap.server.data.pubsub.PubSubFields.MATCH;
import static io.synap.server.data.pubsub.PubSubFields.METADATA;
import static io.synap.server.data.pubsub.PubSubFields.PAYLOAD;
import static io.synap.server.data.pubsub.PubSubFields.PAYLOAD_BASE64;
import static io.synap.server.data.pubsub.PubSubFields.SUBSCRIBER_ID;
import static io.synap.server.data.pubsub.PubSubFields.TOPIC;
import static io.synap.server.data.pubsub.PubSubFields.TOPICS;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.KeySpec;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.ResourceKind;
import io.synap.protocol.command.Route;
import java.util.List;
import java.util.Locale;

/** The commands on channels. Immutable. */
public final class PubSubDescriptors {
    // These routes have handlers of their own.
    static final Route CHANNELS_ROUTE = get("/api/v1/channels")
            .about("List channels that have subscriptions by name, with their number.")
            .answers(pageOf(CHANNEL_INFO, "The channels."));

    public static final List<CommandSpec> ALL = List.of(
            command(Permission.WRITE, "publish", "Publishes a message to the subscribers of a channel.")
                    .takes(optional(PAYLOAD, PAYLOAD_BASE64, DATA, METADATA))
                    .answers(
                            string("message_id", "The id of the message."),
                            optional(TOPIC),
                            integer("subscribers_matched", "The number of subscriptions that receive it."))
                    .of(ResourceKind.CHANNEL, TOPIC)
                    .redis("PUBLISH", 3, KeySpec.NONE, PUBSUB, LOADING, STALE, FAST)
                    .pathVariables(CHANNEL)
                    .at(post("/api/v1/channels/{channel}/messages")
                            .about("Publish a message to the present subscribers of a channel.")
                            .reads(optional(PAYLOAD, PAYLOAD_BASE64, DATA, METADATA)))
                    .at(post("/pubsub/{topic}/publish").compatible()),
            command(Permission.READ, "subscribe", "Subscribes to channels.")
                    .redis("SUBSCRIBE", -2, KeySpec.NONE, PUBSUB, NOSCRIPT, LOADING, STALE)
                    .answers(BARE_RESULT)
                    .at(post("/pubsub/subscribe")
                            .compatible()
                            .about("Register a subscriber, which receives nothing without a connection.")
                            .reads(optional(
                                    TOPICS, array("channels", STRING, "Channels or patterns."), SUBSCRIBER_ID))),
            command(Permission.READ, "unsubscribe", "Ends subscriptions to channels.")
                    .redis("UNSUBSCRIBE", -1, KeySpec.NONE, PUBSUB, NOSCRIPT, LOADING, STALE)
                    .answers(BARE_RESULT)
                    .at(post("/pubsub/unsubscribe")
                            .compatible()
                            .about("End a registered subscriber's topics, or all of them.")
                            .reads(optional(SUBSCRIBER_ID, TOPICS))),
            redis(Permission.READ, "PSUBSCRIBE", -2, "Subscribes to patterns of channels."),
            redis(Permission.READ, "PUNSUBSCRIBE", -1, "Ends subscriptions to patterns."),
            command(Permission.WRITE, "spublish", "Publishes a message to a shard channel.")
                    .redis("SPUBLISH", 3, KeySpec.NONE, PUBSUB, LOADING, STALE, FAST)
                    .unnamed(),
            redis(Permission.READ, "SSUBSCRIBE", -2, "Subscribes to shard channels."),
            redis(Permission.READ, "SUNSUBSCRIBE", -1, "Ends subscriptions to shard channels."),
            command(Permission.READ, "pubsub", "Reports on channels and subscriptions.")
                    .redis("PUBSUB", -2, KeySpec.NONE)
                    .unnamed(),
            command(Permission.READ, "topics", "Lists the channels that have subscribers.")
                    .takes(optional(MATCH, LIMIT))
                    .answers(TOPICS, COUNT)
                    .at(CHANNELS_ROUTE)
                    .at(get("/pubsub/topics").compatible()),
            command(Permission.READ, "info", "Returns the number of subscribers of a channel.")
                    .answers(optional(TOPIC), integer("subscriber_count", "The number of subscriptions."))
                    .of(ResourceKind.CHANNEL, TOPIC)
                    .pathVariables(CHANNEL)
                    .at(get("/api/v1/channels/{channel}")
                            .about("Return the number of subscriptions to a channel by its name.")
                            .query(FieldSchema.NONE))
                    .at(get("/pubsub/{topic}/info").compatible()),
            command(Permission.READ, "stats", "Returns figures about all channels.")
                    .with(CommandTrait.ON_ALL_NAMES)
                    .answers(
                            integer("total_topics", "The number of channels with subscriptions by name."),
                            integer("total_subscribers", "The number of subscriptions."),
                            integer("total_wildcard_subscriptions", "The number of subscriptions with a pattern."),
                            integer("messages_published", "The number since the start."),
                            integer("messages_delivered", "The number since the start."),
                            integer("slow_consumers", "How often a subscriber has read too slowly."))
                    .at(get("/pubsub/stats").compatible()));

    private PubSubDescriptors() {}

    private static CommandSpec command(Permission permission, String verb, String summary) {
        return CommandSpec.other(CommandFamily.PUBSUB, permission, "pubsub." + verb, summary);
    }

    private static CommandSpec redis(Permission permission, String name, int arity, String summary) {
        return command(permission, name.toLowerCase(Locale.ROOT), summary)
                .redis(name, arity, KeySpec.NONE, PUBSUB, NOSCRIPT, LOADING, STALE)
                .unnamed();
    }
}
