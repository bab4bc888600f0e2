package io.synap.server.core.security;

import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Permissions on the resources that match a pattern. Immutable.
 *
 * @param resource a domain, a colon and a pattern of names as in Redis' KEYS, such as {@code queue:mail-*}; {@code ${user}}
 *     in the pattern stands for the name of the user; a domain alone, or {@code *}, stands for all names
 * @param deniesDangerous whether its holder may execute no dangerous command, whatever other grants allow
 * @param hasClaimValue whether the pattern contains the value of a token's claim; such a grant is never stored
 */
public record PermissionGrant(
        String resource, Set<Permission> permissions, boolean deniesDangerous, boolean hasClaimValue) {
    /** The action for {@link #deniesDangerous}. */
    public static final String DENY_DANGEROUS = "-@dangerous";

    private static final String ALL = "*";
    private static final String GLOB_CHARACTERS = "\\*?[]";

    static final int RESOURCE_CHARS_MAX = 1024;

    /** What WATCH allows in each domain that has it. Reading a key consumes nothing, and neither does inspecting a queue. */
    private static final Map<PermissionDomain, Permission> WATCH_EQUIVALENTS = Map.of(
            PermissionDomain.KV, Permission.READ,
            PermissionDomain.QUEUE, Permission.INSPECT,
            PermissionDomain.STREAM, Permission.WATCH,
            PermissionDomain.PUBSUB, Permission.WATCH);

    public PermissionGrant {
        // READ and ADMIN imply INSPECT and WATCH. A redundant one is dropped, so that equal grants have one form.
        boolean impliesRead = permissions.contains(Permission.READ) || permissions.contains(Permission.ADMIN);
        permissions = permissions.stream()
                .filter(permission -> !impliesRead || !permission.isPartOfRead())
                .collect(Collectors.toUnmodifiableSet());
    }

    public PermissionGrant(String resource, Set<Permission> permissions, boolean deniesDangerous) {
        this(resource, permissions, deniesDangerous, /* hasClaimValue= */ false);
    }

    public PermissionGrant(String resource, Set<Permission> permissions) {
        this(resource, permissions, /* deniesDangerous= */ false);
    }

    /**
     * Checks and returns a grant.
     *
     * @param actions names of permissions; {@code *} stands for all
     * @throws SynapException INVALID_ARGUMENT
     */
    public static PermissionGrant of(String resource, Collection<String> actions) {
        if (resource.length() > RESOURCE_CHARS_MAX) {
            throw invalid("a resource has at most " + RESOURCE_CHARS_MAX + " characters");
        }
        Set<PermissionDomain> domains = domains(resource);
        boolean denies = actions.contains(DENY_DANGEROUS);
        EnumSet<Permission> permissions = EnumSet.noneOf(Permission.class);
        for (String action : actions) {
            permissions.addAll(action.equals(DENY_DANGEROUS) ? List.of() : permissions(action));
        }
        if (permissions.isEmpty() && !denies) {
            throw invalid("a grant needs an action; known are " + joinNames(Permission.values()));
        }
        if (denies && !resource.equals(ALL)) {
            throw invalid(DENY_DANGEROUS + " is only for the resource *");
        }
        PermissionGrant grant = new PermissionGrant(resource, permissions, denies);
        if (grant.permissions.contains(Permission.INSPECT) && !domains.contains(PermissionDomain.QUEUE)) {
            throw invalid("inspect is only for the resources queue and *");
        }
        if (grant.permissions.contains(Permission.WATCH)
                && domains.stream().noneMatch(WATCH_EQUIVALENTS::containsKey)) {
            throw invalid("watch is only for the resources stream, pubsub, queue, kv and *");
        }
        return grant;
    }

    private static Collection<Permission> permissions(String action) {
        if (action.equals(ALL)) {
            return EnumSet.allOf(Permission.class);
        }
        return List.of(Stream.of(Permission.values())
                .filter(permission -> permission.text().equals(action.toLowerCase(Locale.ROOT)))
                .findFirst()
                .orElseThrow(() -> invalid(
                        "unknown action '" + action + "'; known are " + joinNames(Permission.values()) + ", *")));
    }

    /** The domains that a resource belongs to: one, or all of them. */
    private static Set<PermissionDomain> domains(String resource) {
        int colon = resource.indexOf(':');
        String domain = colon < 0 ? resource : resource.substring(0, colon);
        if (resource.equals(ALL)) {
            return EnumSet.allOf(PermissionDomain.class);
        }
        return Stream.of(PermissionDomain.values())
                .filter(candidate -> candidate.text().equals(domain))
                .findFirst()
                .map(Set::of)
                .orElseThrow(
                        () -> invalid("unknown resource '" + resource + "'; write DOMAIN:PATTERN, where DOMAIN is one"
                                + " of " + joinNames(PermissionDomain.values()) + ", or *"));
    }

    /**
     * Returns the domains of this grant. The REPLAY domain lets a client resend recorded requests to other hosts, and
     * SESSIONS lets it disconnect users. So {@code *} includes them only for an administrator, who could grant them anyway.
     */
    Set<PermissionDomain> domains() {
        return resource.equals(ALL) && !permissions.contains(Permission.ADMIN)
                ? EnumSet.complementOf(EnumSet.of(PermissionDomain.REPLAY, PermissionDomain.SESSIONS))
                : domains(resource);
    }

    /**
     * Splits this grant by domain, and omits the given domains. The resulting grants do not keep
     * {@link #deniesDangerous}.
     */
    public List<PermissionGrant> without(Collection<PermissionDomain> removed) {
        List<PermissionGrant> remaining = new ArrayList<>();
        for (PermissionDomain domain : domains()) {
            Set<Permission> domainPermissions = new HashSet<>(permissions);
            if (!WATCH_EQUIVALENTS.containsKey(domain)) {
                domainPermissions.remove(Permission.WATCH);
            }
            if (domain != PermissionDomain.QUEUE) {
                domainPermissions.remove(Permission.INSPECT);
            }
            // A wildcard includes SESSIONS only as a part of full access, which the remainder no longer has.
            boolean isOmitted =
                    removed.contains(domain) || (domain == PermissionDomain.SESSIONS && resource.equals(ALL));
            if (!isOmitted && !domainPermissions.isEmpty()) {
                remaining.add(new PermissionGrant(resource.equals(ALL) ? domain.text() : resource, domainPermissions));
            }
        }
        return remaining;
    }

    /** Returns a pattern that matches only this text. */
    static String escape(String text) {
        // UTF-8 encodes a lone surrogate as '?', which must not become a wildcard.
        String encodable = new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.UTF_8);
        StringBuilder escaped = new StringBuilder();
        for (int i = 0; i < encodable.length(); i++) {
            char character = encodable.charAt(i);
            escaped.append(GLOB_CHARACTERS.indexOf(character) < 0 ? "" : "\\").append(character);
        }
        return escaped.toString();
    }

    /** Whether the grant's actions include a permission in one of its domains. */
    boolean includes(PermissionDomain domain, Permission needed) {
        Permission equivalent = WATCH_EQUIVALENTS.get(domain);
        return permissions.stream()
                .anyMatch(granted -> granted == Permission.WATCH
                        ? equivalent != null && (needed == granted || needed == equivalent)
                        : granted.includes(needed));
    }

    /** The pattern of names. */
    String pattern() {
        int colon = resource.indexOf(':');
        return colon < 0 ? ALL : resource.substring(colon + 1);
    }

    /** The names of its actions, in a stable order. */
    public List<String> actions() {
        return Stream.concat(
                        Stream.of(Permission.values())
                                .filter(permissions::contains)
                                .map(Permission::text),
                        deniesDangerous ? Stream.of(DENY_DANGEROUS) : Stream.empty())
                .toList();
    }

    private static String joinNames(Enum<?>[] values) {
        return Arrays.stream(values)
                .map(value -> value.name().toLowerCase(Locale.ROOT))
                .collect(Collectors.joining(", "));
    }

    private static SynapException invalid(String message) {
        return new SynapException(ErrorCode.INVALID_ARGUMENT, message);
    }
}
