package io.synap.server.transport.http;

import io.synap.protocol.command.FieldSchema;
import io.synap.server.data.pubsub.PubSubHandlerRegistry;
import java.util.ArrayList;
import java.util.List;

/** The routes of the commands on channels. Stateless. */
final class PubSubRoutes {
    private static final String CHANNELS = "/api/v1/channels";
    private static final String MESSAGE = "payload?:any payload_base64?:string data?:any metadata?:object";
    private static final String ANSWER = "message_id:string topic?:string subscribers_matched:integer";
    private static final String INFO = "topic?:string subscriber_count:integer";

    private PubSubRoutes() {}

    static List<HttpRoute> of(PubSubHandlerRegistry channels) {
        List<HttpRoute> routes = new ArrayList<>(List.of(
                HttpRoute.post(CHANNELS + "/{channel}/messages")
                        .command("pubsub.publish", "Publish a message to the present subscribers of a channel.")
                        .reads(MESSAGE)
                        .answers(ANSWER),
                HttpRoute.get(CHANNELS)
                        .to(channels::list)
                        .command("pubsub.topics", "List channels that have subscriptions by name, with their number.")
                        .query("match?:string limit?:integer")
                        .answers("data:array metadata:object"),
                HttpRoute.get(CHANNELS + "/{channel}")
                        .query(FieldSchema.NONE)
                        .command("pubsub.info", "Return the number of subscriptions to a channel by its name.")
                        .answers(INFO)));
        routes.addAll(CompatibilityRoutes.of(unprefixed()));
        return routes;
    }

    /** The hivellm/synap-compatible routes. */
    private static List<HttpRoute> unprefixed() {
        return List.of(
                HttpRoute.post("/pubsub/{topic}/publish").command("pubsub.publish", "Publish a message."),
                HttpRoute.get("/pubsub/{topic}/info")
                        .command("pubsub.info", "Return the number of subscriptions to a topic."),
                HttpRoute.get("/pubsub/stats").command("pubsub.stats", "Return statistics of all topics."),
                HttpRoute.get("/pubsub/topics")
                        .command("pubsub.topics", "List topics that have subscriptions by name."),
                HttpRoute.post("/pubsub/subscribe")
                        .command(
                                "pubsub.subscribe",
                                "Register a subscriber, which receives nothing without a connection.")
                        .reads("topics?:array channels?:array subscriber_id?:string"),
                HttpRoute.post("/pubsub/unsubscribe")
                        .command("pubsub.unsubscribe", "End a registered subscriber's topics, or all of them.")
                        .reads("subscriber_id?:string topics?:array"));
    }
}
