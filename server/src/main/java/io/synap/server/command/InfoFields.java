package io.synap.server.command;

import io.synap.server.security.Domain;
import io.synap.server.security.Permission;
import io.synap.server.security.Rights;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Pattern;

/** Filters the INFO fields that cover all keys or all channels. Stateless. */
public final class InfoFields {
    private static final Map<String, Domain> DOMAINS = Map.ofEntries(
            Map.entry("keys", Domain.KV),
            Map.entry("expires", Domain.KV),
            Map.entry("expired_keys", Domain.KV),
            Map.entry("evicted_keys", Domain.KV),
            Map.entry("keyspace_hits", Domain.KV),
            Map.entry("keyspace_misses", Domain.KV),
            Map.entry("pubsub_channels", Domain.PUBSUB),
            Map.entry("pubsub_patterns", Domain.PUBSUB),
            Map.entry("pubsubshard_channels", Domain.PUBSUB));

    private static final Pattern DATABASE = Pattern.compile("db\\d+");

    private InfoFields() {}

    /**
     * The fields without those that the client may not see: as for DBSIZE, it needs the permission on all names. Values can be
     * maps of fields too.
     */
    public static Map<?, ?> visible(Map<?, ?> fields, Rights rights) {
        if (rights.isUnlimited()) {
            return fields;
        }
        Map<Object, Object> visible = new LinkedHashMap<>();
        fields.forEach((name, value) -> {
            Domain domain = DATABASE.matcher(name.toString()).matches() ? Domain.KV : DOMAINS.get(name);
            if (domain == null || rights.allowAll(domain, Permission.READ)) {
                visible.put(name, value instanceof Map<?, ?> section ? visible(section, rights) : value);
            }
        });
        return visible;
    }
}
