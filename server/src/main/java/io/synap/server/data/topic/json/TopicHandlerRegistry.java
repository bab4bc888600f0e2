package io.synap.server.data.topic.json;

import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandLimits;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.data.stream.event.PartitionEventCodec;
import io.synap.server.data.topic.TopicService;
import java.util.random.RandomGenerator;

/** Registers the handlers for topics and exclusive consumer groups. Confined to one event loop. */
public final class TopicHandlerRegistry {
    private final TopicAdminHandlers topics;
    private final ExclusiveGroupHandlers groups;
    private final RoomExclusiveGroupHandlers roomGroups;

    /** Adds the commands to the registry. */
    public TopicHandlerRegistry(
            TopicService commands,
            PartitionEventCodec events,
            CommandLimits limits,
            RandomGenerator random,
            CommandRegistry registry) {
        TopicArgumentReader store = new TopicArgumentReader(commands, limits.listMax());
        topics = new TopicAdminHandlers(store, new TopicEventHandlers(store, events, random.nextInt()));
        groups = new ExclusiveGroupHandlers(store, random);
        roomGroups = new RoomExclusiveGroupHandlers(store);
        topics.register(registry);
        groups.register(registry);
    }

    /** The exclusive groups that read rooms. */
    public RoomExclusiveGroupHandlers roomGroups() {
        return roomGroups;
    }

    /** Writes a page of topics. */
    public void topics(CommandCall call) {
        topics.page(call);
    }

    /** Writes a page of exclusive groups. */
    public void groups(CommandCall call) {
        groups.page(call);
    }

    /** As {@code topic.publish}, but rejects unknown fields. */
    public void publish(CommandCall call) {
        topics.publish(call);
    }

    /** As {@code topic.consume}, but payloads are JSON values instead of arrays of bytes. */
    public void consume(CommandCall call) {
        topics.consume(call);
    }
}
