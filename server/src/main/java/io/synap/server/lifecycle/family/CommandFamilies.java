package io.synap.server.lifecycle.family;

import io.synap.server.core.account.AccountHandlers;
import io.synap.server.core.account.ConnectionLoginHandler;
import io.synap.server.core.admin.PerformanceHandlers;
import io.synap.server.core.admin.SystemHandlers;
import io.synap.server.core.dispatch.CommandExecutor;
import io.synap.server.core.dispatch.CommandMetricsRecorder;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.dispatch.SubscriptionHandlers;
import io.synap.server.core.dispatch.SubscriptionRoute;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.data.collection.json.CollectionHandlerRegistry;
import io.synap.server.data.feed.ChangeFeedHandlerRegistry;
import io.synap.server.data.kv.KvHandlerRegistry;
import io.synap.server.data.kv.KvService;
import io.synap.server.data.presence.PresenceFanOutRegistry;
import io.synap.server.data.presence.PresenceHandlerRegistry;
import io.synap.server.data.pubsub.PubSubHandlerRegistry;
import io.synap.server.data.queue.QueueHandlerRegistry;
import io.synap.server.data.stream.StreamService;
import io.synap.server.data.stream.event.PartitionEventCodec;
import io.synap.server.data.stream.room.StreamHandlerRegistry;
import io.synap.server.data.topic.TopicService;
import io.synap.server.data.topic.json.TopicHandlerRegistry;
import io.synap.server.lifecycle.extension.AnalysisProgressSource;
import io.synap.server.lifecycle.extension.ExtensionDispatcher;
import io.synap.server.lifecycle.extension.ExtensionRoutes;
import io.synap.server.lifecycle.extension.LogTailSource;
import io.synap.server.lifecycle.extension.WindowSubscriptionSource;
import io.synap.server.transport.http.HttpRoutes;
import io.synap.server.transport.http.endpoint.CommandEnvelopeRoutes;
import io.synap.server.transport.http.endpoint.PerformanceRoutes;
import io.synap.server.transport.http.endpoint.SystemRoutes;
import java.util.ArrayList;
import java.util.List;

/** The commands of all families on one event loop, and the paths at which their events are read. Confined to it. */
public final class CommandFamilies {
    private final List<SubscriptionRoute> livePaths = new ArrayList<>();

    private final CommandExecutor loop;
    private final CommandServices setup;
    private final KvHandlerRegistry kv;
    private final CollectionHandlerRegistry collections;
    private final TopicHandlerRegistry topics;
    private final ExtensionDispatcher logs;

    /** Adds all commands to the registry. */
    public CommandFamilies(CommandExecutor loop, CommandServices setup, CommandMetricsRecorder metrics) {
        this.loop = loop;
        this.setup = setup;
        ShardAccessor access = loop.access();
        CommandRegistry commands = loop.commands();
        // So that what is published here goes to other loops in batches, before any client here has subscribed too.
        var _ = setup.pubSub().loop(loop.timers());
        new SubscriptionHandlers().register(commands);
        var _ = new SystemHandlers(setup.admin(), setup.clients(), commands);
        var _ = new PerformanceHandlers(setup.performance(), commands);
        var _ = new ConnectionLoginHandler(loop.control().authenticator(), commands);
        AccountHandlers.register(setup.accounts(), commands);
        kv = new KvHandlerRegistry(
                new KvService(access),
                setup.node().engine(),
                setup.limits(),
                setup.admin(),
                setup.node().newRandom(),
                commands);
        collections = new CollectionHandlerRegistry(loop, setup.limits(), setup.collections());
        StreamService rooms = new StreamService(access, setup.streams().eventBytesMax()).onAppended(metrics.appends());
        TopicService topicCommands = new TopicService(access, setup.topics()).onAppended(metrics.appends());
        topics = new TopicHandlerRegistry(
                topicCommands,
                new PartitionEventCodec(
                        rooms,
                        topicCommands,
                        setup.streams(),
                        setup.limits(),
                        setup.node().engine()),
                setup.limits(),
                setup.node().newRandom(),
                commands);
        PresenceFanOutRegistry feeds = new PresenceFanOutRegistry(setup.rooms().presence());
        StreamHandlerRegistry streams = new StreamHandlerRegistry(
                rooms,
                topicCommands,
                topics.roomGroups(),
                setup.streams(),
                setup.limits(),
                setup.node().engine(),
                setup.rooms(),
                feeds,
                setup.redrives(),
                metrics.processing(),
                commands);
        var _ = new PresenceHandlerRegistry(feeds, access, setup.limits(), commands);
        livePaths.addAll(streams.livePaths());
        addMessaging(access, commands);
        LogTailSource tails = new LogTailSource(setup.logs(), streams, access, commands);
        livePaths.addAll(tails.livePaths());
        livePaths.add(new WindowSubscriptionSource(setup.logs(), tails, commands).livePath());
        livePaths.addAll(new AnalysisProgressSource(setup.logs(), streams, commands).livePaths());
        logs = new ExtensionDispatcher(setup.logs(), setup.reports(), access, setup.limits(), commands);
    }

    /** Queues, channels and the change feed. */
    private void addMessaging(ShardAccessor access, CommandRegistry commands) {
        QueueHandlerRegistry queues =
                new QueueHandlerRegistry(access, setup.queues(), setup.limits(), setup.redrives(), commands);
        livePaths.addAll(queues.livePaths());
        PubSubHandlerRegistry channels = new PubSubHandlerRegistry(
                setup.pubSub(), setup.channels(), setup.limits(), setup.node().newRandom(), commands);
        livePaths.addAll(channels.livePaths());
        ChangeFeedHandlerRegistry feed =
                new ChangeFeedHandlerRegistry(setup.changes(), access, setup.limits(), commands);
        livePaths.addAll(feed.livePaths());
    }

    /** The HTTP routes, with the handlers that need the exchange. */
    public HttpRoutes routes() {
        HttpRoutes routes = new HttpRoutes(loop.commands(), livePaths);
        kv.register(routes);
        collections.register(routes);
        topics.register(routes, loop.commands());
        new SystemRoutes(setup.admin()).register(routes);
        new PerformanceRoutes(setup.performance()).register(routes);
        new CommandEnvelopeRoutes(loop).register(routes);
        new ExtensionRoutes(logs).addTo(routes);
        return routes;
    }
}
