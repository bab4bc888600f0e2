package io.synap.server.control.account;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.core.security.PermissionGrant;
import io.synap.server.core.value.JsonObjectReader;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The claim {@code grants} of a token. An element is {@code {resource, actions}}, or the compact form
 * {@code {prefix, names, actions}} for several resources. Stateless.
 */
final class TokenGrantsJson {
    private static final int ELEMENTS_MAX = 1_000;

    private record Group(String prefix, List<String> actions) {}

    private TokenGrantsJson() {}

    /** Encodes the grants with one element for each domain and set of actions. */
    static List<Map<String, Object>> compact(List<PermissionGrant> grants) {
        Map<Group, List<String>> groups = new LinkedHashMap<>();
        for (PermissionGrant grant : grants) {
            int nameStart = grant.resource().indexOf(':') + 1;
            groups.computeIfAbsent(
                            new Group(grant.resource().substring(0, nameStart), grant.actions()),
                            _ -> new ArrayList<>())
                    .add(grant.resource().substring(nameStart));
        }
        List<Map<String, Object>> elements = new ArrayList<>();
        groups.forEach((group, names) ->
                elements.add(Map.of("prefix", group.prefix(), "names", names, "actions", group.actions())));
        return elements;
    }

    static List<PermissionGrant> read(JsonObjectReader claims, String claim) {
        List<PermissionGrant> grants = new ArrayList<>();
        for (JsonNode element : claims.array(claim, ELEMENTS_MAX)) {
            JsonObjectReader fields = JsonObjectReader.of(element);
            List<String> actions = fields.list("actions", ELEMENTS_MAX);
            if (fields.has("resource")) {
                grants.add(PermissionGrant.of(fields.text("resource"), actions));
            } else {
                String prefix = fields.text("prefix");
                fields.texts("names", ELEMENTS_MAX)
                        .forEach(name -> grants.add(PermissionGrant.of(prefix + name, actions)));
            }
        }
        return grants;
    }
}
