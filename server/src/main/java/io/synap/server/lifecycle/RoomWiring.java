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
record RoomWiring(RoomSubscriptionContext live, CompletionEventPublisher completions) {
    static RoomWiring of(
            SynapConfig config, NodeStorage storage, MetricSourceRegistry telemetry, CommandMetrics commands) {
        storage.node().serverRooms().setNamespaces(config.realtime().readNamespaces());
        PresenceConfig presence = config.presence();
        CompletionConfig completion = config.completion();
        CompletionRoomSettings settings = new CompletionRoomSettings(
                completion.eventsMax(),
                TimeUnit.SECONDS.toMillis(completion.ageSeconds()),
                TimeUnit.SECONDS.toMillis(completion.idleSeconds()));
        RoomSubscriberCounts audience = new RoomSubscriberCounts();
        PresenceService present = new PresenceService(
                new PresenceLimits(presence.graceMillis(), presence.membersMax(), presence.roomsMax()),
                storage.node().clock(),
                () -> TimeUnit.NANOSECONDS.toMillis(System.nanoTime()));
        if (storage.node().leadership() != null) {
            PresenceRelay.connect(present, storage.node());
        }
        RoomSubscriptionContext live = new RoomSubscriptionContext(
                audience,
                present,
                name -> OperationRequester.isRoom(name.toArray())
                        ? CompletionRoomSettings.OF_ROOMS
                        : RoomSubscriptionContext.UNBOUNDED);
        LeaderTracker cluster = storage.node().leadership();
        if (cluster != null) {
            RoomSubscriberRelay.connect(audience, storage.node());
            cluster.links()
                    .asLeader()
                    .handle(
                            MemberLink.Kind.CREATE_ROOM,
                            new RoomCreationHandler(storage.node(), RespWiring.streams(config), live));
        }
        telemetry.add(families -> {
            if (present.total() > 0) {
                families.gauge(
                        "presence_members",
                        "Members that are present in all rooms.",
                        points -> points.add(present.total()));
            }
        });
        return new RoomWiring(
                live,
                new CompletionEventPublisher(
                        storage.node(),
                        RespWiring.streams(config),
                        settings,
                        audience,
                        commands.newEventCounters()::appended));
    }

    /** Registers the metrics of rooms and topics. */
    void watch(NodeStorage storage, MetricSourceRegistry telemetry, CommandMetrics commands, int namesMax) {
        telemetry.add(new TopicMetrics(storage.node(), namesMax));
        telemetry.add(new StreamGauges(
                storage.engine(),
                storage.node().time(),
                live.subscriberCounts(),
                commands.names(ResourceMetricFamily.STREAM)::label,
                namesMax));
    }
}
