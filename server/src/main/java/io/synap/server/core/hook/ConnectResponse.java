package io.synap.server.core.hook;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.server.core.security.PermissionGrant;
import io.synap.server.core.value.JsonObjectReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A connect hook response that allows the connection. Immutable.
 *
 * @param user the user that the backend assigns; null if the client keeps its identity
 * @param grants null if the backend does not restrict the client
 * @param expiresMillis the expiry time in epoch milliseconds; 0 if the connection does not expire
 * @param body the JSON that the backend sent
 * @param receivedMillis when the response arrived, in epoch milliseconds
 */
record ConnectResponse(
        @Nullable String user,
        @Nullable JsonNode info,
        @Nullable List<PermissionGrant> grants,
        long expiresMillis,
        ObjectNode body,
        long receivedMillis) {
    private static final Set<String> FIELDS = Set.of("user", "info", "permissions", "expires_in_seconds");
    private static final int USER_CHARS_MAX = 256;
    private static final int GRANTS_MAX = 256;
    private static final int ACTIONS_MAX = 8;

    /** @throws io.synap.protocol.error.SynapException INVALID_ARGUMENT */
    static ConnectResponse read(JsonObjectReader body, long nowMillis) {
        ObjectNode copy = JsonNodeFactory.instance.objectNode();
        body.allowOnly(FIELDS).names().forEach(name -> copy.set(name, body.requireNode(name)));
        String user = body.textOrNull("user");
        if (user != null && (user.isEmpty() || user.length() > USER_CHARS_MAX)) {
            throw JsonObjectReader.invalid("'user' has 1 to " + USER_CHARS_MAX + " characters");
        }
        long seconds = body.integer("expires_in_seconds", 0);
        if (body.has("expires_in_seconds") && (seconds < 1 || seconds > Integer.MAX_VALUE)) {
            throw JsonObjectReader.invalid("'expires_in_seconds' must be from 1 to " + Integer.MAX_VALUE);
        }
        List<PermissionGrant> grants = null;
        if (body.has("permissions")) {
            grants = new ArrayList<>();
            for (JsonNode grantNode : body.array("permissions", GRANTS_MAX)) {
                JsonObjectReader grant = JsonObjectReader.of(grantNode);
                grants.add(PermissionGrant.of(grant.text("resource"), grant.texts("actions", ACTIONS_MAX)));
            }
        }
        return new ConnectResponse(
                user,
                HookSession.readInfo(body),
                grants,
                seconds == 0 ? 0 : nowMillis + 1000 * seconds,
                copy,
                nowMillis);
    }
}
