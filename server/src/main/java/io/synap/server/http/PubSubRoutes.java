package io.synap.server.http;

import io.synap.server.call.pubsub.PubSubFamily;
import io.synap.server.command.Shape;
import java.util.ArrayList;
import java.util.List;

/** The routes of the commands on channels. Stateless. */
final class PubSubRoutes {
    private static final String CHANNELS = "/api/v1/channels";
    private static final String MESSAGE = "payload?:any payload_base64?:string data?:any metadata?:object";
    private static final String ANSWER = "message_id:string topic?:string subscribers_matched:integer";
    private static final String INFO = "topic?:string subscriber_count:integer";

    private PubSubRoutes() {}

    static List<Route> of(PubSubFamily channels) {
        List<Route> routes = new ArrayList<>(List.of(
                Route.post(CHANNELS + "/{channel}/messages")
                        .command("pubsub.publish", "Publish a message to the present subscribers of a channel.")
                        .reads(MESSAGE)
                        .answers(ANSWER),
                Route.get(CHANNELS)
                        .to(channels::list)
                        .command("pubsub.topics", "List channels that have subscriptions by name, with their number.")
                        .query("match?:string limit?:integer")
                        .answers("data:array metadata:object"),
                Route.get(CHANNELS + "/{channel}")
                        .query(Shape.NONE)
                        .command("pubsub.info", "Return the number of subscriptions to a channel by its name.")
                        .answers(INFO)));
        routes.addAll(ShortDialect.of(unprefixed()));
        return routes;
    }

    /** The hivellm/synap-compatible routes. */
    private static List<Route> unprefixed() {
        return List.of(
                Route.post("/pubsub/{topic}/publish").command("pubsub.publish", "Publish a message."),
                Route.get("/pubsub/{topic}/info")
                        .command("pubsub.info", "Return the number of subscriptions to a topic."),
                Route.get("/pubsub/stats").command("pubsub.stats", "Return statistics of all topics."),
                Route.get("/pubsub/topics").command("pubsub.topics", "List topics that have subscriptions by name."),
                Route.post("/pubsub/subscribe")
                        .command(
                                "pubsub.subscribe",
                                "Register a subscriber, which receives nothing without a connection.")
                        .reads("topics?:array channels?:array subscriber_id?:string"),
                Route.post("/pubsub/unsubscribe")
                        .command("pubsub.unsubscribe", "End a registered subscriber's topics, or all of them.")
                        .reads("subscriber_id?:string topics?:array"));
    }
}
