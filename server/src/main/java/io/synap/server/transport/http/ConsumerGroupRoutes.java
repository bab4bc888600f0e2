package io.synap.server.transport.http;

import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.data.topic.json.TopicHandlerRegistry;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * REST over exclusive consumer groups: {@code /api/v1/consumer-groups}, and for the groups that read a room also {@code
 * /api/v1/streams/{room}/groups/{group}}. Stateless.
 */
final class ConsumerGroupRoutes {
    private static final String GROUPS = "/api/v1/consumer-groups";
    private static final String GROUP = GROUPS + "/{group}";
    private static final String ROOM_GROUP = "/api/v1/streams/{room}/groups/{group}";

    private ConsumerGroupRoutes() {}

    static List<HttpRoute> of(TopicHandlerRegistry topics, CommandRegistry commands) {
        List<HttpRoute> routes = new ArrayList<>(List.of(
                HttpRoute.get(GROUPS)
                        .to(topics::groups)
                        .command("group.list", "Lists exclusive groups with their figures.")
                        .query("limit?:integer cursor?:string")
                        .answers("data:array metadata:object"),
                HttpRoute.post(GROUP).creating().command("group.create"),
                HttpRoute.get(GROUP).command("group.stats"),
                HttpRoute.delete(GROUP).removing().command("group.delete"),
                HttpRoute.get(GROUP + "/offsets/{partition}").command("group.offset")));
        ofMembersAndOffsets(GROUP).forEach(routes::add);
        ofMembersAndOffsets(ROOM_GROUP)
                .map(route -> inRoom(route, topics, commands))
                .forEach(routes::add);
        return routes;
    }

    private static Stream<HttpRoute> ofMembersAndOffsets(String group) {
        String member = group + "/members/{member}";
        return Stream.of(
                HttpRoute.post(group + "/members").creating().command("group.join"),
                HttpRoute.get(member).command("group.assignment"),
                HttpRoute.delete(member).removing().command("group.leave"),
                HttpRoute.post(member + "/heartbeat").command("group.heartbeat"),
                HttpRoute.get(group + "/offsets").command("group.offsets"),
                HttpRoute.post(group + "/offsets/commit").command("group.commit"),
                HttpRoute.post(group + "/offsets/reset").command("group.reset"));
    }

    /** Checks that the group reads the room before the command, for which the group is the second variable of the path. */
    private static HttpRoute inRoom(HttpRoute route, TopicHandlerRegistry topics, CommandRegistry commands) {
        RouteHandler check = RouteHandler.to(topics.roomGroups()::ensureGroup);
        RouteHandler execute = RouteHandler.to(commands.handler(route.command()), 1);
        return route.describedAsCommand().by(exchange -> {
            check.handle(exchange);
            execute.handle(exchange);
        });
    }
}
