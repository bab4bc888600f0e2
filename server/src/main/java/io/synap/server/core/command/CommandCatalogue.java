package io.synap.server.core.command;

import io.synap.protocol.command.CommandSpec;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The descriptors of all commands of all transports. Thread-safe, immutable. A command's index is its position in
 * {@link #ALL}. It is stable for the lifetime of the process, so counters can be plain arrays.
 */
public final class CommandCatalogue {
    /** Lists the commands. It is loaded as a service, so that the core knows no feature and indexes can be constants. */
    public interface Source {
        List<CommandSpec> commands();
    }

    public static final List<CommandSpec> ALL = ServiceLoader.load(Source.class, Source.class.getClassLoader())
            .findFirst()
            .orElseThrow()
            .commands();

    private static final Map<String, CommandSpec> BY_NAME =
            ALL.stream().collect(Collectors.toUnmodifiableMap(CommandSpec::name, Function.identity()));

    private static final Map<String, Integer> INDEX_BY_REDIS_NAME = IntStream.range(0, ALL.size())
            .filter(index -> !ALL.get(index).redisName().isEmpty())
            .boxed()
            .collect(Collectors.toUnmodifiableMap(index -> ALL.get(index).redisName(), Function.identity()));

    private CommandCatalogue() {}

    /** Returns the command with this upper-case Redis name, or null. */
    public static @Nullable CommandSpec ofRedis(String redisName) {
        Integer index = INDEX_BY_REDIS_NAME.get(redisName);
        return index == null ? null : ALL.get(index);
    }

    /** The command of that name; null when there is none. */
    public static @Nullable CommandSpec find(String name) {
        return BY_NAME.get(name);
    }

    /** The command of that name, which must exist. */
    public static CommandSpec get(String name) {
        CommandSpec spec = BY_NAME.get(name);
        if (spec == null) {
            throw new IllegalArgumentException("no such command: " + name);
        }
        return spec;
    }

    /** The index of a command of the Redis protocol, which must exist. */
    public static int indexOf(String redisName) {
        Integer index = INDEX_BY_REDIS_NAME.get(redisName);
        if (index == null) {
            throw new IllegalArgumentException("no such command: " + redisName);
        }
        return index;
    }
}
