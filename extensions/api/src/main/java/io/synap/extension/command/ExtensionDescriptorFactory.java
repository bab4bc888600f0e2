package io.synap.extension.command;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.FieldSchemaPart;
import io.synap.protocol.command.JsonType;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.command.RateLimitClass;
import io.synap.protocol.command.RedisCommandFlag;
import io.synap.protocol.command.ResourceKind;

/** Builds command descriptors for extensions. Stateless. */
public final class ExtensionDescriptorFactory {
    /** The path prefix of project-scoped routes. */
    public static final String PROJECT_PATH = "/api/v1/projects/{project}";

    /** Makes a command accept {@code field__operator} and {@code attributes.NAME} arguments. */
    public static final FieldSchema FILTER_OPERATORS = FieldSchema.NONE.withFilters();

    /** Makes a command accept undeclared arguments, which clients of third-party protocols send. */
    public static final FieldSchema ANY_PARAMETERS = FieldSchema.NONE.allowingUndeclared();

    private ExtensionDescriptorFactory() {}

    /**
     * Creates a command group. The server authorizes the {@code project} argument if present; handlers must authorize
     * any other project.
     */
    public static CommandGroup newGroup() {
        return new CommandGroup(CommandFamily.LOGS)
                .withDefaults(command -> command.rateLimitedAs(RateLimitClass.GENERAL));
    }

    /** Returns a view of the group whose commands require a {@code project} argument. */
    public static CommandGroup onProject(CommandGroup group) {
        return group.onResource(ResourceKind.PROJECT, ExtensionCommandFields.PROJECT)
                .withDefaults(command -> command.takes(ExtensionCommandFields.PROJECT));
    }

    /** Creates a group whose commands require a {@code project} argument. */
    public static CommandGroup newProjectGroup() {
        return onProject(newGroup());
    }

    /** Creates a group in the queue permission domain. Handlers must authorize the specific queue. */
    public static CommandGroup newQueueGroup() {
        return newGroup().withDefaults(command -> command.inDomain(PermissionDomain.QUEUE));
    }

    /** Returns a view of the group for server-wide admin commands. {@code access} is READONLY or WRITE. */
    public static CommandGroup onServer(CommandGroup group, RedisCommandFlag access) {
        return group.withDefaults(
                command -> command.inDomain(PermissionDomain.ADMIN).flagged(access));
    }

    /** Adds a route and its alias paths, each at the top level and under {@link #PROJECT_PATH}. */
    public static CommandSpec inBothScopes(CommandSpec command, CommandRoute route, String... aliasPaths) {
        CommandSpec routed = command.route(route).route(route.withPath(PROJECT_PATH + route.template()));
        for (String path : aliasPaths) {
            routed = inBothScopes(routed, route.withPath(path));
        }
        return routed;
    }

    /** Declares an optional, untyped filter parameter for each field. */
    public static FieldSchema filters(FieldSchemaPart... fields) {
        return FieldSchema.optional(fields).map(field -> field.withType(JsonType.ANY));
    }

    /** Creates a POST route that accepts a log shipper's native protocol. */
    public static CommandRoute shipperRoute(String path) {
        return CommandRoute.post(path)
                .withBody(CommandRoute.Body.BYTES)
                .produces("application/json", "application/x-protobuf", "text/plain")
                .ofForeignProtocol()
                .superseded();
    }
}
