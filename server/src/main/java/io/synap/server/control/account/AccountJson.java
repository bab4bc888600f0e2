package io.synap.server.control.account;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.synap.server.core.security.CidrRange;
import io.synap.server.core.security.PermissionGrant;
import io.synap.server.core.value.JsonObjectReader;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Converts accounts to and from the JSON records of {@link AccountStore}. Stateless. */
final class AccountJson {
    private static final ObjectMapper MAPPER = new ObjectMapper();
    private static final int ELEMENTS_MAX = 100_000;
    private static final String KEY_RULES = "key_rules";
    private static final String ISSUED_UNTIL = "issued_until";

    private AccountJson() {}

    static String encode(User user) {
        Map<String, Object> members = new LinkedHashMap<>();
        members.put("password", user.password());
        members.put("enabled", user.enabled());
        members.put("roles", user.roles());
        members.put("grants", grants(user.grants()));
        members.put("created", user.createdMillis());
        if (!user.keyRules().isEmpty()) {
            members.put(KEY_RULES, user.keyRules());
        }
        return write(members);
    }

    static User decodeUser(String name, String json) {
        JsonObjectReader fields = read(json);
        return new User(
                name,
                fields.text("password"),
                fields.flag("enabled"),
                fields.texts("roles", ELEMENTS_MAX),
                grants(fields, "grants"),
                fields.integer("created"),
                fields.has(KEY_RULES) ? fields.texts(KEY_RULES, ELEMENTS_MAX) : List.of());
    }

    static String encode(ApiKey key) {
        Map<String, Object> members = new LinkedHashMap<>();
        members.put("name", key.name());
        members.put("user", key.user());
        members.put("hash", key.hash());
        members.put("grants", grants(key.grants()));
        members.put("networks", key.networks().stream().map(CidrRange::toString).toList());
        members.put("created", key.createdMillis());
        members.put("expires", key.expiresMillis());
        return write(members);
    }

    static ApiKey decodeKey(String id, String json) {
        JsonObjectReader fields = read(json);
        return new ApiKey(
                id,
                fields.text("name"),
                fields.text("user"),
                fields.text("hash"),
                grants(fields, "grants"),
                fields.texts("networks", ELEMENTS_MAX).stream()
                        .map(CidrRange::of)
                        .toList(),
                fields.integer("created"),
                fields.integer("expires"));
    }

    static String encode(UserRole role) {
        return write(Map.of("grants", grants(role.grants())));
    }

    static UserRole decodeRole(String name, String json) {
        return new UserRole(name, grants(read(json), "grants"));
    }

    static String encode(TokenRevocation revocation) {
        Map<String, Object> members = new LinkedHashMap<>();
        members.put(ISSUED_UNTIL, revocation.issuedUntilMillis());
        members.put("skew", revocation.skewMillis());
        members.put("expires", revocation.expiresMillis());
        return write(members);
    }

    static TokenRevocation decodeRevocation(String json) {
        JsonObjectReader fields = read(json);
        return new TokenRevocation(
                fields.integer(ISSUED_UNTIL),
                fields.has("skew") ? fields.integer("skew") : 0,
                fields.integer("expires"));
    }

    /** Encodes grants as {@code [{resource, actions}]}. */
    static List<Map<String, Object>> grants(List<PermissionGrant> grants) {
        return grants.stream()
                .map(grant -> Map.of("resource", grant.resource(), "actions", (Object) grant.actions()))
                .toList();
    }

    /** Decodes grants; the inverse of {@link #grants(List)}. */
    static List<PermissionGrant> grants(JsonObjectReader fields, String name) {
        List<PermissionGrant> grants = new ArrayList<>();
        for (JsonNode element : fields.array(name, ELEMENTS_MAX)) {
            JsonObjectReader grant = JsonObjectReader.of(element);
            grants.add(PermissionGrant.of(grant.text("resource"), grant.list("actions", ELEMENTS_MAX)));
        }
        return grants;
    }

    private static JsonObjectReader read(String json) {
        try {
            return JsonObjectReader.of(MAPPER.readTree(json));
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException("the record of an account is not valid JSON", e);
        }
    }

    private static String write(Map<String, Object> members) {
        try {
            return MAPPER.writeValueAsString(members);
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException("an account cannot be written", e);
        }
    }
}
