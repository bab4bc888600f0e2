package io.synap.server.http;

import java.util.List;

/** The hivellm/synap-compatible routes: {@code /stream}, also below {@code /api/v1}. Stateless. */
final class StreamShortRoutes {
    private static final String ROOM = "/stream/{room}";

    private StreamShortRoutes() {}

    static List<Route> all() {
        return ShortDialect.of(List.of(
                Route.get("/stream/list").command("stream.list"),
                Route.post(ROOM).command("stream.create"),
                Route.put(ROOM).taking(Route.Body.JSON).command("stream.get_or_create"),
                Route.delete(ROOM).command("stream.delete"),
                Route.post(ROOM + "/publish").command("stream.publish"),
                Route.get(ROOM + "/consume/{subscriber}").command("stream.consume"),
                Route.get(ROOM + "/stats").command("stream.stats")));
    }
}
