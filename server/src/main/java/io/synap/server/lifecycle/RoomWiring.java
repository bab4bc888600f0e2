package io.synap.server.lifecycle;

import io.synap.server.config.CompletionConfig;
import io.synap.server.config.PresenceConfig;
import io.synap.server.config.SynapConfig;
import io.synap.server.core.commandstats.CommandMetrics;
import io.synap.server.core.commandstats.ResourceMetricFamily;
import io.synap.server.core.metrics.MetricSourceRegistry;
import io.synap.server.core.security.OperationRequester;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.MemberLink;
import io.synap.server.data.completion.CompletionEventPublisher;
import io.synap.server.data.completion.CompletionRoomSettings;
import io.synap.server.data.presence.PresenceLimits;
import io.synap.server.data.presence.PresenceRelay;
import io.synap.server.data.presence.PresenceService;
import io.synap.server.data.stream.RoomSubscriberCounts;
import io.synap.server.data.stream.RoomSubscriberRelay;
import io.synap.server.data.stream.StreamGauges;
import io.synap.server.data.stream.subscription.RoomCreationHandler;
import io.synap.server.data.stream.subscription.RoomSubscriptionContext;
import io.synap.server.data.topic.TopicMetrics;
import java.util.concurrent.TimeUnit;

/**
 * The parts of rooms that all transports share: subscribers, presence, and the rooms for results of long operations.
 * Thread-safe.
 *
 * @param completions must be closed before the log
 */
record RoomWiring(RoomSubscriptionContext subscriptions, CompletionEventPublisher completions) {
    static RoomWiring of(
            SynapConfig config, NodeStorage storage, MetricSourceRegistry telemetry, CommandMetrics commandMetrics) {
        storage.node().internalRooms().setNamespaces(config.realtime().readNamespaces());
        PresenceConfig presence = config.presence();
        CompletionConfig completion = config.completion();
        CompletionRoomSettings settings = new CompletionRoomSettings(
                completion.eventsMax(),
                TimeUnit.SECONDS.toMillis(completion.ageSeconds()),
                TimeUnit.SECONDS.toMillis(completion.idleSeconds()));
        RoomSubscriberCounts subscriberCounts = new RoomSubscriberCounts();
        PresenceService presenceService = new PresenceService(
                new PresenceLimits(presence.graceMillis(), presence.membersMax(), presence.roomsMax()),
                storage.node().wallClock(),
                () -> TimeUnit.NANOSECONDS.toMillis(System.nanoTime()));
        if (storage.node().leaderTracker() != null) {
            PresenceRelay.install(presenceService, storage.node());
        }
        RoomSubscriptionContext subscriptions = new RoomSubscriptionContext(
                subscriberCounts,
                presenceService,
                name -> OperationRequester.isResultRoom(name.toArray())
                        ? CompletionRoomSettings.ROOM_SETTINGS
                        : RoomSubscriptionContext.UNBOUNDED);
        LeaderTracker leaderTracker = storage.node().leaderTracker();
        if (leaderTracker != null) {
            RoomSubscriberRelay.connect(subscriberCounts, storage.node());
            leaderTracker
                    .links()
                    .asLeader()
                    .setHandler(
                            MemberLink.Kind.CREATE_ROOM,
                            new RoomCreationHandler(storage.node(), RespWiring.streamLimits(config), subscriptions));
        }
        telemetry.add(families -> {
            if (presenceService.totalMembers() > 0) {
                families.gauge(
                        "presence_members",
                        "Members that are present in all rooms.",
                        points -> points.add(presenceService.totalMembers()));
            }
        });
        return new RoomWiring(
                subscriptions,
                new CompletionEventPublisher(
                        storage.node(),
                        RespWiring.streamLimits(config),
                        settings,
                        subscriberCounts,
                        commandMetrics.newEventCounters()::countAppended));
    }

    /** Registers the metrics of rooms and topics. */
    void registerMetrics(
            NodeStorage storage, MetricSourceRegistry telemetry, CommandMetrics commandMetrics, int namesMax) {
        telemetry.add(new TopicMetrics(storage.node(), namesMax));
        telemetry.add(new StreamGauges(
                storage.engine(),
                storage.node().time(),
                subscriptions.subscriberCounts(),
                commandMetrics.names(ResourceMetricFamily.STREAM)::label,
                namesMax));
    }
}
