package io.synap.server.account;

import io.synap.server.security.Grant;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A named set of grants. Immutable. */
public record Role(String name, List<Grant> grants) {
    /** The role with all rights. */
    public static final String ADMIN = "admin";

    /** Roles that always exist and cannot be changed. */
    static final Map<String, Role> BUILT_IN = Stream.of(
                    all(ADMIN, "*"),
                    all("operator", "read", "write", "configure"),
                    all("writer", "read", "write"),
                    all("reader", "read"),
                    // The name that clients of the hivellm/synap-compatible API know.
                    all("readonly", "read"))
            .collect(Collectors.toUnmodifiableMap(Role::name, Function.identity()));

    public Role {
        grants = List.copyOf(grants);
    }

    private static Role all(String name, String... actions) {
        return new Role(name, List.of(Grant.of("*", List.of(actions))));
    }

    public boolean isBuiltIn() {
        return BUILT_IN.containsKey(name);
    }
}
