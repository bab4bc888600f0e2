package io.synap.server.transport.http;

import java.util.List;

/** The route to pages of the change feed. Stateless. */
final class ChangeFeedRoutes {
    private ChangeFeedRoutes() {}

    static List<HttpRoute> routes() {
        return List.of(HttpRoute.get("/api/v1/changes")
                .command(
                        "changes.read",
                        "List the changes after a cursor in their order; with wait_ms, wait for a change."
                                + " Without a cursor the list starts now, with cursor=first at the oldest change;"
                                + " 410 if the changes after the cursor were removed.")
                .query("cursor?:string family?:string match?:string limit?:integer wait_ms?:integer")
                .answers("data:array metadata:object"));
    }
}
