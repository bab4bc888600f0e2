package io.synap.server.control.account;

import io.synap.server.core.security.PermissionGrant;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A named set of grants. Immutable. */
public record UserRole(String name, List<PermissionGrant> grants) {
    /** The role with all permissions. */
    public static final String ADMIN = "admin";

    /** Roles that always exist and cannot be changed. */
    static final Map<String, UserRole> BUILT_IN = Stream.of(
                    onAllResources(ADMIN, "*"),
                    onAllResources("operator", "read", "write", "configure"),
                    onAllResources("writer", "read", "write"),
                    onAllResources("reader", "read"),
                    // An alias of "reader" for clients of the hivellm/synap-compatible API.
                    onAllResources("readonly", "read"))
            .collect(Collectors.toUnmodifiableMap(UserRole::name, Function.identity()));

    public UserRole {
        grants = List.copyOf(grants);
    }

    private static UserRole onAllResources(String name, String... actions) {
        return new UserRole(name, List.of(PermissionGrant.of("*", List.of(actions))));
    }

    public boolean isBuiltIn() {
        return BUILT_IN.containsKey(name);
    }
}
