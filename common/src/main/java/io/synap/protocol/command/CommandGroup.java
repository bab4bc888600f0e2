package io.synap.protocol.command;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Declares the commands of one descriptor class, and lists them in declaration order. Confined to the initializer of
 * that class until {@link #commandsOf} has listed them; immutable afterwards.
 *
 * <p>A view is a group that adds its commands to the same list, with additional defaults.
 */
public final class CommandGroup {
    private final List<CommandSpec> commands;
    private final CommandFamily family;
    private final Consumer<CommandSpec> defaults;

    public CommandGroup(CommandFamily family) {
        this(new ArrayList<>(), family, _ -> {});
    }

    private CommandGroup(List<CommandSpec> commands, CommandFamily family, Consumer<CommandSpec> defaults) {
        this.commands = commands;
        this.family = family;
        this.defaults = defaults;
    }

    /** The commands of these groups, frozen. */
    public static List<CommandSpec> commandsOf(CommandGroup... groups) {
        return Stream.of(groups)
                .flatMap(group -> group.commands.stream())
                .map(CommandSpec::freeze)
                .toList();
    }

    /** A view for commands of another family. */
    public CommandGroup withFamily(CommandFamily other) {
        return new CommandGroup(commands, other, defaults);
    }

    /** A view that applies further defaults to each of its commands. */
    public CommandGroup withDefaults(Consumer<CommandSpec> extraDefaults) {
        return new CommandGroup(commands, family, defaults.andThen(extraDefaults));
    }

    /** A view for commands that name a resource; see {@link CommandSpec#onResource}. */
    public CommandGroup onResource(ResourceKind resource, Field... arguments) {
        return withDefaults(command -> command.onResource(resource, arguments));
    }

    /** Declares a command that reads stored data. */
    public CommandSpec read(String name, String summary) {
        return declare(Permission.READ, name, summary).flagged(RedisCommandFlag.READONLY);
    }

    /** Declares a read of a room or topic that involves no consumer group. */
    public CommandSpec watch(String name, String summary) {
        return read(name, summary).needs(Permission.WATCH);
    }

    /** Declares a command that changes stored data. */
    public CommandSpec write(String name, String summary) {
        return declare(Permission.WRITE, name, summary).flagged(RedisCommandFlag.WRITE);
    }

    /** Declares a write that also reveals or copies stored data, and so needs both permissions. */
    public CommandSpec readWrite(String name, String summary) {
        return write(name, summary).needs(Permission.READ, Permission.WRITE);
    }

    /** Declares a write whose reply contains stored values, such as a pop. */
    public CommandSpec writeReturningData(String name, String summary) {
        return readWrite(name, summary).with(CommandTrait.RETURNS_DATA);
    }

    /** Declares a command that creates, changes or removes a container, such as a queue. */
    public CommandSpec configure(String name, String summary) {
        return declare(Permission.CONFIGURE, name, summary).flagged(RedisCommandFlag.WRITE);
    }

    /** Declares a command for administrators. */
    public CommandSpec admin(String name, String summary) {
        return declare(Permission.ADMIN, name, summary);
    }

    /** Declares a command without the READONLY or WRITE flag, such as one that does not access stored data. */
    public CommandSpec declare(Permission permission, String name, String summary) {
        CommandSpec command = new CommandSpec(name, family, permission, summary);
        defaults.accept(command);
        commands.add(command);
        return command;
    }
}
