package io.synap.server.transport.http;

import io.netty.util.concurrent.ImmediateEventExecutor;
import io.synap.engine.EngineOptions;
import io.synap.engine.StorageEngine;
import io.synap.engine.kv.EvictionPolicy;
import io.synap.engine.kv.LruLfuMode;
import io.synap.server.core.command.AccessControl;
import io.synap.server.core.dispatch.CommandExecutor;
import io.synap.server.core.dispatch.CommandMetricsRecorder;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.dispatch.SubscriptionRoute;
import io.synap.server.core.node.DataMemoryBudget;
import io.synap.server.core.node.DataNode;
import io.synap.server.data.feed.ChangeFeed;
import io.synap.server.data.feed.ChangeFeedLimits;
import io.synap.server.data.pubsub.PubSubLimits;
import io.synap.server.data.pubsub.PubSubService;
import io.synap.server.lifecycle.family.EventLoopHandlers;
import io.synap.server.transport.http.openapi.OpenApiRoutes;
import java.time.Clock;
import java.util.List;
import java.util.SplittableRandom;

/** The routes and commands without a server. */
public final class TestRoutes {
    private TestRoutes() {}

    /** Those of an event loop, but for what WebSockets and server-sent events add. */
    public static List<HttpRoute> all() {
        DataNode node = newNode();
        CommandExecutor executor = newLoop(node);
        return new OpenApiRoutes("1.2.3")
                .mergeRoutes(families(node, executor).routes().all(), List.of());
    }

    static List<SubscriptionRoute> livePaths() {
        DataNode node = newNode();
        return families(node, newLoop(node)).routes().subscriptions();
    }

    static CommandRegistry commands() {
        DataNode node = newNode();
        CommandExecutor executor = newLoop(node);
        var _ = families(node, executor);
        return executor.registry();
    }

    private static EventLoopHandlers families(DataNode node, CommandExecutor executor) {
        PubSubService pubSub = new PubSubService(PubSubLimits.DEFAULTS, Clock.systemUTC(), 0);
        ChangeFeed feed = new ChangeFeed(node, null, ChangeFeedLimits.DEFAULTS);
        return new EventLoopHandlers(
                executor,
                HttpServerFixture.services(
                        node,
                        AccessControl.OPEN,
                        HttpServerFixture.CALL_LIMITS,
                        feed,
                        new FakeAdmin(),
                        pubSub,
                        HttpServerFixture.logs(node)),
                CommandMetricsRecorder.NONE);
    }

    private static CommandExecutor newLoop(DataNode node) {
        return new CommandExecutor(
                node,
                AccessControl.OPEN,
                HttpServerFixture.CALL_LIMITS,
                CommandMetricsRecorder.NONE,
                ImmediateEventExecutor.INSTANCE,
                Runnable::run);
    }

    private static DataNode newNode() {
        StorageEngine engine = new StorageEngine(new EngineOptions(42, LruLfuMode.NONE, 1024));
        return new DataNode(
                engine,
                null,
                new DataMemoryBudget(engine::usedBytes, 0, EvictionPolicy.NOEVICTION),
                Clock.systemUTC(),
                new SplittableRandom(1));
    }
}
