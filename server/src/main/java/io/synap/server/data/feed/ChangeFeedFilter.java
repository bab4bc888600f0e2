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
 * Selects changes by family, by patterns of names, and by what the client may read. Immutable, thread-safe. A change of all
 * keys matches every pattern of keys.
 */
public final class ChangeFeedFilter {
    private final EnumSet<ChangedObjectType> families;
    private final List<Glob> patterns;
    private final EffectivePermissions rights;
    private final boolean allDatabases;

    /**
     * @param families empty for all
     * @param patterns globs as in Redis' KEYS; empty for all, including changes without a name
     * @param rights of the client
     */
    public ChangeFeedFilter(Set<ChangedObjectType> families, List<String> patterns, EffectivePermissions rights) {
        this(families, patterns, rights, true);
    }

    /** For a watch on keys, which sees database 0, as the commands that read them. */
    public static ChangeFeedFilter ofKeys(List<String> patterns, EffectivePermissions rights) {
        return new ChangeFeedFilter(EnumSet.of(ChangedObjectType.KV), patterns, rights, false);
    }

    private ChangeFeedFilter(
            Set<ChangedObjectType> families, List<String> patterns, EffectivePermissions rights, boolean allDatabases) {
        this.allDatabases = allDatabases;
        this.rights = rights;
        this.families = families.isEmpty() ? EnumSet.allOf(ChangedObjectType.class) : EnumSet.copyOf(families);
        this.patterns = patterns.stream()
                .map(pattern -> new Glob(pattern.getBytes(StandardCharsets.UTF_8)))
                .toList();
    }

    /** Every name that matches starts with one of these. */
    List<byte[]> prefixes() {
        return patterns.isEmpty()
                ? List.of(new byte[0])
                : patterns.stream().map(Glob::prefix).toList();
    }

    boolean matches(OperationChangeDecoder what) {
        if (!families.contains(what.family()) || (!allDatabases && !what.affectsDatabaseZero())) {
            return false;
        }
        if (!rights.isUnlimited() && !mayRead(what)) {
            return false;
        }
        if (patterns.isEmpty()) {
            return true;
        }
        if (!what.named()) {
            return what.family() == ChangedObjectType.KV;
        }
        for (int i = 0; i < patterns.size(); i++) {
            if (patterns.get(i).matches(what.name(), what.nameLength())) {
                return true;
            }
        }
        return false;
    }

    /** A change that {@link #matches}, without the other name of a rename if the client may not read it. */
    ChangeFeedEntry visible(OperationChangeDecoder what) {
        long other = rights.isUnlimited() ? 0 : what.otherOfRename();
        boolean readable = other == 0
                || rights.allow(
                        what.family().domain(),
                        Permission.READ,
                        EncodedOperation.key(other),
                        EncodedOperation.keyLength(other));
        return readable ? what.change() : what.change().withoutOther();
    }

    private boolean mayRead(OperationChangeDecoder what) {
        PermissionDomain domain = what.family().domain();
        return what.named()
                ? rights.allow(domain, Permission.READ, what.name(), what.nameLength())
                : rights.allowAny(domain, Permission.READ);
    }
}
