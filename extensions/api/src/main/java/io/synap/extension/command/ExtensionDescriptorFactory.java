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

/** Builds the descriptors of the commands of extensions. Stateless. */
public final class ExtensionDescriptorFactory {
    /** The start of the paths that are about one project. */
    public static final String PROJECT_PATH = "/api/v1/projects/{project}";

    /** Among the arguments, it admits {@code field__operator} and {@code attributes.NAME}. */
    public static final FieldSchema FILTER_OPERATORS = FieldSchema.NONE.withFilters();

    /** Among the arguments, it admits every other name, as the clients of other protocols need. */
    public static final FieldSchema ANY_PARAMETERS = FieldSchema.NONE.allowingUndeclared();

    private ExtensionDescriptorFactory() {}

    /** The server checks the permission on the argument {@code project} if it is given. The handler checks all other projects. */
    public static CommandGroup newGroup() {
        return new CommandGroup(CommandFamily.LOGS).withDefaults(command -> command.rateLimitedAs(RateLimitClass.GENERAL));
    }

    /** A view for commands that always name their project. */
    public static CommandGroup onProject(CommandGroup group) {
        return group.of(ResourceKind.PROJECT, ExtensionCommandFields.PROJECT)
                .withDefaults(command -> command.takes(ExtensionCommandFields.PROJECT));
    }

    /** A group whose commands all name their project. */
    public static CommandGroup newProjectGroup() {
        return onProject(newGroup());
    }

    /** A group whose commands need their permission on queues. The handler checks the name. */
    public static CommandGroup newQueueGroup() {
        return newGroup().withDefaults(command -> command.inDomain(PermissionDomain.QUEUE));
    }

    /** A view for commands on the server as a whole, which are READONLY or WRITE. */
    public static CommandGroup onServer(CommandGroup group, RedisCommandFlag access) {
        return group.withDefaults(command -> command.inDomain(PermissionDomain.ADMIN).flagged(access));
    }

    /** Adds a route at its own path and at further ones, each also below {@link #PROJECT_PATH}. */
    public static CommandSpec inBothScopes(CommandSpec command, CommandRoute route, String... furtherPaths) {
        CommandSpec routed = command.at(route).at(route.at(PROJECT_PATH + route.template()));
        for (String path : furtherPaths) {
            routed = inBothScopes(routed, route.at(path));
        }
        return routed;
    }

    /** Optional query parameters that compare these fields, written as text. */
    public static FieldSchema filters(FieldSchemaPart... fields) {
        return FieldSchema.optional(fields).map(field -> field.as(JsonType.ANY));
    }

    /** A route to which a shipper posts, in its own protocol. */
    public static CommandRoute shipperRoute(String path) {
        return CommandRoute.post(path)
                .body(CommandRoute.Body.BYTES)
                .produces("application/json", "application/x-protobuf", "text/plain")
                .superseded();
    }
}
