package io.synap.server.call.account;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.security.Grant;
import io.synap.server.security.Permission;
import io.synap.server.value.Fields;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Grants as clients write them: {@code [{resource, action}]}, or several {@code actions} at once. Clients of the
 * hivellm/synap-compatible API know two more actions: {@code all}, and {@code delete}, which is part of writing here.
 * No state.
 */
final class PermissionList {
    private static final int COUNT_MAX = 1_000;
    private static final String ALL = "all";

    private PermissionList() {}

    /** The grants in a field; none if it is absent. */
    static List<Grant> read(Fields fields, String name) {
        List<Grant> grants = new ArrayList<>();
        if (fields.has(name)) {
            for (JsonNode each : fields.array(name, COUNT_MAX)) {
                Fields grant = fields.element(name, each);
                List<String> actions = grant.list(grant.has("actions") ? "actions" : "action", COUNT_MAX);
                grants.add(Grant.of(
                        resource(grant.text("resource")),
                        actions.stream().map(PermissionList::known).toList()));
            }
        }
        return grants;
    }

    /** A pattern after {@code admin} would seem to limit the grant, and does not. */
    private static String resource(String text) {
        if (text.startsWith("admin:") && !text.equals("admin:*")) {
            throw Fields.invalid("the resource admin has no names, so it takes no pattern");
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

    static List<Map<String, Object>> describe(List<Grant> grants) {
        List<Map<String, Object>> described = new ArrayList<>();
        for (Grant grant : grants) {
            boolean isAll = grant.equals(Grant.of(grant.resource(), List.of("*")));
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
