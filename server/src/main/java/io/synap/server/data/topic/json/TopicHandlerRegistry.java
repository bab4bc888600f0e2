package io.synap.server.data.topic.json;

import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.server.core.dispatch.CommandLimits;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.data.stream.event.PartitionEventCodec;
import io.synap.server.data.topic.SharedTopicClient;
import io.synap.server.data.topic.TopicDescriptors;
import io.synap.server.data.topic.TopicService;
import io.synap.server.transport.http.HttpRouteBinder;
import io.synap.server.transport.http.RouteHandler;
import java.util.random.RandomGenerator;

/** Registers the handlers for topics and exclusive consumer groups. Confined to one event loop. */
public final class TopicHandlerRegistry {
    private final RoomExclusiveGroupHandlers roomGroups;

    /** Adds the commands to the registry. */
    public TopicHandlerRegistry(
            TopicService topicService,
            SharedTopicClient sharedTopicClient,
            PartitionEventCodec events,
            CommandLimits limits,
            RandomGenerator random,
            CommandRegistry registry) {
        TopicArgumentReader argumentReader = new TopicArgumentReader(topicService, limits.listMax());
        TopicAdminHandlers topics = new TopicAdminHandlers(
                argumentReader,
                new TopicEventHandlers(
                        argumentReader, events, sharedTopicClient.newDeduplicator(topicService), random.nextInt()),
                sharedTopicClient);
        ExclusiveGroupHandlers groups = new ExclusiveGroupHandlers(argumentReader, sharedTopicClient, random);
        roomGroups = new RoomExclusiveGroupHandlers(argumentReader);
        topics.register(registry);
        groups.register(registry);
    }

    /** The exclusive groups that read rooms. */
    public RoomExclusiveGroupHandlers roomGroups() {
        return roomGroups;
    }

    /**
     * Binds the group routes that are nested under a room. Each first checks that the group, the second path variable,
     * reads that room.
     */
    public void register(HttpRouteBinder routes, CommandRegistry registry) {
        RouteHandler check = RouteHandler.to(roomGroups::ensureGroup);
        for (CommandSpec command : CommandGroup.commandsOf(TopicDescriptors.ALL)) {
            for (CommandRoute route : command.routes()) {
                if (route.template().contains("{room}")) {
                    RouteHandler execute = RouteHandler.to(registry.handler(command.name()), 1);
                    routes.add(route, exchange -> {
                        check.handle(exchange);
                        execute.handle(exchange);
                    });
                }
            }
        }
    }
}
