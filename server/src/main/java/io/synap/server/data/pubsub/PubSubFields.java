package io.synap.server.data.pubsub;

import static io.synap.protocol.command.CommonFields.ENCODING;
import static io.synap.protocol.command.Field.any;
import static io.synap.protocol.command.Field.array;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.map;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.ofValue;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.FieldSchema.type;
import static io.synap.protocol.command.JsonType.STRING;

import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;

/** The fields of the commands on channels. Immutable. */
final class PubSubFields {
    // Arguments.
    static final Field PAYLOAD = any("payload", "The message: any JSON.");
    static final Field PAYLOAD_BASE64 = string("payload_base64", "The message as base64, in place of payload.");
    static final Field DATA = any("data", "The message: any JSON.");
    static final Field METADATA = map("metadata", STRING, "Texts that are delivered with the message.");
    static final Field TOPIC = string("topic", "The name of the channel.");
    static final Field CHANNEL = string("channel", "The name of the channel.");
    static final Field SUBSCRIBER_ID = string("subscriber_id", "The name of the subscriber.");
    static final Field TOPICS = array("topics", STRING, "Channels or patterns.");
    static final Field MATCH = string("match", "Only channels that match this pattern.");
    static final Field GROUP = string("group", "Subscribers with the same group share the messages.");
    static final Field POLICY =
            string("policy", "What happens if the subscriber reads too slowly.").oneOf("disconnect", "drop-oldest");
    static final Field BUFFER = integer(
                    "buffer", "The most messages that wait for the subscriber; at most pubsub.buffer_messages_max.")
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
                    TOPICS.about("Its channels and patterns."),
                    integer("subscription_count", "The number of subscriptions."),
                    integer("unsubscribed", "The number of subscriptions.")));
    static final FieldSchema BARE_RESULT =
            ofValue(SUBSCRIBER, "The subscriber, or the number of subscriptions that have ended.");
    static final FieldSchema CHANNEL_INFO = type(
            "Channel",
            optional(CHANNEL, string("channel_base64", "The name as base64, if it is not UTF-8."), ENCODING),
            integer("subscriptions", "The number of subscriptions."));

    private PubSubFields() {}
}
