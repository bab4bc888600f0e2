package io.synap.server.core.security;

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
import java.lang.foreign.Arena;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The effective permissions of a client, compiled from its grants into glob patterns per domain (such as keys or
 * queues) and permission. Immutable, thread-safe. A {@code long name} is a native address; checking it allocates
 * nothing.
 *
 * <p>A name is allowed if a grant matches it, and none of these restrictions excludes it:
 *
 * <ul>
 * <li>The upper bound, such as the permissions of an API key's owner, must allow it too; see {@link #intersectedWith}.
 * <li>Audit rooms are hidden from non-administrators, and internal rooms and most internal queues need an explicit grant
 * instead of a wildcard; see {@link #withInternalNamesProtected}.
 * <li>A grant with a user's name or a claim matches internal rooms and queues only if it starts with their prefix.
 * <li>A namespace (a name prefix) <em>guards</em> its names if it has an authorization webhook or a publisher rule. A
 * grant alone then suffices only for a <em>backend</em>: an account with the admin permission on the name. See
 * {@link #guardedBy}.
 * </ul>
 */
public final class EffectivePermissions {
    private static final String USER_PLACEHOLDER = "${user}";
    /**
     * Matches the wildcards in key and channel patterns. A character class with an escape or an open range can continue
     * past its first closing bracket, so the rest of the pattern counts as part of it. {@code >} and {@code #} are
     * wildcards only as the last level.
     */
    private static final Pattern WILDCARDS =
            Pattern.compile("\\[[^]\\\\]*(?<!-)]|\\[.*|\\\\.?|[*?]|(?<![^.])[>#]\\z", Pattern.DOTALL);

    /**
     * Replaces a wildcard when patterns are compared. The byte 0xFF never occurs in UTF-8, so no literal part of a
     * grant or user name matches it.
     */
    private static final String WILDCARD_MARKER = "\u00ff";

    /**
     * The name prefix of rooms that may be former audit logs. They stay hidden after the audit room setting changes.
     */
    public static final String AUDIT_PREFIX = "synap-audit";

    private static final byte[] AUDIT_PREFIX_BYTES = AUDIT_PREFIX.getBytes(StandardCharsets.UTF_8);

    private static final byte[] INTERNAL_PREFIX = ReservedNames.PREFIX.getBytes(StandardCharsets.UTF_8);

    private static final byte[] JOB_QUEUE_PREFIX = JobStorageNames.PREFIX.getBytes(StandardCharsets.UTF_8);

    private static final byte[] TAGGED_JOB_QUEUE_PREFIX =
            JobStorageNames.TAGGED_QUEUE_START.getBytes(StandardCharsets.UTF_8);

    private static final int DOMAIN_COUNT = PermissionDomain.values().length;
    private static final int PERMISSION_COUNT = Permission.values().length;
    private static final int NAME_SHOWN_MAX = 128;

    /** Shared, because each connection with a token has its own permissions. */
    private static final Glob[] NO_PATTERNS = {};

    /** Every permission on everything. */
    public static final EffectivePermissions ALL =
            of(List.of(new PermissionGrant("*", EnumSet.allOf(Permission.class))), "");

    /** No permission. */
    public static final EffectivePermissions NONE = of(List.of(), "");

    private final List<PermissionGrant> grants;
    private final String user;
    /** The upper bound of these permissions; null for none. */
    private final @Nullable EffectivePermissions upperBound;
    /**
     * The audit room, which is hidden from this client. Empty if internal names are not protected at all, as for an
     * administrator.
     */
    private final String hiddenAuditRoom;

    private final byte[] hiddenAuditRoomBytes;
    /** For each domain and permission, the patterns of names. */
    private final Glob[][] patterns = new Glob[DOMAIN_COUNT * PERMISSION_COUNT][];
    /** The part of {@link #patterns} that can match internal rooms and queues. */
    private final Glob[][] internalPatterns = new Glob[DOMAIN_COUNT * PERMISSION_COUNT][];
    /**
     * The part of {@link #internalPatterns} that is explicit: those that start with the reserved prefix, or all of an
     * administrator.
     */
    private final Glob[][] explicitPatterns = new Glob[DOMAIN_COUNT * PERMISSION_COUNT][];

    /** For each domain and permission, whether every name is allowed. */
    private final boolean[] allowsAllNames = new boolean[DOMAIN_COUNT * PERMISSION_COUNT];

    private final boolean unlimited;
    private final boolean deniesDangerous;

    /** The namespace guard; null if no namespace restricts these permissions. */
    private final @Nullable NamespaceGuard guard;

    /**
     * Excludes the names that namespaces guard, unless the client is a backend for them.
     *
     * @param granted the permissions without the guard
     * @param mayBeBackend whether the client has a server account, which a backend needs
     */
    private record NamespaceGuard(NamespaceResolver namespaces, EffectivePermissions granted, boolean mayBeBackend) {
        boolean appliesToPermission(PermissionDomain domain, Permission permission) {
            return namespaces.guards(domain, permission) && !isBackend(domain, "*");
        }

        boolean isBackend(PermissionDomain domain, String pattern) {
            return mayBeBackend && granted.allowsPattern(domain, Permission.ADMIN, pattern);
        }

        boolean excludes(PermissionDomain domain, Permission permission, long name, int length) {
            Namespace namespace = namespaces.of(name, length);
            return namespace != null
                    && namespace.guards(permission)
                    && !(mayBeBackend && granted.allows(domain, Permission.ADMIN, name, length));
        }

        boolean excludes(PermissionDomain domain, Permission permission, String pattern) {
            // The third argument is the literal prefix of the pattern, up to its first wildcard.
            return namespaces.guards(permission, pattern, WILDCARDS.split(pattern, 2)[0])
                    && !isBackend(domain, pattern);
        }
    }

    /** For each domain and permission, the guard if it can exclude a name. */
    private final @Nullable NamespaceGuard[] guards = new NamespaceGuard[DOMAIN_COUNT * PERMISSION_COUNT];

    private EffectivePermissions(
            List<PermissionGrant> grants,
            String user,
            @Nullable EffectivePermissions upperBound,
            String hiddenAuditRoom,
            @Nullable NamespaceGuard guard) {
        this.guard = guard;
        this.hiddenAuditRoom = hiddenAuditRoom;
        this.hiddenAuditRoomBytes = hiddenAuditRoom.getBytes(StandardCharsets.UTF_8);
        this.grants = grants;
        this.user = user;
        this.upperBound = upperBound;
        Map<PermissionGrant, Glob> compiled = new HashMap<>();
        boolean allowsEverything = true;
        deniesDangerous = grants.stream().anyMatch(PermissionGrant::deniesDangerous)
                || (upperBound != null && upperBound.deniesDangerous);
        boolean isAdmin = !deniesDangerous
                && grants.stream()
                        .anyMatch(grant -> grant.permissions().contains(Permission.ADMIN)
                                && appliesTo(grant, PermissionDomain.ADMIN, user));
        for (PermissionDomain domain : PermissionDomain.values()) {
            List<PermissionGrant> applicable = grants.stream()
                    .filter(grant -> appliesTo(grant, domain, user))
                    .toList();
            for (Permission permission : Permission.values()) {
                int index = index(domain, permission);
                List<Glob> globs = new ArrayList<>();
                List<Glob> internalGlobs = new ArrayList<>();
                List<Glob> explicitGlobs = new ArrayList<>();
                boolean denied = deniesDangerous && domain == PermissionDomain.ADMIN && permission == Permission.ADMIN;
                for (PermissionGrant grant : applicable) {
                    if (!denied && grant.includes(domain, permission)) {
                        allowsAllNames[index] |= grant.pattern().equals("*");
                        globs.add(compiled.computeIfAbsent(
                                grant, _ -> new Glob(patternFor(grant, user).getBytes(StandardCharsets.UTF_8))));
                        if (hasReservedPrefix(grant) || !isSubstituted(grant)) {
                            internalGlobs.add(globs.getLast());
                            if (isAdmin || hasReservedPrefix(grant)) {
                                explicitGlobs.add(globs.getLast());
                            }
                        }
                    }
                }
                // The all-names fast path applies only if no upper bound, internal name or namespace can exclude a
                // name.
                allowsAllNames[index] &= upperBound == null || upperBound.allowsAllNames[index];
                allowsAllNames[index] &= !protectsInternalNames(domain);
                guards[index] = guard != null && guard.appliesToPermission(domain, permission) ? guard : null;
                allowsAllNames[index] &= guards[index] == null;
                patterns[index] = globs.toArray(NO_PATTERNS);
                internalPatterns[index] =
                        internalGlobs.equals(globs) ? patterns[index] : internalGlobs.toArray(NO_PATTERNS);
                explicitPatterns[index] = explicitGlobs.toArray(NO_PATTERNS);
                allowsEverything &= allowsAllNames[index];
            }
        }
        unlimited = allowsEverything;
    }

    /**
     * Compiles grants into permissions.
     *
     * @param user the name that replaces {@code ${user}}; if it is empty, grants with that placeholder allow
     *     nothing
     */
    public static EffectivePermissions of(Collection<PermissionGrant> grants, String user) {
        return new EffectivePermissions(List.copyOf(grants), user, null, "", null);
    }

    /** Returns the intersection of these permissions with the other ones. */
    public EffectivePermissions intersectedWith(EffectivePermissions other) {
        EffectivePermissions outer = upperBound == null ? other : upperBound.intersectedWith(other);
        return outer.isUnlimited() ? this : new EffectivePermissions(grants, user, outer, hiddenAuditRoom, guard);
    }

    /**
     * Hides the audit room and former audit logs from a non-administrator. It also protects the internal rooms and
     * queues: they hold logs and secrets, and the server acts on their content, so they need an explicit grant.
     */
    public EffectivePermissions withInternalNamesProtected(String auditRoom) {
        String hidden = auditRoom.isEmpty() ? AUDIT_PREFIX : auditRoom;
        return allowsAll(PermissionDomain.ADMIN, Permission.ADMIN)
                ? this
                : new EffectivePermissions(grants, user, upperBound, hidden, guard);
    }

    /**
     * Excludes the names that a namespace guards, see {@link Namespace#guards}. This must be the last step in building
     * permissions.
     *
     * @param mayBeBackend whether the client keeps the names on which it has the admin permission
     */
    public EffectivePermissions guardedBy(NamespaceResolver namespaces, boolean mayBeBackend) {
        return namespaces.all().isEmpty()
                ? this
                : new EffectivePermissions(
                        grants, user, upperBound, hiddenAuditRoom, new NamespaceGuard(namespaces, this, mayBeBackend));
    }

    /** The granted permissions. Only for code that applies namespace rules itself. */
    public EffectivePermissions unguarded() {
        return guard == null ? this : guard.granted();
    }

    /** The permissions that these cannot exceed. */
    public EffectivePermissions upperBound() {
        return upperBound == null ? ALL : upperBound;
    }

    /**
     * Whether a grant applies to a domain. The admin domain has no resource names, so only the pattern {@code *}
     * applies to it.
     */
    private static boolean appliesTo(PermissionGrant grant, PermissionDomain domain, String user) {
        String pattern = grant.pattern();
        return grant.domains().contains(domain)
                && (domain != PermissionDomain.ADMIN || pattern.equals("*"))
                && !(user.isEmpty() && pattern.contains(USER_PLACEHOLDER));
    }

    /** {@link ClaimGrantRules} ensures that no claim supplies the prefix. */
    private static boolean hasReservedPrefix(PermissionGrant grant) {
        return grant.pattern().startsWith(ReservedNames.PREFIX)
                || grant.pattern().startsWith(JobStorageNames.TAGGED_PREFIX);
    }

    /** Whether a part of the pattern is chosen by a user or an identity provider, and not by the grant's author. */
    private static boolean isSubstituted(PermissionGrant grant) {
        return grant.hasClaimValue() || grant.pattern().contains(USER_PLACEHOLDER);
    }

    /** Returns the grant's pattern with the escaped user name substituted. */
    private static String patternFor(PermissionGrant grant, String user) {
        return grant.pattern().replace(USER_PLACEHOLDER, PermissionGrant.escape(user));
    }

    @SuppressWarnings("EnumOrdinal") // The index is never persisted, so it may depend on the enum order.
    private static int index(PermissionDomain domain, Permission permission) {
        return domain.ordinal() * PERMISSION_COUNT + permission.ordinal();
    }

    /** The grants from which these permissions were compiled. */
    public List<PermissionGrant> grants() {
        return grants;
    }

    /** Whether everything is allowed, so that there is nothing to check. */
    public boolean isUnlimited() {
        return unlimited;
    }

    /** Whether the commands of Redis's ACL category "dangerous" are denied. Such a client is never an administrator. */
    public boolean deniesDangerous() {
        return deniesDangerous;
    }

    /** Whether the permission holds for every name. */
    public boolean allowsAll(PermissionDomain domain, Permission permission) {
        return allowsAllNames[index(domain, permission)];
    }

    /** Whether the permission holds for every room, except perhaps those of the server. */
    public boolean allowsAllClientRooms(Permission permission) {
        return allowsPattern(PermissionDomain.STREAM, permission, "*");
    }

    /** Whether the permission may hold for at least one name. False means that it holds for none. */
    public boolean allowsAny(PermissionDomain domain, Permission permission) {
        return patterns[index(domain, permission)].length > 0
                && (upperBound == null || upperBound.allowsAny(domain, permission));
    }

    /** Whether the permission holds for a name in native memory. */
    public boolean allows(PermissionDomain domain, Permission permission, long name, int length) {
        int index = index(domain, permission);
        if (allowsAllNames[index]) {
            return true;
        }
        if (protectsInternalNames(domain)
                && ((domain == PermissionDomain.STREAM && isAuditRoom(name, length))
                        || (needsExplicitGrant(domain, name, length) && !allowsExplicitly(index, name, length)))) {
            return false;
        }
        NamespaceGuard applicableGuard = guards[index];
        if (applicableGuard != null && applicableGuard.excludes(domain, permission, name, length)) {
            return false;
        }
        boolean isInternal = (hasInternalNames(domain) && startsWith(name, length, INTERNAL_PREFIX))
                || (domain == PermissionDomain.QUEUE && startsWith(name, length, TAGGED_JOB_QUEUE_PREFIX));
        for (Glob pattern : isInternal ? internalPatterns[index] : patterns[index]) {
            if (pattern.matches(name, length)) {
                return upperBound == null || upperBound.allows(domain, permission, name, length);
            }
        }
        return false;
    }

    /** Whether the domain has names that a wildcard of this client does not match. */
    private boolean protectsInternalNames(PermissionDomain domain) {
        return hasInternalNames(domain) && !hiddenAuditRoom.isEmpty();
    }

    private static boolean hasInternalNames(PermissionDomain domain) {
        return domain == PermissionDomain.STREAM || domain == PermissionDomain.QUEUE;
    }

    /** Whether a wildcard grant is not enough for this name. That holds for all internal names except job queues. */
    private static boolean needsExplicitGrant(PermissionDomain domain, long name, int length) {
        return startsWith(name, length, INTERNAL_PREFIX)
                && !(domain == PermissionDomain.QUEUE && startsWith(name, length, JOB_QUEUE_PREFIX));
    }

    /** @throws SynapException NO_PERMISSION unless the client is an administrator, or has a grant that names the internal queue */
    public void requireExplicitQueueGrant(Permission permission, NativeRange name) {
        if (!allowsExplicitly(index(PermissionDomain.QUEUE, permission), name.address(), name.length())) {
            throw noPermissionError(/* isGranted= */ false, PermissionDomain.QUEUE, permission, name.toArray());
        }
    }

    /**
     * Whether an explicit grant matches the name. The upper bound needs one too; otherwise users could give their API
     * keys more access than they have.
     */
    private boolean allowsExplicitly(int index, long name, int length) {
        for (Glob pattern : explicitPatterns[index]) {
            if (pattern.matches(name, length)) {
                return upperBound == null || upperBound.allowsExplicitly(index, name, length);
            }
        }
        return false;
    }

    private static boolean startsWith(long name, int length, byte[] prefix) {
        return length >= prefix.length && RawMemory.contentEquals(name, prefix.length, prefix);
    }

    private boolean isAuditRoom(long name, int length) {
        return RawMemory.contentEquals(name, length, hiddenAuditRoomBytes)
                || startsWith(name, length, AUDIT_PREFIX_BYTES);
    }

    /** Whether the permission holds for a name, which is copied to native memory if it needs a check. */
    public boolean allows(PermissionDomain domain, Permission permission, byte[] name) {
        if (allowsAll(domain, permission)) {
            return true;
        }
        try (Arena arena = Arena.ofConfined()) {
            long copy = arena.allocate(Math.max(1, name.length)).address();
            RawMemory.copy(name, 0, copy, name.length);
            return allows(domain, permission, copy, name.length);
        }
    }

    /** @throws SynapException NO_PERMISSION if the permission does not hold for the name */
    public void require(PermissionDomain domain, Permission permission, NativeRange name) {
        if (!allows(domain, permission, name.address(), name.length())) {
            throw noPermissionError(
                    unguarded().allows(domain, permission, name.address(), name.length()),
                    domain,
                    permission,
                    name.toArray());
        }
    }

    /** Throws NO_PERMISSION if the permission does not hold for the name. */
    public void require(PermissionDomain domain, Permission permission, byte[] name) {
        if (!allows(domain, permission, name)) {
            throw noPermissionError(unguarded().allows(domain, permission, name), domain, permission, name);
        }
    }

    /**
     * Checks all names that a glob pattern can match.
     *
     * @throws SynapException NO_PERMISSION if the permission does not hold for all of them
     */
    public void requirePattern(PermissionDomain domain, Permission permission, byte[] pattern) {
        String text = new String(pattern, StandardCharsets.ISO_8859_1);
        if (!allowsPattern(domain, permission, text)) {
            throw noPermissionError(unguarded().allowsPattern(domain, permission, text), domain, permission, pattern);
        }
    }

    /**
     * Creates the NO_PERMISSION error.
     *
     * @param isGranted true if a grant covers the name and only a namespace guard excludes it
     */
    private static SynapException noPermissionError(
            boolean isGranted, PermissionDomain domain, Permission permission, byte[] name) {
        String shown = shorten(new String(name, StandardCharsets.UTF_8));
        return isGranted
                ? new SynapException(
                        ErrorCode.NO_PERMISSION,
                        "a namespace guards " + domain.text() + ":" + shown + ", so only a backend can "
                                + permission.text() + " it in this way")
                : missingGrantError(domain, permission, shown);
    }

    private boolean allowsPattern(PermissionDomain domain, Permission permission, String pattern) {
        int index = index(domain, permission);
        NamespaceGuard applicableGuard = guards[index];
        if (applicableGuard != null && applicableGuard.excludes(domain, permission, pattern)) {
            return false;
        }
        return allowsAllNames[index]
                || (covers(patterns[index], pattern)
                        && (upperBound == null || upperBound.allowsPattern(domain, permission, pattern)));
    }

    /**
     * Whether one of the granted patterns matches every name that the requested pattern matches. A requested pattern
     * without wildcards is checked as a name. Otherwise the check is conservative: the granted pattern must have only
     * star wildcards, and a star must cover each requested wildcard.
     */
    private static boolean covers(Glob[] patterns, String requested) {
        String markedPattern = WILDCARDS.matcher(requested).replaceAll(WILDCARD_MARKER);
        // The channel pattern "a.#" also matches its parent channel "a", so the grant must match that too.
        boolean hasParent = requested.endsWith(".#") && markedPattern.endsWith("." + WILDCARD_MARKER);
        String parent = hasParent ? markedPattern.substring(0, markedPattern.length() - 2) : markedPattern;
        boolean isName = markedPattern.equals(requested);
        return Arrays.stream(patterns)
                .anyMatch(pattern -> (isName || pattern.hasOnlyStarWildcards())
                        && pattern.matches(markedPattern)
                        && pattern.matches(parent));
    }

    /** @throws SynapException NO_PERMISSION unless the client may read and configure every room, except those of the server */
    public void requireControlOfAllClientRooms() {
        for (Permission needed : List.of(Permission.READ, Permission.CONFIGURE)) {
            if (!allowsAllClientRooms(needed)) {
                throw missingGrantError(PermissionDomain.STREAM, needed, "");
            }
        }
    }

    /** @throws SynapException NO_PERMISSION if the permission does not hold for every name */
    public void requireAll(PermissionDomain domain, Permission permission) {
        if (!allowsAll(domain, permission)) {
            throw missingGrantError(domain, permission, "");
        }
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof EffectivePermissions that
                && grants.equals(that.grants)
                && user.equals(that.user)
                && hiddenAuditRoom.equals(that.hiddenAuditRoom)
                && Objects.equals(upperBound, that.upperBound);
    }

    @Override
    public int hashCode() {
        return Objects.hash(grants, user, upperBound);
    }

    private static String shorten(String name) {
        return TextTruncation.abridge(name, NAME_SHOWN_MAX);
    }

    /**
     * The error for a missing grant, which it names.
     *
     * @param name empty if the command has none
     */
    public static SynapException missingGrantError(PermissionDomain domain, Permission permission, String name) {
        return new MissingGrantException(domain, permission, name);
    }
}
