package io.synap.server.control.account;

import io.synap.server.core.security.PermissionGrant;
import java.util.List;

/**
 * A user. Immutable.
 *
 * @param password the hash of the password, see {@link PasswordHash}; empty if the user has none and cannot log in
 * @param roles the names of roles, whose grants the user has beside the user's own
 * @param createdMillis distinguishes the user from a former one with the same name
 * @param keyRules the rules of ACL SETUSER for keys, such as {@code %R~a}. They allow nothing, but tell which grants a later
 *     category may widen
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

    public User withEnabled(boolean now) {
        return new User(name, password, now, roles, grants, createdMillis, keyRules);
    }

    public User withRights(List<String> newRoles, List<PermissionGrant> newGrants) {
        return new User(name, password, enabled, newRoles, newGrants, createdMillis, keyRules);
    }

    public User withKeyRules(List<String> rules) {
        return new User(name, password, enabled, roles, grants, createdMillis, rules);
    }

    /** Without the hash, which must not appear in log files. */
    @Override
    public String toString() {
        return "user " + name;
    }
}
