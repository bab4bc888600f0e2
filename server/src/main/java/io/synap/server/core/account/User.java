package io.synap.server.core.account;

import io.synap.server.core.security.PermissionGrant;
import java.util.List;

/**
 * A user. Immutable.
 *
 * @param password the hash of the password, see {@link PasswordHash}; empty if the user has none and cannot log in
 * @param roles the names of roles, whose grants the user has beside the user's own
 * @param createdMillis distinguishes the user from a former one with the same name
 */
public record User(
        String name,
        String password,
        boolean enabled,
        List<String> roles,
        List<PermissionGrant> grants,
        long createdMillis) {
    public User {
        roles = List.copyOf(roles);
        grants = List.copyOf(grants);
    }

    public User withPassword(String hash) {
        return new User(name, hash, enabled, roles, grants, createdMillis);
    }

    public User withEnabled(boolean now) {
        return new User(name, password, now, roles, grants, createdMillis);
    }

    public User withRights(List<String> newRoles, List<PermissionGrant> newGrants) {
        return new User(name, password, enabled, newRoles, newGrants, createdMillis);
    }

    /** Without the hash, which must not appear in log files. */
    @Override
    public String toString() {
        return "user " + name;
    }
}
