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
 * The rights of a user as Redis describes them: commands on the one hand, keys and channels on the other hand. Keys stand for
 * queues and rooms too, whose commands take their names as keys. Immutable.
 *
 * @param commands permissions that stand for categories of commands; {@link Permission#ADMIN} for {@code @admin}
 * @param channels patterns of channels
 * @param others grants that Redis has no rules for
 */
record AclPermissions(
        Set<Permission> commands,
        List<Keys> keys,
        List<String> channels,
        List<PermissionGrant> others,
        boolean deniesDangerous) {
    static final String ALL = "*";
    /** The category {@code @write}. */
    static final Set<Permission> WRITE = EnumSet.of(Permission.WRITE, Permission.CONFIGURE);

    /** The permissions of the category {@code @all}. */
    static final Set<Permission> EVERYTHING = EnumSet.complementOf(EnumSet.of(Permission.INSPECT));

    static final Set<Permission> DATA = EnumSet.complementOf(EnumSet.of(Permission.INSPECT, Permission.ADMIN));
    static final List<PermissionDomain> WITH_KEYS =
            List.of(PermissionDomain.KV, PermissionDomain.QUEUE, PermissionDomain.STREAM);

    static final AclPermissions FULL =
            new AclPermissions(EVERYTHING, List.of(new Keys(ALL, DATA)), List.of(ALL), List.of(), false);

    /**
     * Names of keys.
     *
     * @param modes what may be done with them, as far as the commands are allowed
     */
    record Keys(String pattern, Set<Permission> modes) {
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
        others = List.copyOf(others);
    }

    /** @param keyRules see {@link User#keyRules} */
    static AclPermissions of(List<PermissionGrant> grants, List<String> keyRules) {
        AclPermissions allowed = allowedBy(
                grants.stream()
                        .filter(grant -> !grant.permissions().isEmpty())
                        .map(grant -> new PermissionGrant(grant.resource(), grant.permissions()))
                        .toList(),
                Set.copyOf(keyRules));
        return grants.stream().anyMatch(PermissionGrant::deniesDangerous)
                ? new AclPermissions(allowed.allowed(DATA), allowed.keys, allowed.channels, allowed.others, true)
                : allowed;
    }

    private static AclPermissions allowedBy(List<PermissionGrant> grants, Set<String> keyRules) {
        if (grants.stream().anyMatch(grant -> administers(grant, ALL))) {
            return FULL;
        }
        Set<PermissionGrant> left = new LinkedHashSet<>(grants);
        List<Keys> keys = new ArrayList<>();
        Set<Permission> commands = EnumSet.noneOf(Permission.class);
        for (PermissionGrant grant : grants) {
            String pattern = grant.resource().substring(grant.resource().indexOf(':') + 1);
            List<PermissionGrant> same = onKeys(pattern, grant.permissions());
            if (isModes(grant.permissions()) && left.containsAll(same)) {
                same.forEach(left::remove);
                keys.add(new Keys(pattern, grant.permissions()));
                commands.addAll(grant.permissions());
            }
        }
        List<String> channels = new ArrayList<>();
        for (PermissionGrant grant : List.copyOf(left)) {
            boolean fits = isModes(grant.permissions())
                    && (commands.isEmpty() || grant.permissions().equals(commands));
            if (fits && grant.resource().startsWith(PermissionDomain.PUBSUB.text() + ":")) {
                left.remove(grant);
                channels.add(grant.resource()
                        .substring(PermissionDomain.PUBSUB.text().length() + 1));
                commands.addAll(grant.permissions());
            }
        }
        Set<Permission> data = Set.copyOf(commands);
        keys.replaceAll(each -> each.modes().equals(data) && !keyRules.contains(each.toString())
                ? new Keys(each.pattern(), DATA)
                : each);
        if (left.removeIf(grant -> administers(grant, "admin") || administers(grant, "admin:*"))) {
            commands.add(Permission.ADMIN);
        }
        return new AclPermissions(commands, keys, channels, List.copyOf(left), false);
    }

    /** The action admin includes all others, so {@code -@admin} must find it without them too. */
    private static boolean administers(PermissionGrant grant, String resource) {
        return grant.resource().equals(resource) && grant.permissions().contains(Permission.ADMIN);
    }

    private static boolean isModes(Set<Permission> permissions) {
        return permissions.equals(Set.of(Permission.READ)) || permissions.equals(WRITE) || permissions.equals(DATA);
    }

    private static List<PermissionGrant> onKeys(String pattern, Set<Permission> permissions) {
        return WITH_KEYS.stream()
                .map(domain -> new PermissionGrant(domain.text() + ":" + pattern, permissions))
                .toList();
    }

    List<PermissionGrant> grants() {
        if (commands.equals(EVERYTHING) && keys.contains(new Keys(ALL, DATA)) && channels.contains(ALL)) {
            return List.of(new PermissionGrant(ALL, EVERYTHING));
        }
        List<PermissionGrant> grants = new ArrayList<>(others);
        for (Keys each : keys) {
            Set<Permission> allowed = allowed(each.modes());
            if (!allowed.isEmpty()) {
                grants.addAll(onKeys(each.pattern(), allowed));
            }
        }
        for (String channel : channels) {
            if (!allowed(DATA).isEmpty()) {
                grants.add(new PermissionGrant(PermissionDomain.PUBSUB.text() + ":" + channel, allowed(DATA)));
            }
        }
        if (commands.contains(Permission.ADMIN)) {
            grants.add(new PermissionGrant(PermissionDomain.ADMIN.text(), EVERYTHING));
        }
        if (deniesDangerous) {
            grants.add(new PermissionGrant(ALL, Set.of(), true));
        }
        return grants;
    }

    /** These data permissions, limited by the command rules. */
    Set<Permission> allowed(Set<Permission> modes) {
        Set<Permission> allowed = EnumSet.noneOf(Permission.class);
        allowed.addAll(modes);
        allowed.retainAll(commands);
        return allowed;
    }

    /** The patterns without a stored rule that are shown with {@code ~}, but whose grants are also those of {@code %R~} or {@code %W~}. */
    List<String> ambiguousKeys(Set<String> keyRules) {
        return commands.containsAll(DATA)
                ? List.of()
                : keys.stream()
                        .filter(each -> !keyRules.contains(each.toString()))
                        .map(Keys::pattern)
                        .toList();
    }

    /**
     * Whether it has what remains of {@code +@all -@dangerous}, or of channels with more commands than the keys allow. An
     * administrator does not count, because it can give itself any grant.
     */
    boolean mayHaveHadMoreCommands() {
        return deniesDangerous
                || others.stream()
                        .anyMatch(grant -> grant.resource().startsWith(PermissionDomain.PUBSUB.text() + ":")
                                && grant.permissions().equals(DATA));
    }

    String commandRules() {
        if (commands.equals(EVERYTHING)) {
            return "+@all";
        }
        String categories = Stream.of(Permission.READ, Permission.WRITE, Permission.ADMIN)
                .filter(commands::contains)
                .map(each -> " +@" + each.text())
                .collect(Collectors.joining());
        return "-@all" + categories + (deniesDangerous ? " " + PermissionGrant.DENY_DANGEROUS : "");
    }

    String keyRules() {
        return keys.stream().map(Keys::toString).collect(Collectors.joining(" "));
    }

    String channelRules() {
        return channels.stream().map(each -> "&" + each).collect(Collectors.joining(" "));
    }

    /** The other grants, each as {@code RESOURCE=ACTION,ACTION}. */
    List<String> otherRules() {
        return others.stream()
                .map(each -> each.resource() + "=" + String.join(",", each.actions()))
                .toList();
    }
}
