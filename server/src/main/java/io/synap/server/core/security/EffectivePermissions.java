package io.synap.server.core.security;

import io.synap.extension.storage.ExtensionStorageFlag;
import io.synap.extension.storage.JobStorageNames;
import io.synap.extension.storage.ReservedNames;
import io.synap.extension.text.TextTruncation;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.resp.Glob;
import io.synap.server.core.extension.ExtensionRegistry;
import java.lang.foreign.Arena;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The effective permissions of a client, compiled from its grants. Immutable, thread-safe. A check allocates nothing.
 */
public final class EffectivePermissions {
    private static final String USER = "${user}";
    private static final String GLOB_CHARACTERS = "\\*?[]";
    /**
     * The wildcards in patterns of keys and of channels. A class with an escape or an open range
     * can go on after its first closing bracket, so all the rest counts as part of it. {@code >} and {@code #} are
     * wildcards only as the last level.
     */
    private static final Pattern WILDCARDS =
            Pattern.compile("\\[[^]\\\\]*(?<!-)]|\\[.*|\\\\.?|[*?]|(?<![^.])[>#]\\z", Pattern.DOTALL);

    /** Stands for a wildcard. Grants are UTF-8, which has no such byte, so no user name matches it. */
    private static final String ANY_TEXT = "\u00ff";

    /** The start of names of rooms that can be earlier audit logs, so that they stay hidden after a change of the setting. */
    public static final String AUDIT_PREFIX = "synap-audit";

    private static final byte[] AUDIT_ROOMS = AUDIT_PREFIX.getBytes(StandardCharsets.UTF_8);

    private static final byte[] LOG_ROOMS = ReservedNames.PREFIX.getBytes(StandardCharsets.UTF_8);

    /** The rooms of extensions with the secrets of webhooks and sources, and the hashes of the passwords of links. */
    private static final byte[][] SECRET_ROOMS = ExtensionRegistry.namesWith(ExtensionStorageFlag.SECRET).stream()
            .map(name -> name.getBytes(StandardCharsets.UTF_8))
            .toArray(byte[][]::new);

    private static final byte[] JOB_QUEUES = JobStorageNames.PREFIX.getBytes(StandardCharsets.UTF_8);

    private static final int DOMAINS = PermissionDomain.values().length;
    private static final int PERMISSIONS = Permission.values().length;
    private static final int NAME_SHOWN_MAX = 128;

    /** Every permission on everything. */
    public static final EffectivePermissions ALL =
            of(List.of(new PermissionGrant("*", EnumSet.allOf(Permission.class))), "");

    /** No permission. */
    public static final EffectivePermissions NONE = of(List.of(), "");

    private final List<PermissionGrant> grants;
    private final String user;
    /** The upper bound of these permissions; null for none. */
    private final @Nullable EffectivePermissions limit;
    /** A room that is not for this client; empty if there is none. */
    private final String hiddenRoom;

    private final byte[] hiddenName;
    /** For each domain and permission, the patterns of names. */
    private final Glob[][] patterns = new Glob[DOMAINS * PERMISSIONS][];
    /** Those of the patterns whose grants name the rooms or queues of log analysis, or make an administrator. */
    private final Glob[][] logPatterns = new Glob[DOMAINS * PERMISSIONS][];

    /** For each domain and permission, whether every name is allowed. */
    private final boolean[] everything = new boolean[DOMAINS * PERMISSIONS];

    private final boolean unlimited;
    private final boolean deniesDangerous;

    /** Null unless namespaces take names out of these rights. */
    private final @Nullable Guard guard;

    /** @param granted the rights without the guard */
    private record Guard(NamespaceResolver namespaces, EffectivePermissions granted, boolean mayBeBackend) {
        boolean isFor(PermissionDomain domain, Permission permission) {
            return namespaces.guard(domain, permission) && !isBackend(domain, "*");
        }

        boolean isBackend(PermissionDomain domain, String pattern) {
            return mayBeBackend && granted.allowPattern(domain, Permission.ADMIN, pattern);
        }

        boolean excludes(PermissionDomain domain, Permission permission, long name, int length) {
            Namespace found = namespaces.of(name, length);
            return found != null
                    && found.guards(permission)
                    && !(mayBeBackend && granted.allow(domain, Permission.ADMIN, name, length));
        }

        boolean excludes(PermissionDomain domain, Permission permission, String pattern) {
            return namespaces.guard(permission, pattern, WILDCARDS.split(pattern, 2)[0]) && !isBackend(domain, pattern);
        }
    }

    /** For each domain and permission, the guard if it can exclude a name. */
    private final @Nullable Guard[] guards = new Guard[DOMAINS * PERMISSIONS];

    private EffectivePermissions(
            List<PermissionGrant> grants,
            String user,
            @Nullable EffectivePermissions limit,
            String hiddenRoom,
            @Nullable Guard guard) {
        this.guard = guard;
        this.hiddenRoom = hiddenRoom;
        this.hiddenName = hiddenRoom.getBytes(StandardCharsets.UTF_8);
        this.grants = grants;
        this.user = user;
        this.limit = limit;
        boolean all = true;
        deniesDangerous =
                grants.stream().anyMatch(PermissionGrant::deniesDangerous) || (limit != null && limit.deniesDangerous);
        boolean administers = !deniesDangerous
                && grants.stream()
                        .anyMatch(grant -> grant.permissions().contains(Permission.ADMIN)
                                && appliesTo(grant, PermissionDomain.ADMIN, user));
        for (PermissionDomain domain : PermissionDomain.values()) {
List<PermissionGrant> applicable = grants.stream().filter(grant -> appliesTo(grant, domain, user)).toList();
            for (Permission permission : Permission.values()) {
                int index = index(domain, permission);
                List<Glob> globs = new ArrayList<>();
                List<Glob> logGlobs = new ArrayList<>();
                boolean denied = deniesDangerous && domain == PermissionDomain.ADMIN && permission == Permission.ADMIN;
                for (PermissionGrant grant : applicable) {
                    boolean holds = !denied && grant.permissions().stream().anyMatch(each -> each.includes(permission));
                    if (holds) {
                        everything[index] |= grant.pattern().equals("*");
                        globs.add(new Glob(patternFor(grant, user).getBytes(StandardCharsets.UTF_8)));
                        if (administers || grant.pattern().startsWith(ReservedNames.PREFIX)) {
                            logGlobs.add(globs.getLast());
                        }
                    }
                }
                everything[index] &= limit == null || limit.everything[index];
                everything[index] &= !hasInternalNames(domain);
                guards[index] = guard != null && guard.isFor(domain, permission) ? guard : null;
                everything[index] &= guards[index] == null;
                patterns[index] = globs.toArray(new Glob[0]);
                logPatterns[index] = logGlobs.toArray(new Glob[0]);
                all &= everything[index];
            }
        }
        unlimited = all;
    }

    /** @param user replaces {@code ${user}}; empty if there is none, then grants that need one allow nothing */
    public static EffectivePermissions of(Collection<PermissionGrant> grants, String user) {
        return new EffectivePermissions(List.copyOf(grants), user, null, "", null);
    }

    /** These rights as far as the other ones contain them. */
    public EffectivePermissions within(EffectivePermissions other) {
        EffectivePermissions outer = limit == null ? other : limit.within(other);
        return outer.isUnlimited() ? this : new EffectivePermissions(grants, user, outer, hiddenRoom, guard);
    }

    /**
     * These rights without a room that only administrators may use, and without earlier audit logs. The server acts on what the
     * rooms and queues of log analysis hold, so only a grant that names them changes them or shows their secrets.
     */
    public EffectivePermissions withoutRoom(String administrators) {
        String hidden = administrators.isEmpty() ? AUDIT_PREFIX : administrators;
        return allowAll(PermissionDomain.ADMIN, Permission.ADMIN)
                ? this
                : new EffectivePermissions(grants, user, limit, hidden, guard);
    }

    /**
     * These rights without the names that a namespace guards, see {@link Namespace#guards}. It is the last step in making rights.
     *
     * @param mayBeBackend whether the client keeps the names on which it has the permission admin
     */
    public EffectivePermissions guardedBy(NamespaceResolver namespaces, boolean mayBeBackend) {
        return namespaces.all().isEmpty()
                ? this
                : new EffectivePermissions(grants, user, limit, hiddenRoom, new Guard(namespaces, this, mayBeBackend));
    }

    /** The granted permissions. Only for code that applies namespace rules itself. */
    public EffectivePermissions unguarded() {
        return guard == null ? this : guard.granted();
    }

    /** The rights that these cannot exceed. */
    public EffectivePermissions limit() {
        return limit == null ? ALL : limit;
    }

    /** The server itself has no names, so a pattern of names matches nothing of it. */
    private static boolean appliesTo(PermissionGrant grant, PermissionDomain domain, String user) {
        String pattern = grant.pattern();
        return grant.domains().contains(domain)
                && (domain != PermissionDomain.ADMIN || pattern.equals("*"))
                && !(user.isEmpty() && pattern.contains(USER));
    }

    /** The pattern with the name of the user, in which no character has a special meaning. */
    private static String patternFor(PermissionGrant grant, String user) {
        StringBuilder escaped = new StringBuilder();
        for (int i = 0; i < user.length(); i++) {
            char each = user.charAt(i);
            escaped.append(GLOB_CHARACTERS.indexOf(each) < 0 ? "" : "\\").append(each);
        }
        return grant.pattern().replace(USER, escaped);
    }

    @SuppressWarnings("EnumOrdinal") // the index stays in this object
    private static int index(PermissionDomain domain, Permission permission) {
        return domain.ordinal() * PERMISSIONS + permission.ordinal();
    }

    /** The grants from which they were compiled. */
    public List<PermissionGrant> grants() {
        return grants;
    }

    /** Whether everything is allowed, so that there is nothing to check. */
    public boolean isUnlimited() {
        return unlimited;
    }

    /** Whether dangerous commands are denied. Then the client is no administrator either. */
    public boolean deniesDangerous() {
        return deniesDangerous;
    }

    /** Whether the permission holds for every name. */
    public boolean allowAll(PermissionDomain domain, Permission permission) {
        return everything[index(domain, permission)];
    }

    /** Whether the permission holds for every room, except perhaps those of the server. */
    public boolean allowAllRooms(Permission permission) {
        return allowPattern(PermissionDomain.STREAM, permission, "*");
    }

    /** Whether the permission may hold for a name; if not, it holds for none. */
    public boolean allowAny(PermissionDomain domain, Permission permission) {
        return patterns[index(domain, permission)].length > 0 && (limit == null || limit.allowAny(domain, permission));
    }

    /** Whether the permission holds for a name in native memory. */
    public boolean allow(PermissionDomain domain, Permission permission, long name, int length) {
        int index = index(domain, permission);
        if (everything[index]) {
            return true;
        }
        if (hasInternalNames(domain)
                && ((domain == PermissionDomain.STREAM && isHidden(name, length))
                        || (needsNaming(domain, permission, name, length) && !allowNamed(index, name, length)))) {
            return false;
        }
        Guard own = guards[index];
        if (own != null && own.excludes(domain, permission, name, length)) {
            return false;
        }
        for (Glob pattern : patterns[index]) {
            if (pattern.matches(name, length)) {
                return limit == null || limit.allow(domain, permission, name, length);
            }
        }
        return false;
    }

    /** Whether the domain has names that a wildcard of this client does not match. */
    private boolean hasInternalNames(PermissionDomain domain) {
        return (domain == PermissionDomain.STREAM || domain == PermissionDomain.QUEUE) && !hiddenRoom.isEmpty();
    }

    private static boolean needsNaming(PermissionDomain domain, Permission permission, long name, int length) {
        if (!startsWith(name, length, LOG_ROOMS)) {
            return false;
        }
        if (domain == PermissionDomain.QUEUE) {
            return !startsWith(name, length, JOB_QUEUES);
        }
        for (byte[] room : SECRET_ROOMS) {
            if (RawMemory.same(name, length, room)) {
                return true;
            }
        }
        return permission != Permission.READ;
    }

    /** @throws SynapException NO_PERMISSION unless the client is an administrator, or has a grant that names the internal queue */
    public void requireNamedQueue(Permission permission, NativeRange name) {
        if (!allowNamed(index(PermissionDomain.QUEUE, permission), name.address(), name.length())) {
            throw refusal(false, PermissionDomain.QUEUE, permission, name.toArray());
        }
    }

    /** The limit must name it too, or users could give their keys more than they have. */
    private boolean allowNamed(int index, long name, int length) {
        for (Glob pattern : logPatterns[index]) {
            if (pattern.matches(name, length)) {
                return limit == null || limit.allowNamed(index, name, length);
            }
        }
        return false;
    }

    private static boolean startsWith(long name, int length, byte[] prefix) {
        return length >= prefix.length && RawMemory.same(name, prefix.length, prefix);
    }

    private boolean isHidden(long name, int length) {
        return RawMemory.same(name, length, hiddenName) || startsWith(name, length, AUDIT_ROOMS);
    }

    /** Whether the permission holds for a name, which is copied to native memory if it needs a check. */
    public boolean allow(PermissionDomain domain, Permission permission, byte[] name) {
        if (allowAll(domain, permission)) {
            return true;
        }
        try (Arena arena = Arena.ofConfined()) {
            long copy = arena.allocate(Math.max(1, name.length)).address();
            RawMemory.copy(name, 0, copy, name.length);
            return allow(domain, permission, copy, name.length);
        }
    }

    /** @throws SynapException NO_PERMISSION if the permission does not hold for the name */
    public void require(PermissionDomain domain, Permission permission, NativeRange name) {
        if (!allow(domain, permission, name.address(), name.length())) {
            throw refusal(
                    unguarded().allow(domain, permission, name.address(), name.length()),
                    domain,
                    permission,
                    name.toArray());
        }
    }

    /** As {@link #require(PermissionDomain, Permission, NativeRange)}. */
    public void require(PermissionDomain domain, Permission permission, byte[] name) {
        if (!allow(domain, permission, name)) {
            throw refusal(unguarded().allow(domain, permission, name), domain, permission, name);
        }
    }

    /**
     * Checks all names that match a pattern, in which stars, question marks and brackets stand for other characters.
     *
     * @throws SynapException NO_PERMISSION if the permission does not hold for all of them
     */
    public void requirePattern(PermissionDomain domain, Permission permission, byte[] pattern) {
        String text = new String(pattern, StandardCharsets.ISO_8859_1);
        if (!allowPattern(domain, permission, text)) {
            throw refusal(unguarded().allowPattern(domain, permission, text), domain, permission, pattern);
        }
    }

    private static SynapException refusal(
            boolean isGranted, PermissionDomain domain, Permission permission, byte[] name) {
        String shown = shorten(new String(name, StandardCharsets.UTF_8));
        return isGranted
                ? new SynapException(
                        ErrorCode.NO_PERMISSION,
                        "a namespace guards " + domain.text() + ":" + shown + ", so only a backend can "
                                + permission.text() + " it in this way")
                : missing(domain, permission, shown);
    }

    private boolean allowPattern(PermissionDomain domain, Permission permission, String pattern) {
        int index = index(domain, permission);
        Guard own = guards[index];
        if (own != null && own.excludes(domain, permission, pattern)) {
            return false;
        }
        return everything[index]
                || (covers(patterns[index], pattern)
                        && (limit == null || limit.allowPattern(domain, permission, pattern)));
    }

    /**
     * Whether one of the patterns matches all that the other one matches. Without wildcards, the other one is a name. Else that is
     * sure if the only special characters are stars, and a star matches what stands in place of each wildcard of the other one.
     */
    private static boolean covers(Glob[] patterns, String other) {
        String example = WILDCARDS.matcher(other).replaceAll(ANY_TEXT);
        // The pattern a.# of channels also matches a.
        boolean hasParent = other.endsWith(".#") && example.endsWith("." + ANY_TEXT);
        String parent = hasParent ? example.substring(0, example.length() - 2) : example;
        boolean isName = example.equals(other);
        return Arrays.stream(patterns)
                .anyMatch(pattern ->
                        (isName || pattern.hasOnlyStars()) && pattern.matches(example) && pattern.matches(parent));
    }

    /** @throws SynapException NO_PERMISSION if the permission does not hold for every name */
    public void requireAll(PermissionDomain domain, Permission permission) {
        if (!allowAll(domain, permission)) {
            throw missing(domain, permission, "");
        }
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof EffectivePermissions rights
                && grants.equals(rights.grants)
                && user.equals(rights.user)
                && hiddenRoom.equals(rights.hiddenRoom)
                && Objects.equals(limit, rights.limit);
    }

    @Override
    public int hashCode() {
        return Objects.hash(grants, user, limit);
    }

    private static String shorten(String name) {
        return TextTruncation.abridge(name, NAME_SHOWN_MAX);
    }

    /**
     * The error for a missing grant, which it names.
     *
     * @param name empty if the command has none
     */
    public static SynapException missing(PermissionDomain domain, Permission permission, String name) {
        return new MissingGrantException(domain, permission, name);
    }
}
