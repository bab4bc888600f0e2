package io.synap.server.transport.resp.command;

import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.server.control.account.User;
import io.synap.server.core.security.PermissionGrant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A user's permissions in the model of Redis ACLs: allowed command categories, key patterns and channel patterns.
 * Immutable.
 *
 * <p>Synap stores permissions as {@link PermissionGrant}s, each a resource such as {@code kv:user:*} with its allowed
 * actions; this record converts in both directions. One key pattern becomes three grants, for keys, queues and rooms
 * (streams), whose actions are the intersection of the pattern's modes and the command categories. That loses
 * information: {@code ~p +@read} and {@code %R~p +@read} give the same grants. The original key rules are therefore
 * stored too.
 *
 * @param commands the permissions that stand for command categories; {@link Permission#ADMIN} for {@code @admin}
 * @param channels the channel patterns
 * @param otherGrants the grants that no Redis ACL rule can express
 */
record AclPermissions(
        Set<Permission> commands,
        List<KeyPattern> keys,
        List<String> channels,
        List<PermissionGrant> otherGrants,
        boolean deniesDangerous) {
    static final String WILDCARD = "*";
    /** The category {@code @write}. */
    static final Set<Permission> WRITE_CATEGORY = EnumSet.of(Permission.WRITE, Permission.CONFIGURE);

    /** The permissions of the category {@code @all}. INSPECT and WATCH are omitted, because READ implies them. */
    static final Set<Permission> ALL_CATEGORY = EnumSet.range(Permission.READ, Permission.ADMIN);

    /** The permissions of {@code @read} and {@code @write} together. */
    static final Set<Permission> READ_WRITE = EnumSet.of(Permission.READ, Permission.WRITE, Permission.CONFIGURE);

    static final List<PermissionDomain> KEY_DOMAINS =
            List.of(PermissionDomain.KV, PermissionDomain.QUEUE, PermissionDomain.STREAM);

    static final AclPermissions UNRESTRICTED = new AclPermissions(
            ALL_CATEGORY,
            List.of(new KeyPattern(WILDCARD, READ_WRITE)),
            List.of(WILDCARD),
            List.of(),
            /* deniesDangerous= */ false);

    /**
     * A key pattern with its access modes, as in {@code %R~pattern}.
     *
     * @param modes the permissions on matching keys; the allowed command categories restrict them further
     */
    record KeyPattern(String pattern, Set<Permission> modes) {
        @Override
        public String toString() {
            boolean reads = modes.contains(Permission.READ);
            boolean writes = modes.contains(Permission.WRITE);
            return (reads && writes ? "~" : reads ? "%R~" : "%W~") + pattern;
        }
    }

    AclPermissions {
        commands = Set.copyOf(commands);
        keys = List.copyOf(keys);
        channels = List.copyOf(channels);
        otherGrants = List.copyOf(otherGrants);
    }

    /**
     * Converts grants to the Redis model.
     *
     * @param keyRules the key rules as they were last set; see {@link User#keyRules}
     */
    static AclPermissions of(List<PermissionGrant> grants, List<String> keyRules) {
        AclPermissions converted = fromGrants(
                grants.stream()
                        .filter(grant -> !grant.permissions().isEmpty())
                        .map(grant -> new PermissionGrant(grant.resource(), grant.permissions()))
                        .toList(),
                Set.copyOf(keyRules));
        // deniesDangerous stands for the rule -@dangerous, which also removes @admin.
        return grants.stream().anyMatch(PermissionGrant::deniesDangerous)
                ? new AclPermissions(
                        converted.restrictToCategories(READ_WRITE),
                        converted.keys,
                        converted.channels,
                        converted.otherGrants,
                        /* deniesDangerous= */ true)
                : converted;
    }

    /**
     * Extracts the key patterns, then the channel patterns, then {@code @admin}. The grants that remain have no Redis
     * rule.
     */
    private static AclPermissions fromGrants(List<PermissionGrant> grants, Set<String> keyRules) {
        if (grants.stream().anyMatch(grant -> grantsAdmin(grant, WILDCARD))) {
            return UNRESTRICTED;
        }
        Set<PermissionGrant> unconvertedGrants = new LinkedHashSet<>(grants);
        List<KeyPattern> keys = new ArrayList<>();
        Set<Permission> commands = EnumSet.noneOf(Permission.class);
        for (PermissionGrant grant : grants) {
            String pattern = grant.resource().substring(grant.resource().indexOf(':') + 1);
            List<PermissionGrant> keyGrants = keyGrantsFor(pattern, grant.permissions());
            // A grant is a key pattern only if keys, queues and rooms all have the same grant.
            if (isKeyAccessMode(grant.permissions()) && unconvertedGrants.containsAll(keyGrants)) {
                keyGrants.forEach(unconvertedGrants::remove);
                keys.add(new KeyPattern(pattern, grant.permissions()));
                commands.addAll(grant.permissions());
            }
        }
        List<String> channels = new ArrayList<>();
        for (PermissionGrant grant : List.copyOf(unconvertedGrants)) {
            // Redis channel patterns have no access modes, so the grant's actions must equal the command categories.
            boolean isExpressible = isKeyAccessMode(grant.permissions())
                    && (commands.isEmpty() || grant.permissions().equals(commands));
            if (isExpressible && grant.resource().startsWith(PermissionDomain.PUBSUB.text() + ":")) {
                unconvertedGrants.remove(grant);
                channels.add(grant.resource()
                        .substring(PermissionDomain.PUBSUB.text().length() + 1));
                commands.addAll(grant.permissions());
            }
        }
        Set<Permission> dataPermissions = Set.copyOf(commands);
        // A pattern that allows all that the categories allow is shown as plain "~", unless a stored rule says that it
        // was set with %R or %W.
        keys.replaceAll(
                keyPattern -> keyPattern.modes().equals(dataPermissions) && !keyRules.contains(keyPattern.toString())
                        ? new KeyPattern(keyPattern.pattern(), READ_WRITE)
                        : keyPattern);
        if (unconvertedGrants.removeIf(grant -> grantsAdmin(grant, "admin") || grantsAdmin(grant, "admin:*"))) {
            commands.add(Permission.ADMIN);
        }
        return new AclPermissions(
                commands, keys, channels, List.copyOf(unconvertedGrants), /* deniesDangerous= */ false);
    }

    /**
     * Returns whether a grant has the admin action on a resource. That action implies all others, so {@code -@admin}
     * must also match a grant that does not list them.
     */
    private static boolean grantsAdmin(PermissionGrant grant, String resource) {
        return grant.resource().equals(resource) && grant.permissions().contains(Permission.ADMIN);
    }

    /** Returns whether the permissions are exactly those of {@code %R~}, {@code %W~} or {@code ~}. */
    private static boolean isKeyAccessMode(Set<Permission> permissions) {
        return permissions.equals(Set.of(Permission.READ))
                || permissions.equals(WRITE_CATEGORY)
                || permissions.equals(READ_WRITE);
    }

    private static List<PermissionGrant> keyGrantsFor(String pattern, Set<Permission> permissions) {
        return KEY_DOMAINS.stream()
                .map(domain -> new PermissionGrant(domain.text() + ":" + pattern, permissions))
                .toList();
    }

    /** Converts the Redis model back to grants. */
    List<PermissionGrant> toGrants() {
        if (commands.equals(ALL_CATEGORY)
                && keys.contains(new KeyPattern(WILDCARD, READ_WRITE))
                && channels.contains(WILDCARD)) {
            return List.of(new PermissionGrant(WILDCARD, ALL_CATEGORY));
        }
        List<PermissionGrant> grants = new ArrayList<>(otherGrants);
        for (KeyPattern keyPattern : keys) {
            Set<Permission> allowed = restrictToCategories(keyPattern.modes());
            if (!allowed.isEmpty()) {
                grants.addAll(keyGrantsFor(keyPattern.pattern(), allowed));
            }
        }
        for (String channel : channels) {
            if (!restrictToCategories(READ_WRITE).isEmpty()) {
                grants.add(new PermissionGrant(
                        PermissionDomain.PUBSUB.text() + ":" + channel, restrictToCategories(READ_WRITE)));
            }
        }
        if (commands.contains(Permission.ADMIN)) {
            grants.add(new PermissionGrant(PermissionDomain.ADMIN.text(), ALL_CATEGORY));
        }
        if (deniesDangerous) {
            grants.add(new PermissionGrant(WILDCARD, Set.of(), /* deniesDangerous= */ true));
        }
        return grants;
    }

    /** Returns the subset of these permissions that the command categories allow. */
    Set<Permission> restrictToCategories(Set<Permission> modes) {
        Set<Permission> allowed = EnumSet.noneOf(Permission.class);
        allowed.addAll(modes);
        allowed.retainAll(commands);
        return allowed;
    }

    /**
     * Returns the key patterns whose access mode is unknown. They have no stored rule and are shown with {@code ~}, but
     * {@code %R~} or {@code %W~} would give the same grants.
     */
    List<String> patternsWithUnknownMode(Set<String> keyRules) {
        return commands.containsAll(READ_WRITE)
                ? List.of()
                : keys.stream()
                        .filter(keyPattern -> !keyRules.contains(keyPattern.toString()))
                        .map(KeyPattern::pattern)
                        .toList();
    }

    /**
     * Returns whether the user may once have had both {@code @read} and {@code @write}, with keys restricted by
     * {@code %R} or {@code %W}. The signs are {@code -@dangerous}, or channels with more permissions than the keys
     * have. Administrators are not considered, because they can grant themselves anything.
     */
    boolean mayHaveUsedKeyModes() {
        return deniesDangerous
                || otherGrants.stream()
                        .anyMatch(grant -> grant.resource().startsWith(PermissionDomain.PUBSUB.text() + ":")
                                && grant.permissions().equals(READ_WRITE));
    }

    String commandRules() {
        if (commands.equals(ALL_CATEGORY)) {
            return "+@all";
        }
        String categories = Stream.of(Permission.READ, Permission.WRITE, Permission.ADMIN)
                .filter(commands::contains)
                .map(permission -> " +@" + permission.text())
                .collect(Collectors.joining());
        return "-@all" + categories + (deniesDangerous ? " " + PermissionGrant.DENY_DANGEROUS : "");
    }

    String keyRules() {
        return keys.stream().map(KeyPattern::toString).collect(Collectors.joining(" "));
    }

    String channelRules() {
        return channels.stream().map(channel -> "&" + channel).collect(Collectors.joining(" "));
    }

    /** The other grants, each as {@code RESOURCE=ACTION,ACTION}. */
    List<String> otherRules() {
        return otherGrants.stream()
                .map(grant -> grant.resource() + "=" + String.join(",", grant.actions()))
                .toList();
    }
}
