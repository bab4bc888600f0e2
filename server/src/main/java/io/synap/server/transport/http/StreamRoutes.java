package io.synap.server.transport.http;

import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.Route;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.data.stream.room.StreamHandlerRegistry;
import java.util.ArrayList;
import java.util.List;

/** The routes to rooms, their events and their groups; REST over rooms is {@code /api/v1/streams}. Stateless. */
final class StreamRoutes {
    static final String ROOM = "/api/v1/streams/{room}";

    private static final String EVENTS = ROOM + "/events";
    private static final String EVENT = EVENTS + "/{offset}";

    private StreamRoutes() {}

    static List<HttpRoute> of(StreamHandlerRegistry streams) {
        List<HttpRoute> routes = new ArrayList<>(List.of(
                HttpRoute.get("/api/v1/streams").command("stream.rooms"),
                HttpRoute.put(ROOM)
                        .taking(Route.Body.JSON)
                        .command("stream.get_or_create")
                        .describedAsCommand()
                        .answers(CommandCatalogue.get("stream.info").answers())
                        .to(streams::configure),
                HttpRoute.get(ROOM).command("stream.info"),
                HttpRoute.delete(ROOM).removing().command("stream.delete"),
                HttpRoute.post(ROOM + "/trim").command("stream.xtrim"),
                HttpRoute.post(EVENTS)
                        .creating()
                        .command("stream.publish", "Appends an event, or several in one step.")
                        .reads(CommandCatalogue.get("stream.publish").takes().and(FieldSchema.of("events?:array")))
                        .answers("id?:string stream_id?:string offset?:integer room:string events?:array")
                        .to(streams::publish),
                HttpRoute.get(EVENTS).command("stream.read"),
                HttpRoute.get(EVENT).command("stream.get"),
                HttpRoute.delete(EVENT).removing().command("stream.xdel"),
                HttpRoute.get("/api/v1/events").command("stream.correlated"),
                HttpRoute.get("/api/v1/events/{id}/descendants").command("stream.descendants")));
        routes.addAll(SharedGroupRoutes.all());
        routes.addAll(StreamCompatibilityRoutes.all());
        return routes;
    }
}
