package io.synap.server.lifecycle.family;

import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandSpec;
import io.synap.server.control.account.AccountDescriptors;
import io.synap.server.control.account.AccountHandlerRegistry;
import io.synap.server.control.account.ConnectionCommandDescriptors;
import io.synap.server.control.account.ConnectionLoginHandler;
import io.synap.server.control.admin.ClusterDescriptors;
import io.synap.server.control.admin.PerformanceDescriptors;
import io.synap.server.control.admin.PerformanceHandlers;
import io.synap.server.control.admin.ServerAdminHandlers;
import io.synap.server.control.admin.ServerCommandDescriptors;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.dispatch.RequestCancellation;
import io.synap.server.core.dispatch.SubscriptionDescriptors;
import io.synap.server.core.dispatch.SubscriptionHandlers;
import io.synap.server.core.extension.ExtensionRegistry;
import io.synap.server.core.node.DataNode;
import io.synap.server.data.audit.AuditDescriptors;
import io.synap.server.data.audit.AuditListHandler;
import io.synap.server.data.collection.CollectionAccessor;
import io.synap.server.data.collection.HashDescriptors;
import io.synap.server.data.collection.ListDescriptors;
import io.synap.server.data.collection.RespCollectionFamily;
import io.synap.server.data.collection.SetDescriptors;
import io.synap.server.data.collection.bits.BitmapDescriptors;
import io.synap.server.data.collection.bits.RespBitmapFamily;
import io.synap.server.data.collection.json.CollectionDescriptors;
import io.synap.server.data.collection.json.CollectionHandlerRegistry;
import io.synap.server.data.collection.sorted.GeoDescriptors;
import io.synap.server.data.collection.sorted.RespSortedSetCommands;
import io.synap.server.data.collection.sorted.SortedSetDescriptors;
import io.synap.server.data.dump.RespDumpCommands;
import io.synap.server.data.dump.RespRoomLoadCommand;
import io.synap.server.data.feed.ChangeFeedDescriptors;
import io.synap.server.data.feed.ChangeFeedHandlerRegistry;
import io.synap.server.data.job.JobRunDescriptors;
import io.synap.server.data.kv.KeyDescriptors;
import io.synap.server.data.kv.KvHandlerRegistry;
import io.synap.server.data.kv.KvService;
import io.synap.server.data.kv.KvValueDescriptors;
import io.synap.server.data.kv.RespKvFamily;
import io.synap.server.data.kv.RespObjectCommands;
import io.synap.server.data.presence.PresenceDescriptors;
import io.synap.server.data.presence.PresenceFanOutRegistry;
import io.synap.server.data.presence.PresenceHandlerRegistry;
import io.synap.server.data.pubsub.PubSubDescriptors;
import io.synap.server.data.pubsub.PubSubHandlerRegistry;
import io.synap.server.data.pubsub.RespPubSubCommands;
import io.synap.server.data.queue.QueueDescriptors;
import io.synap.server.data.queue.QueueHandlerRegistry;
import io.synap.server.data.queue.RespQueueFamily;
import io.synap.server.data.script.RespScriptFamily;
import io.synap.server.data.script.ScriptDescriptors;
import io.synap.server.data.stream.SharedGroupDescriptors;
import io.synap.server.data.stream.StreamDescriptors;
import io.synap.server.data.stream.StreamService;
import io.synap.server.data.stream.event.PartitionEventCodec;
import io.synap.server.data.stream.room.RespStreamFamily;
import io.synap.server.data.stream.room.StreamHandlerRegistry;
import io.synap.server.data.topic.SharedTopicClient;
import io.synap.server.data.topic.TopicDescriptors;
import io.synap.server.data.topic.TopicService;
import io.synap.server.data.topic.json.TopicHandlerRegistry;
import io.synap.server.lifecycle.extension.AnalysisSubscriptionSource;
import io.synap.server.lifecycle.extension.ApiStatsSubscriptionSource;
import io.synap.server.lifecycle.extension.ExtensionDispatcher;
import io.synap.server.lifecycle.extension.ExtensionHost;
import io.synap.server.lifecycle.extension.ExtensionRoutes;
import io.synap.server.lifecycle.extension.LiveTailSubscriptionSource;
import io.synap.server.transport.http.endpoint.CommandEnvelopeRoutes;
import io.synap.server.transport.http.endpoint.PerformanceRoutes;
import io.synap.server.transport.http.endpoint.SystemRoutes;
import io.synap.server.transport.resp.RespCommandHandler;
import io.synap.server.transport.resp.RespEventLoop;
import io.synap.server.transport.resp.command.RespServerFamily;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * The server's features, each with its commands and handlers, in the order in which Redis's {@code COMMAND} lists them.
 * Immutable.
 *
 * <p>Handlers are created once per event loop. Constructors that take {@code loop.registry} register their commands in
 * it, so their result may be discarded.
 */
@SuppressWarnings("ImmutableEnumChecker") // The command descriptors are never modified after initialization.
public enum ServerFeature {
    KEYS(KvValueDescriptors.ALL, KeyDescriptors.ALL) {
        @Override
        void addJsonHandlers(EventLoopHandlers loop, HandlerDependencies handlerDependencies) {
            DataNode node = handlerDependencies.node();
            KvHandlerRegistry kv = new KvHandlerRegistry(
                    new KvService(loop.access),
                    node.engine(),
                    handlerDependencies.limits(),
                    handlerDependencies.admin(),
                    node.newRandom(),
                    loop.registry);
            loop.httpHandlers.add(kv::register);
        }

        @Override
        void addRespHandlers(RespEventLoop loop, RespCommandServices services) {
            RespKvFamily.register(loop, services.streams());
            new RespDumpCommands(loop, services.streams()).register(loop.commands());
            new RespRoomLoadCommand(loop, services.streams()).register(loop.commands());
        }
    },
    /** Collections, scripts and transactions. */
    COLLECTIONS(CollectionDescriptors.withNamedCommands(
            HashDescriptors.ALL,
            SetDescriptors.ALL,
            SortedSetDescriptors.ALL,
            GeoDescriptors.ALL,
            ListDescriptors.ALL,
            BitmapDescriptors.ALL,
            ScriptDescriptors.ALL)) {
        @Override
        void addJsonHandlers(EventLoopHandlers loop, HandlerDependencies handlerDependencies) {
            CollectionHandlerRegistry collections = new CollectionHandlerRegistry(
                    loop.executor, handlerDependencies.limits(), handlerDependencies.collections());
            loop.httpHandlers.add(collections::register);
        }

        @Override
        void addRespHandlers(RespEventLoop loop, RespCommandServices services) {
            CollectionAccessor collections = new CollectionAccessor(loop.node().newRandom());
            RespCollectionFamily.register(loop.commands(), collections);
            RespSortedSetCommands.register(loop.commands(), collections);
            RespBitmapFamily.register(loop.commands());
            RespScriptFamily.register(loop, services.scripts());
        }
    },
    /** Rooms, topics, their consumer groups, and presence. */
    STREAMS(StreamDescriptors.ALL, SharedGroupDescriptors.ALL, TopicDescriptors.ALL, PresenceDescriptors.ALL) {
        @Override
        void addJsonHandlers(EventLoopHandlers loop, HandlerDependencies handlerDependencies) {
            DataNode node = handlerDependencies.node();
            StreamService rooms = new StreamService(
                            loop.access, handlerDependencies.streams().eventBytesMax())
                    .withAppendListener(loop.metrics.newAppendCounter());
            SharedTopicClient shared = new SharedTopicClient(loop.executor, node.newRandom());
            TopicService topicService = new TopicService(loop.access, handlerDependencies.topics())
                    .withSharedTopicClient(shared)
                    .onAppended(loop.metrics.newAppendCounter());
            PartitionEventCodec events = new PartitionEventCodec(
                    rooms, topicService, handlerDependencies.streams(), handlerDependencies.limits(), node.engine());
            TopicHandlerRegistry topics = new TopicHandlerRegistry(
                    topicService, shared, events, handlerDependencies.limits(), node.newRandom(), loop.registry);
            PresenceFanOutRegistry presence =
                    new PresenceFanOutRegistry(handlerDependencies.rooms().presence());
            loop.streams = new StreamHandlerRegistry(
                    rooms,
                    topicService,
                    topics.roomGroups(),
                    handlerDependencies.streams(),
                    handlerDependencies.limits(),
                    node.engine(),
                    handlerDependencies.rooms(),
                    presence,
                    handlerDependencies.redrives(),
                    loop.metrics.newProcessingTimer(),
                    loop.registry);
            loop.subscriptions.addAll(loop.streams.subscriptionRoutes());
            var _ = new PresenceHandlerRegistry(presence, loop.access, handlerDependencies.limits(), loop.registry);
            loop.httpHandlers.add(routes -> topics.register(routes, loop.registry));
        }

        @Override
        void addRespHandlers(RespEventLoop loop, RespCommandServices services) {
            RespCommandHandler publishEvent = RespStreamFamily.register(loop, services.streams());
            new RespPubSubCommands(loop, services.pubSub(), publishEvent).register(loop.commands());
        }
    },
    QUEUES(QueueDescriptors.ALL) {
        @Override
        void addJsonHandlers(EventLoopHandlers loop, HandlerDependencies handlerDependencies) {
            QueueHandlerRegistry queues = new QueueHandlerRegistry(
                    loop.access,
                    handlerDependencies.queues(),
                    handlerDependencies.limits(),
                    handlerDependencies.redrives(),
                    loop.registry);
            loop.subscriptions.addAll(queues.subscriptionRoutes());
        }

        @Override
        void addRespHandlers(RespEventLoop loop, RespCommandServices services) {
            RespQueueFamily.register(loop, services.queues());
        }
    },
    /** The runs of jobs. Their types and schedules are in {@link #EXTENSIONS}. */
    JOBS(JobRunDescriptors.ALL) {
        @Override
        void addJsonHandlers(EventLoopHandlers loop, HandlerDependencies handlerDependencies) {
            handlerDependencies.jobs().register(loop.executor, handlerDependencies.queues());
        }
    },
    /** Pub/sub channels. Their RESP handlers are created in {@link #STREAMS}, because both features serve SPUBLISH. */
    CHANNELS(PubSubDescriptors.ALL) {
        @Override
        void addJsonHandlers(EventLoopHandlers loop, HandlerDependencies handlerDependencies) {
            // Creates this loop's dispatcher eagerly, so that messages published here reach other loops in batches even
            // before a local client has subscribed.
            var _ = handlerDependencies.pubSub().dispatcher(loop.executor.timers());
            PubSubHandlerRegistry channels = new PubSubHandlerRegistry(
                    handlerDependencies.pubSub(),
                    handlerDependencies.channels(),
                    handlerDependencies.limits(),
                    handlerDependencies.node().newRandom(),
                    loop.registry);
            loop.subscriptions.addAll(channels.subscriptionRoutes());
        }
    },
    CHANGE_FEED(ChangeFeedDescriptors.ALL) {
        @Override
        void addJsonHandlers(EventLoopHandlers loop, HandlerDependencies handlerDependencies) {
            ChangeFeedHandlerRegistry feed = new ChangeFeedHandlerRegistry(
                    handlerDependencies.changes(),
                    loop.access,
                    loop.executor.timers(),
                    handlerDependencies.limits(),
                    loop.registry);
            loop.subscriptions.addAll(feed.livePaths());
        }
    },
    /** Connections, accounts and administration. */
    SERVER(
            SubscriptionDescriptors.ALL,
            RequestCancellation.ALL,
            ConnectionCommandDescriptors.ALL,
            ServerCommandDescriptors.ALL,
            ClusterDescriptors.ALL,
            AccountDescriptors.ALL,
            PerformanceDescriptors.ALL,
            AuditDescriptors.ALL) {
        @Override
        void addJsonHandlers(EventLoopHandlers loop, HandlerDependencies handlerDependencies) {
            new SubscriptionHandlers().register(loop.registry);
            RequestCancellation.register(loop.registry);
            AuditListHandler.register(loop.executor, handlerDependencies.node(), handlerDependencies.limits());
            var _ = new ServerAdminHandlers(
                    handlerDependencies.admin(), handlerDependencies.connectionRegistry(), loop.registry);
            var _ = new PerformanceHandlers(handlerDependencies.performance(), loop.registry);
            var _ = new ConnectionLoginHandler(loop.executor.accessControl().authenticator(), loop.registry);
            AccountHandlerRegistry.register(handlerDependencies.accounts(), loop.registry);
            loop.httpHandlers.add(routes -> {
                new SystemRoutes(handlerDependencies.admin(), handlerDependencies.audit()).register(routes);
                new PerformanceRoutes(
                                handlerDependencies.performance(),
                                handlerDependencies.node().charts())
                        .register(routes);
                new CommandEnvelopeRoutes(loop.executor).register(routes);
            });
        }

        @Override
        void addRespHandlers(RespEventLoop loop, RespCommandServices services) {
            RespServerFamily.register(
                    loop,
                    services.admin(),
                    RespObjectCommands::memoryUsage,
                    lines -> RespPubSubCommands.addInfoStats(services.pubSub(), lines));
        }
    },
    EXTENSIONS(ExtensionRegistry.commands()) {
        @Override
        void addJsonHandlers(EventLoopHandlers loop, HandlerDependencies handlerDependencies) {
            ExtensionHost host = handlerDependencies.logs();
            // STREAMS has set this field, because features are initialized in declaration order.
            StreamHandlerRegistry streams = Objects.requireNonNull(loop.streams);
            LiveTailSubscriptionSource tails =
                    new LiveTailSubscriptionSource(host, streams, loop.access, loop.registry);
            loop.subscriptions.addAll(tails.subscriptionRoutes());
            loop.subscriptions.add(new ApiStatsSubscriptionSource(host, tails, loop.registry).subscriptionRoute());
            loop.subscriptions.addAll(
                    new AnalysisSubscriptionSource(host, streams, loop.registry).subscriptionRoutes());
            ExtensionDispatcher dispatcher = new ExtensionDispatcher(
                    host, handlerDependencies.reports(), loop.access, handlerDependencies.limits(), loop.registry);
            loop.httpHandlers.add(routes -> new ExtensionRoutes(dispatcher).addTo(routes));
        }
    };

    /** Lists the commands of all features for the catalogue. Stateless. */
    public static final class Catalogue implements CommandCatalogue.Source {
        @Override
        public List<CommandSpec> commands() {
            return Stream.of(values())
                    .flatMap(feature -> feature.commands.stream())
                    .toList();
        }
    }

    private final List<CommandSpec> commands;

    ServerFeature(CommandGroup... groups) {
        this(CommandGroup.commandsOf(groups));
    }

    ServerFeature(List<CommandSpec> commands) {
        this.commands = commands;
    }

    /** Creates this feature's handlers for HTTP, WebSocket and in-process calls on one event loop. */
    abstract void addJsonHandlers(EventLoopHandlers loop, HandlerDependencies handlerDependencies);

    /** Creates this feature's RESP handlers on one event loop. */
    void addRespHandlers(RespEventLoop loop, RespCommandServices services) {}
}
