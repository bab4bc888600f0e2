package io.synap.server.transport.http;

import java.util.List;

/**
 * The hivellm/synap-compatible routes: {@code /topics} and {@code /consumer-groups}, also below {@code /api/v1}.
 * Stateless.
 */
final class TopicCompatibilityRoutes {
    private static final String TOPIC = "/topics/{topic}";
    private static final String GROUP = "/consumer-groups/{group}";
    private static final String MEMBER = GROUP + "/members/{member}";

    private TopicCompatibilityRoutes() {}

    static List<HttpRoute> all() {
        return CompatibilityRoutes.of(List.of(
                HttpRoute.get("/topics").command("topic.list"),
                HttpRoute.post(TOPIC).command("topic.create"),
                HttpRoute.delete(TOPIC).command("topic.delete"),
                HttpRoute.get(TOPIC + "/stats").command("topic.stats"),
                HttpRoute.post(TOPIC + "/publish").command("topic.publish"),
                HttpRoute.post(TOPIC + "/partitions/{partition}/consume").command("topic.consume"),
                HttpRoute.get("/consumer-groups").command("group.list"),
                HttpRoute.post(GROUP).command("group.create"),
                HttpRoute.post(GROUP + "/join").command("group.join"),
                HttpRoute.delete(MEMBER + "/leave").command("group.leave"),
                HttpRoute.get(MEMBER + "/assignment").command("group.assignment"),
                HttpRoute.post(MEMBER + "/heartbeat").command("group.heartbeat"),
                HttpRoute.post(GROUP + "/offsets/commit").command("group.commit"),
                HttpRoute.get(GROUP + "/offsets/{partition}").command("group.offset"),
                HttpRoute.get(GROUP + "/stats").command("group.stats")));
    }
}
