package io.synap.extension.command;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandFlag;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.JsonType;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.command.RateLimitClass;
import io.synap.protocol.command.ResourceKind;
import io.synap.protocol.command.Route;
import java.util.Arrays;

/** Builds the descriptors of the commands of extensions. Stateless. */
public final class ExtensionCommands {
    /** The start of the paths that are about one project. */
    public static final String PROJECT_PATH = "/api/v1/projects/{project}";

    /** Among the arguments, it admits {@code field__operator} and {@code attributes.NAME}. */
    public static final FieldSchema FILTER_OPERATORS = FieldSchema.NONE.withFilters();

    /** Among the arguments, it admits every other name, as the clients of other protocols need. */
    public static final FieldSchema ANY_PARAMETERS = FieldSchema.NONE.withOthers();

    private ExtensionCommands() {}

    /** The server checks the permission on the argument {@code project} if it is given. The handler checks all other projects. */
    public static CommandSpec command(Permission permission, String name, String summary) {
        return CommandSpec.other(CommandFamily.LOGS, permission, name, summary)
                .flagged(permission == Permission.READ ? CommandFlag.READONLY : CommandFlag.WRITE)
                .counts(RateLimitClass.GENERAL);
    }

    /** A command that always names its project. */
    public static CommandSpec onProject(Permission permission, String name, String summary) {
        return command(permission, name, summary).of(ResourceKind.PROJECT, ExtensionFields.PROJECT);
    }

    /** A command that needs its permission on queues. Its handler checks the name. */
    public static CommandSpec onQueues(Permission permission, String name, String summary) {
        return command(permission, name, summary).on(PermissionDomain.QUEUE);
    }

    /** @param access READONLY or WRITE */
    public static CommandSpec administrative(CommandFlag access, String name, String summary) {
        return CommandSpec.other(CommandFamily.LOGS, Permission.ADMIN, name, summary)
                .flagged(access)
                .counts(RateLimitClass.GENERAL)
                .on(PermissionDomain.ADMIN);
    }

    /** Adds a route at its own path and at further ones, each also below {@link #PROJECT_PATH}. */
    public static CommandSpec inBothScopes(CommandSpec command, Route route, String... furtherPaths) {
        CommandSpec routed = command.at(route).at(route.at(PROJECT_PATH + route.template()));
        for (String path : furtherPaths) {
            routed = inBothScopes(routed, route.at(path));
        }
        return routed;
    }

    /** Optional query parameters that compare these fields, written as text. */
    public static FieldSchema filters(Field... fields) {
        Field[] untyped = new Field[fields.length];
        Arrays.setAll(untyped, i -> fields[i].as(JsonType.ANY));
        return FieldSchema.optional(untyped);
    }
}
