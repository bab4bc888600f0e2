package io.synap.server.data.feed;

import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.resp.Glob;
import io.synap.server.core.security.EffectivePermissions;
import java.nio.charset.StandardCharsets;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * Selects changes by object type ("family"), by name patterns, and by what the client may read. A change that affects
 * all keys, such as a flush, matches every key pattern. Immutable, thread-safe.
 */
public final class ChangeFeedFilter {
    private final EnumSet<ChangedObjectType> families;
    private final List<Glob> patterns;
    private final EffectivePermissions permissions;
    private final boolean allDatabases;

    /**
     * @param families empty for all
     * @param patterns globs as in Redis's KEYS; empty for all, including changes without a name
     * @param permissions the client's permissions
     */
    public ChangeFeedFilter(Set<ChangedObjectType> families, List<String> patterns, EffectivePermissions permissions) {
        this(families, patterns, permissions, /* allDatabases= */ true);
    }

    /** Creates the filter of a key watch, which sees only database 0, like the commands that read the keys. */
    public static ChangeFeedFilter ofKeys(List<String> patterns, EffectivePermissions permissions) {
        return new ChangeFeedFilter(EnumSet.of(ChangedObjectType.KV), patterns, permissions, /* allDatabases= */ false);
    }

    private ChangeFeedFilter(
            Set<ChangedObjectType> families,
            List<String> patterns,
            EffectivePermissions permissions,
            boolean allDatabases) {
        this.allDatabases = allDatabases;
        this.permissions = permissions;
        this.families = families.isEmpty() ? EnumSet.allOf(ChangedObjectType.class) : EnumSet.copyOf(families);
        this.patterns = patterns.stream()
                .map(pattern -> new Glob(pattern.getBytes(StandardCharsets.UTF_8)))
                .toList();
    }

    /** Returns the literal prefixes of the patterns. Every matching name starts with one of them. */
    List<byte[]> prefixes() {
        return patterns.isEmpty()
                ? List.of(new byte[0])
                : patterns.stream().map(Glob::literalPrefix).toList();
    }

    boolean matches(OperationChangeDecoder decoder) {
        if (!families.contains(decoder.objectType()) || (!allDatabases && !decoder.affectsDatabaseZero())) {
            return false;
        }
        if (!permissions.isUnlimited() && !mayRead(decoder)) {
            return false;
        }
        if (patterns.isEmpty()) {
            return true;
        }
        if (!decoder.hasName()) {
            return decoder.objectType() == ChangedObjectType.KV;
        }
        for (int i = 0; i < patterns.size(); i++) {
            if (patterns.get(i).matches(decoder.nameAddress(), decoder.nameLength())) {
                return true;
            }
        }
        return false;
    }

    /** A change that {@link #matches}, without the other name of a rename if the client may not read it. */
    ChangeFeedEntry visibleChange(OperationChangeDecoder decoder) {
        long other = permissions.isUnlimited() ? 0 : decoder.renameCounterpart();
        boolean readable = other == 0
                || permissions.allows(
                        decoder.objectType().domain(),
                        Permission.READ,
                        EncodedOperation.keyAddress(other),
                        EncodedOperation.keyLength(other));
        return readable ? decoder.currentChange() : decoder.currentChange().withoutRenameCounterpart();
    }

    private boolean mayRead(OperationChangeDecoder decoder) {
        PermissionDomain domain = decoder.objectType().domain();
        return decoder.hasName()
                ? permissions.allows(domain, Permission.READ, decoder.nameAddress(), decoder.nameLength())
                : permissions.allowsAny(domain, Permission.READ);
    }
}
