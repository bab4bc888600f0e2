package io.synap.server.control.account;

import io.synap.server.core.security.PermissionGrant;
import java.util.List;

/**
 * A user account. Immutable.
 *
 * @param password the hash of the password, see {@link PasswordHash}; empty if the user has none and cannot log in
 * @param roles the names of the roles whose grants the user has in addition to {@code grants}
 * @param createdMillis distinguishes the user from a former one with the same name
 * @param keyRules the key patterns from ACL SETUSER, such as {@code %R~a}. They grant nothing themselves, but determine
 *     which grants a command category added later may widen
 */
public record User(
        String name,
        String password,
        boolean enabled,
        List<String> roles,
        List<PermissionGrant> grants,
        long createdMillis,
        List<String> keyRules) {
    public User {
        roles = List.copyOf(roles);
        grants = List.copyOf(grants);
        keyRules = List.copyOf(keyRules);
    }

    public User(
            String name,
            String password,
            boolean enabled,
            List<String> roles,
            List<PermissionGrant> grants,
            long createdMillis) {
        this(name, password, enabled, roles, grants, createdMillis, List.of());
    }

    public User withPassword(String hash) {
        return new User(name, hash, enabled, roles, grants, createdMillis, keyRules);
    }

    public User withEnabled(boolean isEnabled) {
        return new User(name, password, isEnabled, roles, grants, createdMillis, keyRules);
    }

    public User withPermissions(List<String> newRoles, List<PermissionGrant> newGrants) {
        return new User(name, password, enabled, newRoles, newGrants, createdMillis, keyRules);
    }

    public User withKeyRules(List<String> rules) {
        return new User(name, password, enabled, roles, grants, createdMillis, rules);
    }

    /** Omits the password hash, which must not appear in log files. */
    @Override
    public String toString() {
        return "user " + name;
    }
}
