package io.synap.server.control.account;

import io.synap.server.core.security.PermissionGrant;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A named set of grants. Immutable. */
public record UserRole(String name, List<PermissionGrant> grants) {
    /** The role with all rights. */
    public static final String ADMIN = "admin";

    /** Roles that always exist and cannot be changed. */
    static final Map<String, UserRole> BUILT_IN = Stream.of(
                    all(ADMIN, "*"),
                    all("operator", "read", "write", "configure"),
                    all("writer", "read", "write"),
                    all("reader", "read"),
                    // The name that clients of the hivellm/synap-compatible API know.
                    all("readonly", "read"))
            .collect(Collectors.toUnmodifiableMap(UserRole::name, Function.identity()));

    public UserRole {
        grants = List.copyOf(grants);
    }

    private static UserRole all(String name, String... actions) {
        return new UserRole(name, List.of(PermissionGrant.of("*", List.of(actions))));
    }

    public boolean isBuiltIn() {
        return BUILT_IN.containsKey(name);
    }
}
