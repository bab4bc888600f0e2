package io.synap.server.core.command;

import io.synap.extension.command.LogCommand;
import io.synap.extension.command.ProjectPermission;
import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandFlag;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.command.RateLimitClass;
import io.synap.protocol.command.ResourceKind;
import io.synap.server.core.extension.ExtensionRegistry;
import java.util.List;
import java.util.stream.Stream;

/** The commands of log analysis, which declares them itself. Immutable. */
public final class LogCommandCatalogue {
    /** As log analysis declares them. */
    public static final List<LogCommand> DECLARED = ExtensionRegistry.ALL.stream()
            .flatMap(extension -> extension.commands().stream())
            .toList();

    public static final List<CommandSpec> ALL = Stream.concat(
                    DECLARED.stream().map(LogCommandCatalogue::spec),
                    Stream.of(
                            CommandSpec.read(
                                            CommandFamily.LOGS,
                                            "logs.subscribe",
                                            "Subscribes to the records of a project.")
                                    .counts(RateLimitClass.GENERAL),
                            CommandSpec.read(
                                            CommandFamily.LOGS,
                                            "logs.subscribe_analyses",
                                            "Subscribes to the progress of analyses.")
                                    .counts(RateLimitClass.GENERAL),
                            CommandSpec.read(
                                            CommandFamily.LOGS,
                                            "monitor.subscribe",
                                            "Subscribes to the windows of requests.")
                                    .counts(RateLimitClass.GENERAL),
                            CommandSpec.read(
                                            CommandFamily.LOGS, "logs.unsubscribe", "Ends a subscription to a project.")
                                    .flagged(CommandFlag.LOADING)))
            .toList();

    private LogCommandCatalogue() {}

    private static CommandSpec spec(LogCommand command) {
        String name = command.name();
        boolean administers = command.has(LogCommand.Trait.ADMINISTERS);
        CommandSpec spec = switch (administers ? ProjectPermission.ADMIN : command.right()) {
            case READ -> CommandSpec.read(CommandFamily.LOGS, name, command.summary());
            case WRITE -> CommandSpec.write(CommandFamily.LOGS, name, command.summary());
            case CONFIGURE -> CommandSpec.configure(CommandFamily.LOGS, name, command.summary());
            case ADMIN ->
                CommandSpec.other(CommandFamily.LOGS, Permission.ADMIN, name, command.summary())
                        .flagged(command.right() == ProjectPermission.READ ? CommandFlag.READONLY : CommandFlag.WRITE);
        };
        FieldSchema takes = shape(command.takes());
        if (!administers && List.of(command.takes().split(" ", -1)).contains("project:string")) {
            spec = spec.of(ResourceKind.PROJECT, "project");
        }
        spec = spec.takes(command.filters() ? takes.withFilters() : takes)
                .answers(shape(command.answers()))
                .counts(command.has(LogCommand.Trait.AI) ? RateLimitClass.AI : RateLimitClass.GENERAL);
        if (command.has(LogCommand.Trait.PUBLIC)) {
            spec = spec.flagged(CommandFlag.NO_AUTH).with(CommandTrait.SECRETS);
        }
        spec = administers ? spec.on(PermissionDomain.ADMIN) : spec;
        spec = command.has(LogCommand.Trait.REPLAYS) ? spec.on(PermissionDomain.REPLAY) : spec;
        spec = command.has(LogCommand.Trait.ON_QUEUES) ? spec.on(PermissionDomain.QUEUE) : spec;
        spec = command.has(LogCommand.Trait.CONSUMES) ? spec.needs(Permission.READ) : spec;
        spec = command.isLong() ? spec.with(CommandTrait.WAITS) : spec;
        return command.isNamed() ? spec : spec.unnamed();
    }

    private static FieldSchema shape(String fields) {
        return fields.isEmpty() ? FieldSchema.NONE : FieldSchema.of(fields);
    }
}
