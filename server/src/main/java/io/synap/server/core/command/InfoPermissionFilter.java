package io.synap.server.core.command;

import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.server.core.security.EffectivePermissions;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Pattern;

/** Filters the INFO fields that cover all keys or all channels, or that only administrators may see. Stateless. */
public final class InfoPermissionFilter {
    /** The field with the path of the data directory, which is for administrators. */
    public static final String DATA_FOLDER = "data_folder";

    private static final Map<String, PermissionDomain> DOMAINS = Map.ofEntries(
            Map.entry("keys", PermissionDomain.KV),
            Map.entry("expires", PermissionDomain.KV),
            Map.entry("expired_keys", PermissionDomain.KV),
            Map.entry("evicted_keys", PermissionDomain.KV),
            Map.entry("keyspace_hits", PermissionDomain.KV),
            Map.entry("keyspace_misses", PermissionDomain.KV),
            Map.entry("pubsub_channels", PermissionDomain.PUBSUB),
            Map.entry("pubsub_patterns", PermissionDomain.PUBSUB),
            Map.entry("pubsubshard_channels", PermissionDomain.PUBSUB));

    private static final Pattern DATABASE = Pattern.compile("db\\d+");

    private InfoPermissionFilter() {}

    /**
     * Returns the fields that the client may see. As with DBSIZE, a total requires read permission on all names. Nested
     * maps are filtered too.
     */
    public static Map<?, ?> visible(Map<?, ?> fields, EffectivePermissions permissions) {
        if (permissions.isUnlimited()) {
            return fields;
        }
        Map<Object, Object> visible = new LinkedHashMap<>();
        fields.forEach((name, value) -> {
            if (isVisible(name.toString(), permissions)) {
                visible.put(name, value instanceof Map<?, ?> section ? visible(section, permissions) : value);
            }
        });
        return visible;
    }

    private static boolean isVisible(String name, EffectivePermissions permissions) {
        if (name.equals(DATA_FOLDER)) {
            return permissions.allowsAll(PermissionDomain.ADMIN, Permission.ADMIN);
        }
        PermissionDomain domain = DATABASE.matcher(name).matches() ? PermissionDomain.KV : DOMAINS.get(name);
        return domain == null || permissions.allowsAll(domain, Permission.READ);
    }
}
