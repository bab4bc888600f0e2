package io.synap.server.transport.http;

import io.synap.protocol.command.Route;
import java.util.List;

/**
 * REST over a room's groups, {@code /api/v1/streams/{room}/groups}, and over the deliveries and dead letters of shared groups.
 * Stateless.
 */
final class SharedGroupRoutes {
    private static final String GROUPS = StreamRoutes.ROOM + "/groups";
    private static final String GROUP = GROUPS + "/{group}";
    private static final String DEAD_LETTERS = GROUP + "/dead-letters";
    private static final String REDRIVE = DEAD_LETTERS + "/redrive";

    private SharedGroupRoutes() {}

    static List<HttpRoute> all() {
        return List.of(
                HttpRoute.get(GROUPS).command("stream.groups"),
                HttpRoute.put(GROUP).taking(Route.Body.JSON).command("stream.group_create"),
                HttpRoute.get(GROUP).command("stream.group"),
                HttpRoute.delete(GROUP).removing().command("stream.group_delete"),
                HttpRoute.post(GROUP + "/receive").command("stream.receive"),
                HttpRoute.post(GROUP + "/ack").command("stream.ack"),
                HttpRoute.post(GROUP + "/nack").command("stream.nack"),
                HttpRoute.post(GROUP + "/reject").command("stream.reject"),
                HttpRoute.post(GROUP + "/extend").command("stream.extend"),
                HttpRoute.get(GROUP + "/pending").command("stream.pending"),
                HttpRoute.get(DEAD_LETTERS).command("stream.dead"),
                HttpRoute.get(DEAD_LETTERS + "/{offset}").command("stream.deadget"),
                HttpRoute.post(REDRIVE).command("stream.redrive"),
                HttpRoute.get(REDRIVE).command("stream.redrive_state"),
                HttpRoute.delete(REDRIVE).removing().command("stream.redrive_stop"),
                HttpRoute.post(DEAD_LETTERS + "/purge").command("stream.purge"));
    }
}
