package io.synap.server.transport.http;

import io.synap.server.core.dispatch.CommandExecutor;
import io.synap.server.lifecycle.family.CommandFamilies;
import java.util.ArrayList;
import java.util.List;

/** All routes of one event loop, except those of event transports and of the OpenAPI document. Stateless. */
final class HttpRoutes {
    private HttpRoutes() {}

    static List<HttpRoute> of(CommandExecutor loop, CommandFamilies families) {
        List<HttpRoute> routes = new ArrayList<>();
        routes.addAll(KvRoutes.of(families.kv()));
        routes.addAll(CollectionRoutes.of(families.collections().rows()));
        routes.addAll(StreamRoutes.of(families.streams()));
        routes.addAll(QueueRoutes.of(families.queues()));
        routes.addAll(TopicRoutes.of(families.topics(), loop.commands()));
        routes.addAll(PubSubRoutes.of(families.channels()));
        routes.addAll(ChangeFeedRoutes.routes());
        routes.addAll(PresenceRoutes.routes());
        routes.addAll(AccountRoutes.of(families.accounts()));
        routes.addAll(new ExtensionRoutes(families.logs()).routes());
        routes.addAll(new SystemRoutes(families.system()).routes());
        routes.addAll(new PerformanceRoutes(families.performance().monitor()).routes());
        routes.addAll(new CommandEnvelopeRoutes(loop).routes());
        return routes;
    }
}
