package io.synap.server.call.topic;

import io.synap.server.call.CallLimits;
import io.synap.server.call.CommandCall;
import io.synap.server.call.CommandRegistry;
import io.synap.server.call.stream.PartitionEvents;
import io.synap.server.topic.TopicCommands;
import java.util.random.RandomGenerator;

/** Registers the handlers for topics and exclusive consumer groups. Confined to one event loop. */
public final class TopicFamily {
    private final TopicCalls topics;
    private final GroupCalls groups;
    private final RoomGroups roomGroups;

    /** Adds the commands to the registry. */
    public TopicFamily(
            TopicCommands commands,
            PartitionEvents events,
            CallLimits limits,
            RandomGenerator random,
            CommandRegistry registry) {
        TopicStore store = new TopicStore(commands, limits.listMax());
        topics = new TopicCalls(store, new TopicPublishing(store, events, random.nextInt()));
        groups = new GroupCalls(store, random);
        roomGroups = new RoomGroups(store);
        topics.register(registry);
        groups.register(registry);
    }

    /** The exclusive groups that read rooms. */
    public RoomGroups roomGroups() {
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
