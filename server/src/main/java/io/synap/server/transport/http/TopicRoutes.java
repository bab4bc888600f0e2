package io.synap.server.transport.http;

import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.data.topic.json.TopicHandlerRegistry;
import java.util.ArrayList;
import java.util.List;

/** The routes to topics and exclusive consumer groups; REST over topics is {@code /api/v1/topics}. Stateless. */
final class TopicRoutes {
    private static final String TOPICS = "/api/v1/topics";
    private static final String TOPIC = TOPICS + "/{topic}";

    private TopicRoutes() {}

    static List<HttpRoute> of(TopicHandlerRegistry topics, CommandRegistry commands) {
        List<HttpRoute> rest = new ArrayList<>(List.of(
                HttpRoute.get(TOPICS)
                        .to(topics::topics)
                        .command("topic.list", "Lists topics with their number of partitions.")
                        .query("limit?:integer cursor?:string")
                        .answers("data:array metadata:object"),
                HttpRoute.post(TOPIC).creating().command("topic.create"),
                HttpRoute.get(TOPIC).command("topic.stats"),
                HttpRoute.delete(TOPIC).removing().command("topic.delete"),
                HttpRoute.post(TOPIC + "/events")
                        .creating()
                        .command("topic.publish")
                        .describedAsCommand()
                        .to(topics::publish),
                HttpRoute.get(TOPIC + "/partitions/{partition}/events")
                        .command("topic.consume")
                        .describedAsCommand()
                        .to(topics::consume)));
        rest.addAll(ConsumerGroupRoutes.of(topics, commands));
        return CompatibilityRoutes.behind(rest, TopicCompatibilityRoutes.all());
    }
}
