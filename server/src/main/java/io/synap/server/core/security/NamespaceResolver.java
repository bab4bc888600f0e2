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

    /** The namespaces, longest prefix first. */
    private final List<Namespace> all;

    private final byte[][] prefixes;

    public NamespaceResolver(Collection<Namespace> namespaces) {
        all = namespaces.stream()
                .sorted(Comparator.comparingInt(namespace -> -namespace.prefix().length()))
                .toList();
        prefixes = all.stream()
                .map(namespace -> namespace.prefix().getBytes(ISO_8859_1))
                .toArray(byte[][]::new);
    }

    public List<Namespace> all() {
        return all;
    }

    /** The namespace of a name in native memory; null if it has none. */
    public @Nullable Namespace of(long name, int length) {
        for (int i = 0; i < prefixes.length; i++) {
            if (length >= prefixes[i].length && RawMemory.contentEquals(name, prefixes[i].length, prefixes[i])) {
                return all.get(i);
            }
        }
        return null;
    }

    /**
     * Whether any namespace guards this permission, that is, requires a webhook's approval or a publisher rule in
     * addition to a grant.
     */
    public boolean guards(PermissionDomain domain, Permission permission) {
        return (domain == PermissionDomain.STREAM || domain == PermissionDomain.PUBSUB)
                && all.stream().anyMatch(namespace -> namespace.guards(permission));
    }

    /**
     * Whether a namespace guards the permission on any name that the pattern can match.
     *
     * @param literalPrefix the pattern up to its first wildcard, or all of it
     */
    boolean guards(Permission permission, String pattern, String literalPrefix) {
        // The channel pattern "a.#" also matches its parent channel "a".
        String parent = pattern.equals(literalPrefix + "#") && literalPrefix.endsWith(".")
                ? literalPrefix.replaceFirst("\\.$", "")
                : literalPrefix;
        for (Namespace namespace : all) {
            // A pattern reaches a namespace if its wildcard can extend into the prefix, or if its literal part or
            // parent channel already lies in the namespace.
            boolean isWithinPattern =
                    !pattern.equals(literalPrefix) && namespace.prefix().startsWith(literalPrefix);
            if (namespace.guards(permission)
                    && (isWithinPattern || namespace.equals(of(literalPrefix)) || namespace.equals(of(parent)))) {
                return true;
            }
        }
        return false;
    }

    private @Nullable Namespace of(String name) {
        return all.stream()
                .filter(namespace -> name.startsWith(namespace.prefix()))
                .findFirst()
                .orElse(null);
    }
}
