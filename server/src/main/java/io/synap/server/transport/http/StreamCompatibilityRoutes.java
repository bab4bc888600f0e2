package io.synap.server.transport.http;

import io.synap.protocol.command.Route;
import java.util.List;

/** The hivellm/synap-compatible routes: {@code /stream}, also below {@code /api/v1}. Stateless. */
final class StreamCompatibilityRoutes {
    private static final String ROOM = "/stream/{room}";

    private StreamCompatibilityRoutes() {}

    static List<HttpRoute> all() {
        return CompatibilityRoutes.of(List.of(
                HttpRoute.get("/stream/list").command("stream.list"),
                HttpRoute.post(ROOM).command("stream.create"),
                HttpRoute.put(ROOM).taking(Route.Body.JSON).command("stream.get_or_create"),
                HttpRoute.delete(ROOM).command("stream.delete"),
                HttpRoute.post(ROOM + "/publish").command("stream.publish"),
                HttpRoute.get(ROOM + "/consume/{subscriber}").command("stream.consume"),
                HttpRoute.get(ROOM + "/stats").command("stream.stats")));
    }
}
