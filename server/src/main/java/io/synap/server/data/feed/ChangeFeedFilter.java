package io.synap.server.data.feed;

import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.resp.Glob;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.security.EffectivePermissions;
import io.synap.server.data.feed.ChangeFeedEntry.Detail;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Selects changes by object type ("family"), by name patterns, and by what the client may read. A change that affects
 * all keys, such as a flush, matches every key pattern. Thread-safe.
 */
public final class ChangeFeedFilter {
    private final EnumSet<ChangedObjectType> families;
    private final List<String> patternTexts;
    private final List<Glob> patterns;
    private final AtomicReference<EffectivePermissions> permissions;
    private final boolean allDatabases;
    private final long pinnedShards;

    /**
     * @param families empty for all
     * @param patterns globs as in Redis's KEYS; empty for all, including changes without a name
     * @param permissions the client's permissions
     */
    public ChangeFeedFilter(Set<ChangedObjectType> families, List<String> patterns, EffectivePermissions permissions) {
        this(families, patterns, new AtomicReference<>(permissions), /* allDatabases= */ true, 0);
    }

    /** Creates the filter of a key watch, which sees only database 0, like the commands that read the keys. */
    public static ChangeFeedFilter ofKeys(List<String> patterns, EffectivePermissions permissions) {
        return new ChangeFeedFilter(
                EnumSet.of(ChangedObjectType.KV),
                patterns,
                new AtomicReference<>(permissions),
                /* allDatabases= */ false,
                0);
    }

    private ChangeFeedFilter(
            Set<ChangedObjectType> families,
            List<String> patterns,
            AtomicReference<EffectivePermissions> permissions,
            boolean allDatabases,
            long pinnedShards) {
        this.pinnedShards = pinnedShards;
        this.patternTexts = List.copyOf(patterns);
        this.allDatabases = allDatabases;
        this.permissions = permissions;
        this.families = families.isEmpty() ? EnumSet.allOf(ChangedObjectType.class) : EnumSet.copyOf(families);
        this.patterns = patterns.stream()
                .map(pattern -> new Glob(pattern.getBytes(StandardCharsets.UTF_8)))
                .toList();
    }

    /** Returns a filter whose reader ends just before a migration of one of these shards; bit i is shard i. */
    ChangeFeedFilter untilMigrationOf(long shards) {
        return new ChangeFeedFilter(families, patternTexts, permissions, allDatabases, shards);
    }

    /** Makes this filter, and those derived from it, use the permissions of the client's latest credentials. */
    ChangeFeedFilter followingRenewals(CommandCall call) {
        call.onRenewal(renewed -> permissions.set(renewed.permissions()));
        return this;
    }

    boolean isKeyWatch() {
        return !allDatabases;
    }

    boolean endsAtMigrationOf(int shard) {
        return (pinnedShards & 1L << shard) != 0;
    }

    Set<ChangedObjectType> families() {
        return Collections.unmodifiableSet(families);
    }

    List<String> patternTexts() {
        return patternTexts;
    }

    /** Returns the literal prefixes of the patterns. Every matching name starts with one of them. */
    List<byte[]> prefixes() {
        return patterns.isEmpty()
                ? List.of(new byte[0])
                : patterns.stream().map(Glob::literalPrefix).toList();
    }

    boolean matches(ChangeHeader change) {
        if (!families.contains(change.objectType()) || (!allDatabases && !change.affectsDatabaseZero())) {
            return false;
        }
        if (!permissions.get().isUnlimited() && !mayRead(change)) {
            return false;
        }
        if (patterns.isEmpty()) {
            return true;
        }
        if (!change.hasName()) {
            return change.objectType() == ChangedObjectType.KV;
        }
        for (int i = 0; i < patterns.size(); i++) {
            if (patterns.get(i).matches(change.nameAddress(), change.nameLength())) {
                return true;
            }
        }
        return false;
    }

    /** A change that {@link #matches}, without the other name of a rename if the client may not read it. */
    ChangeFeedEntry visibleChange(ChangeFeedEntry change) {
        Bytes other = null;
        if (change.detail() instanceof Detail.RenamedTo renamed) {
            other = renamed.target();
        } else if (change.detail() instanceof Detail.RenamedFrom renamed) {
            other = renamed.source();
        }
        boolean readable = other == null
                || permissions.get().allows(change.objectType().domain(), Permission.WATCH, other.toArray());
        return readable ? change : change.withoutRenameCounterpart();
    }

    private boolean mayRead(ChangeHeader change) {
        PermissionDomain domain = change.objectType().domain();
        return change.hasName()
                ? permissions.get().allows(domain, Permission.WATCH, change.nameAddress(), change.nameLength())
                : permissions.get().allowsAny(domain, Permission.WATCH);
    }
}
