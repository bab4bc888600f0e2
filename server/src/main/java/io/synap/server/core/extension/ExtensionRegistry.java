package io.synap.server.core.extension;

import io.synap.extension.Extension;
import io.synap.extension.metrics.ExtensionMetrics;
import io.synap.extension.storage.ExtensionStorageFlag;
import io.synap.extension.storage.ReservedNames;
import io.synap.protocol.command.CommandSpec;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.Set;

/** The declarations of all extensions. Immutable. */
public final class ExtensionRegistry {
    public static final List<Extension> ALL = ServiceLoader.load(
                    ExtensionProvider.class, ExtensionProvider.class.getClassLoader())
            .findFirst()
            .orElseThrow()
            .extensions();

    private static final Map<String, Set<ExtensionStorageFlag>> FLAGS_BY_NAME = new HashMap<>();

    static {
        for (Extension extension : ALL) {
            FLAGS_BY_NAME.putAll(extension.reservedNames());
        }
    }

    private ExtensionRegistry() {}

    public static List<CommandSpec> commands() {
        return ALL.stream().flatMap(extension -> extension.commands().stream()).toList();
    }

    /** Returns the reserved names that have this flag, with the reserved prefix and without a project. */
    public static Set<String> namesWith(ExtensionStorageFlag flag) {
        Set<String> names = new HashSet<>();
        FLAGS_BY_NAME.forEach((name, flags) -> {
            if (flags.contains(flag)) {
                names.add(ReservedNames.PREFIX + name);
            }
        });
        return Set.copyOf(names);
    }

    /** Creates the counters of one server. */
    public static List<ExtensionMetrics> newMetrics() {
        List<ExtensionMetrics> metrics = new ArrayList<>();
        for (Extension extension : ALL) {
            metrics.addAll(extension.newMetrics());
        }
        return metrics;
    }

    /**
     * Returns the storage flags of a reserved name.
     *
     * @param name the name without the reserved prefix and the project
     */
    public static Set<ExtensionStorageFlag> flagsOf(String name) {
        return FLAGS_BY_NAME.getOrDefault(name, Set.of());
    }
}
