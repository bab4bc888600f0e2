package io.synap.server.core.security;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.memory.RawMemory;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Finds the namespace of a name: the one with the longest prefix. Prefixes are ASCII. Immutable, thread-safe. */
public final class NamespaceResolver {
    public static final NamespaceResolver NONE = new NamespaceResolver(List.of());

    /** The longest prefix first. */
    private final List<Namespace> all;

    private final byte[][] prefixes;

    public NamespaceResolver(Collection<Namespace> namespaces) {
        all = namespaces.stream()
                .sorted(Comparator.comparingInt(each -> -each.prefix().length()))
                .toList();
        prefixes = all.stream().map(each -> each.prefix().getBytes(ISO_8859_1)).toArray(byte[][]::new);
    }

    public List<Namespace> all() {
        return all;
    }

    /** The namespace of a name in native memory; null if it has none. */
    public @Nullable Namespace of(long name, int length) {
        for (int i = 0; i < prefixes.length; i++) {
            if (length >= prefixes[i].length && RawMemory.same(name, prefixes[i].length, prefixes[i])) {
                return all.get(i);
            }
        }
        return null;
    }

    /** Whether a namespace guards this permission. */
    public boolean guard(PermissionDomain domain, Permission permission) {
        return (domain == PermissionDomain.STREAM || domain == PermissionDomain.PUBSUB)
                && all.stream().anyMatch(each -> each.guards(permission));
    }

    /**
     * Whether a namespace guards the permission on a name that can match a pattern.
     *
     * @param start the pattern up to its first wildcard, or all of it
     */
    boolean guard(Permission permission, String pattern, String start) {
        // The pattern a.# of channels also matches a.
        String parent = pattern.equals(start + "#") && start.endsWith(".") ? start.replaceFirst("\\.$", "") : start;
        for (Namespace each : all) {
            boolean isBelow = !pattern.equals(start) && each.prefix().startsWith(start);
            if (each.guards(permission) && (isBelow || each.equals(of(start)) || each.equals(of(parent)))) {
                return true;
            }
        }
        return false;
    }

    private @Nullable Namespace of(String name) {
        return all.stream()
                .filter(each -> name.startsWith(each.prefix()))
                .findFirst()
                .orElse(null);
    }
}
