package io.synap.server.control.account;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.protocol.command.Permission;
import io.synap.server.core.security.PermissionGrant;
import io.synap.server.core.value.JsonObjectReader;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Grants as clients write them: {@code [{resource, action}]}, or several {@code actions} at once. Clients of the
 * hivellm/synap-compatible API know two more actions: {@code all}, and {@code delete}, which is part of writing here.
 * No state.
 */
final class GrantListJson {
    private static final int COUNT_MAX = 1_000;
    private static final String ALL = "all";

    private GrantListJson() {}

    /** The grants in a field; none if it is absent. */
    static List<PermissionGrant> read(JsonObjectReader fields, String name) {
        List<PermissionGrant> grants = new ArrayList<>();
        if (fields.has(name)) {
            for (JsonNode each : fields.array(name, COUNT_MAX)) {
                JsonObjectReader grant = fields.element(name, each);
                List<String> actions =
                        grant.list(grant.has(AccountDescriptors.ACTIONS) ? "actions" : "action", COUNT_MAX);
                grants.add(PermissionGrant.of(
                        resource(grant.text(AccountDescriptors.RESOURCE)),
                        actions.stream().map(GrantListJson::known).toList()));
            }
        }
        return grants;
    }

    /** A pattern after {@code admin} would seem to limit the grant, and does not. */
    private static String resource(String text) {
        if (text.startsWith("admin:") && !text.equals("admin:*")) {
            throw JsonObjectReader.invalid("the resource admin has no names, so it takes no pattern");
        }
        return text;
    }

    private static String known(String action) {
        return switch (action) {
            case ALL -> "*";
            case "delete" -> Permission.WRITE.text();
            default -> action;
        };
    }

    static List<Map<String, Object>> describe(List<PermissionGrant> grants) {
        List<Map<String, Object>> described = new ArrayList<>();
        for (PermissionGrant grant : grants) {
            boolean isAll = grant.equals(PermissionGrant.of(grant.resource(), List.of("*")));
            for (String action : isAll ? List.of(ALL) : grant.actions()) {
                Map<String, Object> permission = new LinkedHashMap<>();
                permission.put("resource", grant.resource());
                permission.put("action", action);
                described.add(permission);
            }
        }
        return described;
    }
}
