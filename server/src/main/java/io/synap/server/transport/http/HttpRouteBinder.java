package io.synap.server.transport.http;

import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.dispatch.SubscriptionRoute;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Binds the routes that the commands declare to their handlers. Confined to one event loop. */
public final class HttpRouteBinder {
    private final CommandRegistry commands;
    private final List<SubscriptionRoute> subscriptions;
    private final IdentityHashMap<CommandRoute, RouteHandler> handlers = new IdentityHashMap<>();
    private final List<HttpRoute> bound = new ArrayList<>();

    public HttpRouteBinder(CommandRegistry commands, List<SubscriptionRoute> subscriptions) {
        this.commands = commands;
        this.subscriptions = subscriptions;
    }

    /** Sets a handler that needs the HTTP exchange. All other routes get their handlers from the registry. */
    public HttpRouteBinder add(CommandRoute route, RouteHandler handler) {
        handlers.put(route, handler);
        return this;
    }

    /** Adds routes that no command declares. */
    public void addAll(List<HttpRoute> routes) {
        bound.addAll(routes);
    }

    public List<SubscriptionRoute> subscriptions() {
        return subscriptions;
    }

    /** All routes, with their aliases. */
    public List<HttpRoute> all() {
        List<HttpRoute> all = new ArrayList<>(bound);

        List<HttpRoute> aliases = new ArrayList<>();
        for (CommandSpec command : CommandCatalogue.ALL) {
            for (CommandRoute route : command.routes()) {

                RouteHandler custom = handlers.get(route);
                all.add(new HttpRoute(
                        command, route, custom == null ? RouteHandler.to(commands.handler(command, route)) : custom));
                if (route.hasPrefixAlias()) {
                    aliases.add(all.getLast().at(CommandRoute.PREFIX + route.template()));
                }
            }
        }
        Map<String, List<HttpRoute>> byResource =
                all.stream().collect(Collectors.groupingBy(HttpRouteBinder::resource));
        aliases.removeIf(alias ->
                byResource.getOrDefault(resource(alias), List.of()).stream().anyMatch(route -> route.covers(alias)));
        all.addAll(aliases);
        return all;
    }

    private static String resource(HttpRoute route) {
        return PathTemplate.resource(route.template());
    }
}
