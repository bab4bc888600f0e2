package io.synap.server.lifecycle.family;

import io.synap.server.core.dispatch.CommandExecutor;
import io.synap.server.core.dispatch.CommandMetricsRecorder;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.dispatch.CommandScatter;
import io.synap.server.core.dispatch.SubscriptionRoute;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.data.stream.room.StreamHandlerRegistry;
import io.synap.server.transport.http.HttpRouteBinder;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The JSON handlers and the routes that the features add to one event loop. Confined to it. */
public final class EventLoopHandlers {
    final CommandExecutor executor;
    final ShardAccessor access;
    final CommandRegistry registry;
    final CommandMetricsRecorder metrics;
    final List<SubscriptionRoute> subscriptions = new ArrayList<>();

    /** Callbacks that add the handlers that need the HTTP exchange. They run only on a loop that serves HTTP. */
    final List<Consumer<HttpRouteBinder>> httpHandlers = new ArrayList<>();

    /** Set by {@link ServerFeature#STREAMS} for the features that subscribe to rooms. */
    @Nullable
    StreamHandlerRegistry streams;

    /** Adds all commands to the executor's registry. */
    public EventLoopHandlers(
            CommandExecutor executor, HandlerDependencies handlerDependencies, CommandMetricsRecorder metrics) {
        this.executor = executor;
        this.access = executor.access();
        this.registry = executor.registry();
        this.metrics = metrics;
        for (ServerFeature feature : ServerFeature.values()) {
            feature.addJsonHandlers(this, handlerDependencies);
        }
        CommandScatter.install(executor, handlerDependencies.node());
    }

    public HttpRouteBinder routes() {
        HttpRouteBinder routes = new HttpRouteBinder(registry, subscriptions);
        httpHandlers.forEach(registration -> registration.accept(routes));
        return routes;
    }
}
