package io.synap.server.http;

import java.util.List;

/**
 * The hivellm/synap-compatible routes: {@code /topics} and {@code /consumer-groups}, also below {@code /api/v1}.
 * Stateless.
 */
final class TopicShortRoutes {
    private static final String TOPIC = "/topics/{topic}";
    private static final String GROUP = "/consumer-groups/{group}";
    private static final String MEMBER = GROUP + "/members/{member}";

    private TopicShortRoutes() {}

    static List<Route> all() {
        return ShortDialect.of(List.of(
                Route.get("/topics").command("topic.list"),
                Route.post(TOPIC).command("topic.create"),
                Route.delete(TOPIC).command("topic.delete"),
                Route.get(TOPIC + "/stats").command("topic.stats"),
                Route.post(TOPIC + "/publish").command("topic.publish"),
                Route.post(TOPIC + "/partitions/{partition}/consume").command("topic.consume"),
                Route.get("/consumer-groups").command("group.list"),
                Route.post(GROUP).command("group.create"),
                Route.post(GROUP + "/join").command("group.join"),
                Route.delete(MEMBER + "/leave").command("group.leave"),
                Route.get(MEMBER + "/assignment").command("group.assignment"),
                Route.post(MEMBER + "/heartbeat").command("group.heartbeat"),
                Route.post(GROUP + "/offsets/commit").command("group.commit"),
                Route.get(GROUP + "/offsets/{partition}").command("group.offset"),
                Route.get(GROUP + "/stats").command("group.stats")));
    }
}
