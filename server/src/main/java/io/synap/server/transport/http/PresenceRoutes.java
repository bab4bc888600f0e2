package io.synap.server.transport.http;

import java.util.List;

/** The route to the list of a room's members. Stateless. */
final class PresenceRoutes {
    private PresenceRoutes() {}

    static List<HttpRoute> routes() {
        return List.of(HttpRoute.get("/api/v1/presence/{room}")
                .command("presence.list", "List the members of a room in pages.")
                .query("limit?:integer cursor?:string")
                .answers("data:array metadata:object"));
    }
}
