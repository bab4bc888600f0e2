package io.synap.server.data.pubsub;

import static io.synap.protocol.command.CommonCommandFields.ENCODING;
import static io.synap.protocol.command.CommonCommandFields.MISSING_GROUPS;
import static io.synap.protocol.command.CommonCommandFields.pageOf;
import static io.synap.protocol.command.Field.any;
import static io.synap.protocol.command.Field.array;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.map;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.ofValue;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.FieldSchema.type;
import static io.synap.protocol.command.JsonType.STRING;
import static io.synap.protocol.command.RedisCommandFlag.LOADING;
import static io.synap.protocol.command.RedisCommandFlag.STALE;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.JsonType;
import io.synap.protocol.command.KeySpec;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.RedisCommandFlag;
import io.synap.protocol.command.ResourceKind;
import java.util.Locale;

/**
 * Declares the pub/sub commands and their fields. Immutable.
 *
 * <p>{@code redis} gives the Redis name, arity (negative for a minimum), key positions and flags. {@code at} adds an
 * HTTP route, and {@code compatible} marks a route of the hivellm/synap-compatible API. ON_MEMBER means that a follower
 * executes the command itself.
 */
public final class PubSubDescriptors {
    // Arguments.
    static final Field PAYLOAD = any("payload", "The message: any JSON.");
    static final Field PAYLOAD_BASE64 = string("payload_base64", "The message as base64, instead of payload.");
    static final Field DATA = any("data", "The message: any JSON.");
    static final Field METADATA = map("metadata", STRING, "String headers that are delivered with the message.");
    static final Field TOPIC = string("topic", "The name of the channel.");
    static final Field CHANNEL = string("channel", "The name of the channel.");
    static final Field SUBSCRIBER_ID = string("subscriber_id", "The name of the subscriber.");
    static final Field TOPICS = array("topics", STRING, "Channels or patterns.");
    static final Field CHANNELS = TOPICS.named("channels");
    static final Field MATCH = string("match", "Only channels that match this pattern.");
    static final Field GROUP = string("group", "Subscribers with the same group share the messages.");
    static final Field POLICY =
            string("policy", "What happens if the subscriber reads too slowly.").oneOf("disconnect", "drop-oldest");
    static final Field BUFFER = integer(
                    "buffer",
                    "The maximum number of messages buffered for the subscriber; at most pubsub.buffer_messages_max.")
            .atLeast(1);

    // Objects, and groups of fields.
    static final FieldSchema CHANNEL_QUERY = optional(
            string("channels", "Channels or patterns such as orders.* and orders.>, separated by commas."),
            string("topics", "Channels or patterns such as orders.* and orders.>, separated by commas."),
            GROUP,
            POLICY,
            BUFFER);
    private static final FieldSchema SUBSCRIBER = type(
            "Subscriber",
            optional(
                    SUBSCRIBER_ID,
                    TOPICS.about("The subscriber's channels and patterns."),
                    integer("subscription_count", "The number of subscriptions."),
                    integer("unsubscribed", "The number of subscriptions.")));
    private static final FieldSchema SUBSCRIBER_RESULT =
            ofValue(SUBSCRIBER, "The subscriber, or the number of subscriptions that have ended.");
    private static final FieldSchema CHANNEL_INFO = type(
            "Channel",
            optional(CHANNEL, string("channel_base64", "The name as base64, if it is not UTF-8."), ENCODING),
            integer("subscriptions", "The number of subscriptions."));

    // These routes have handlers of their own.
    static final CommandRoute CHANNELS_ROUTE = CommandRoute.get("/api/v1/channels")
            .withSummary("List channels with their subscription counts, excluding pattern subscriptions.")
            .query(optional(MATCH), CommonCommandFields.PAGING)
            .returns(pageOf(CHANNEL_INFO, "The channels."), MISSING_GROUPS);

    public static final CommandGroup ALL = new CommandGroup(CommandFamily.PUBSUB);

    static final CommandSpec PUBLISH = ALL.declare(
                    Permission.WRITE, "pubsub.publish", "Publishes a message to the subscribers of a channel.")
            .takes(optional(PAYLOAD, PAYLOAD_BASE64, DATA, METADATA, CHANNEL.about("The same as topic.")))
            .takes(
                    Field.withoutEffect("priority", JsonType.INTEGER),
                    Field.withoutEffect("headers", JsonType.mapOf(STRING)))
            .returns(
                    string("message_id", "The id of the message."),
                    optional(TOPIC),
                    integer("subscribers_matched", "The number of subscriptions that receive the message."))
            .onResource(ResourceKind.CHANNEL, TOPIC)
            .redis("PUBLISH", 3, KeySpec.NONE, RedisCommandFlag.PUBSUB, LOADING, STALE, RedisCommandFlag.FAST)
            .pathVariables(CHANNEL)
            .with(CommandTrait.IN_TRANSACTION)
            .route(CommandRoute.post("/api/v1/channels/{channel}/messages")
                    .withSummary("Publish a message to the current subscribers of a channel.")
                    .requestBody(optional(PAYLOAD, PAYLOAD_BASE64, DATA, METADATA)))
            .route(CommandRoute.post("/pubsub/{topic}/publish")
                    .compatible()
                    .requestBody(optional(PAYLOAD, PAYLOAD_BASE64, DATA, METADATA)));
    static final CommandSpec SUBSCRIBE = ALL.declare(Permission.READ, "pubsub.subscribe", "Subscribes to channels.")
            .takes(
                    optional(CHANNELS, TOPICS, GROUP, POLICY, BUFFER, SUBSCRIBER_ID),
                    CommonCommandFields.SUBSCRIPTION_OPTIONS)
            .needs(Permission.WATCH)
            .with(CommandTrait.ON_MEMBER)
            .redis("SUBSCRIBE", -2, KeySpec.NONE, RedisCommandFlag.PUBSUB, RedisCommandFlag.NOSCRIPT, LOADING, STALE)
            .returns(SUBSCRIBER_RESULT)
            .route(CommandRoute.post("/pubsub/subscribe")
                    .compatible()
                    .withSummary("Register a subscriber, which receives nothing without a connection.")
                    .requestBody(optional(TOPICS, CHANNELS, SUBSCRIBER_ID)));
    static final CommandSpec UNSUBSCRIBE = ALL.declare(
                    Permission.READ, "pubsub.unsubscribe", "Ends subscriptions to channels.")
            .takes(optional(CommonCommandFields.SUBSCRIPTION, CHANNELS, TOPICS, SUBSCRIBER_ID))
            .needs(Permission.WATCH)
            .with(CommandTrait.ON_MEMBER)
            .redis("UNSUBSCRIBE", -1, KeySpec.NONE, RedisCommandFlag.PUBSUB, RedisCommandFlag.NOSCRIPT, LOADING, STALE)
            .returns(SUBSCRIBER_RESULT)
            .route(CommandRoute.post("/pubsub/unsubscribe")
                    .compatible()
                    .withSummary("End a registered subscriber's topics, or all of them.")
                    .requestBody(optional(SUBSCRIBER_ID, TOPICS)));
    static final CommandSpec PSUBSCRIBE = subscription("PSUBSCRIBE", -2, "Subscribes to patterns of channels.");
    static final CommandSpec PUNSUBSCRIBE = subscription("PUNSUBSCRIBE", -1, "Ends subscriptions to patterns.");
    static final CommandSpec SPUBLISH = ALL.declare(
                    Permission.WRITE, "pubsub.spublish", "Publishes a message to a shard channel.")
            .redisOnly("SPUBLISH", 3, KeySpec.NONE, RedisCommandFlag.PUBSUB, LOADING, STALE, RedisCommandFlag.FAST);

    /** {@code SPUBLISH room event data} of the compatible API. The catalogue lists only the form of Redis. */
    static final CommandSpec SPUBLISH_EVENT = SPUBLISH.renamed(SPUBLISH.name())
            .redis("SPUBLISH", 4, KeySpec.ONE, RedisCommandFlag.WRITE, RedisCommandFlag.DENYOOM)
            .freeze();

    static final CommandSpec SSUBSCRIBE = subscription("SSUBSCRIBE", -2, "Subscribes to shard channels.");
    static final CommandSpec SUNSUBSCRIBE = subscription("SUNSUBSCRIBE", -1, "Ends subscriptions to shard channels.");
    static final CommandSpec PUBSUB = ALL.declare(
                    Permission.READ, "pubsub.pubsub", "Reports on channels and subscriptions.")
            .needs(Permission.WATCH)
            .redisOnly("PUBSUB", -2, KeySpec.NONE);
    static final CommandSpec TOPICS_COMMAND = ALL.declare(
                    Permission.READ, "pubsub.topics", "Lists the channels that have subscribers.")
            .needs(Permission.WATCH)
            .takes(optional(MATCH, CommonCommandFields.LIMIT))
            .returns(TOPICS, CommonCommandFields.COUNT, MISSING_GROUPS)
            .route(CHANNELS_ROUTE)
            .route(CommandRoute.get("/pubsub/topics").compatible());
    static final CommandSpec INFO = ALL.declare(
                    Permission.READ, "pubsub.info", "Returns the number of subscribers of a channel.")
            .takes(CHANNEL.about("The same as topic.").optional())
            .needs(Permission.WATCH)
            .returns(optional(TOPIC), integer("subscriber_count", "The number of subscriptions."), MISSING_GROUPS)
            .onResource(ResourceKind.CHANNEL, TOPIC)
            .pathVariables(CHANNEL)
            .route(CommandRoute.get("/api/v1/channels/{channel}")
                    .withSummary("Return the number of subscriptions to a channel by its name.")
                    .query(FieldSchema.NONE))
            .route(CommandRoute.get("/pubsub/{topic}/info").compatible().query(FieldSchema.NONE));
    static final CommandSpec STATS = ALL.declare(
                    Permission.READ, "pubsub.stats", "Returns statistics for all channels.")
            .takes(Field.withoutEffect("topic", STRING))
            .returns(
                    integer("total_topics", "The number of subscribed channels, excluding patterns."),
                    integer("total_subscribers", "The number of subscriptions."),
                    integer("total_wildcard_subscriptions", "The number of subscriptions with a pattern."),
                    integer("messages_published", "Messages published since the server started."),
                    integer("messages_delivered", "Messages delivered since the server started."),
                    integer("slow_consumers", "How often a subscriber has read too slowly."),
                    MISSING_GROUPS)
            .with(CommandTrait.ON_ALL_NAMES)
            .route(CommandRoute.get("/pubsub/stats").compatible());

    private PubSubDescriptors() {}

    private static CommandSpec subscription(String name, int arity, String summary) {
        return ALL.declare(Permission.READ, "pubsub." + name.toLowerCase(Locale.ROOT), summary)
                .needs(Permission.WATCH)
                .redisOnly(
                        name, arity, KeySpec.NONE, RedisCommandFlag.PUBSUB, RedisCommandFlag.NOSCRIPT, LOADING, STALE);
    }
}
