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
import io.synap.server.lifecycle.extension.LogTailSource;
import io.synap.server.lifecycle.extension.WindowSubscriptionSource;
import java.util.ArrayList;
import java.util.List;

/** The commands of all families on one event loop, and the paths at which their events are read. Confined to it. */
public final class CommandFamilies {
    private final List<SubscriptionRoute> livePaths = new ArrayList<>();

    private final SystemHandlers system;
    private final PerformanceHandlers performance;
    private final AccountHandlers accounts;
    private final KvHandlerRegistry kv;
    private final CollectionHandlerRegistry collections;
    private final StreamHandlerRegistry streams;
    private final TopicHandlerRegistry topics;
    private final QueueHandlerRegistry queues;
    private final PubSubHandlerRegistry channels;
    private final ExtensionDispatcher logs;

    /** Adds all commands to the registry. */
    public CommandFamilies(CommandExecutor loop, CommandServices setup, CommandMetricsRecorder metrics) {
        ShardAccessor access = loop.access();
        CommandRegistry commands = loop.commands();
        // So that what is published here goes to other loops in batches, before any client here has subscribed too.
        var _ = setup.pubSub().loop(loop.timers());
        new SubscriptionHandlers().register(commands);
        system = new SystemHandlers(setup.admin(), setup.clients(), commands);
        performance = new PerformanceHandlers(setup.performance(), commands);
        var _ = new ConnectionLoginHandler(loop.control().authenticator(), commands);
        accounts = new AccountHandlers(setup.accounts(), commands);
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
        streams = new StreamHandlerRegistry(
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
        queues = new QueueHandlerRegistry(access, setup.queues(), setup.limits(), setup.redrives(), commands);
        livePaths.addAll(queues.livePaths());
        channels = new PubSubHandlerRegistry(
                setup.pubSub(), setup.channels(), setup.limits(), setup.node().newRandom(), commands);
        livePaths.addAll(channels.livePaths());
        ChangeFeedHandlerRegistry feed =
                new ChangeFeedHandlerRegistry(setup.changes(), access, setup.limits(), commands);
        livePaths.addAll(feed.livePaths());
        LogTailSource tails = new LogTailSource(setup.logs(), streams, access, commands);
        livePaths.addAll(tails.livePaths());
        livePaths.add(new WindowSubscriptionSource(setup.logs(), tails, commands).livePath());
        livePaths.addAll(new AnalysisProgressSource(setup.logs(), streams, commands).livePaths());
        logs = new ExtensionDispatcher(setup.logs(), setup.reports(), access, setup.limits(), commands);
    }

    public List<SubscriptionRoute> livePaths() {
        return List.copyOf(livePaths);
    }

    public AccountHandlers accounts() {
        return accounts;
    }

    public SystemHandlers system() {
        return system;
    }

    public PerformanceHandlers performance() {
        return performance;
    }

    public StreamHandlerRegistry streams() {
        return streams;
    }

    public TopicHandlerRegistry topics() {
        return topics;
    }

    public ExtensionDispatcher logs() {
        return logs;
    }

    public KvHandlerRegistry kv() {
        return kv;
    }

    public CollectionHandlerRegistry collections() {
        return collections;
    }

    public QueueHandlerRegistry queues() {
        return queues;
    }

    public PubSubHandlerRegistry channels() {
        return channels;
    }
}
