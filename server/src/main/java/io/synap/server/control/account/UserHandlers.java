package io.synap.server.control.account;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.security.PermissionGrant;
import io.synap.server.core.value.JsonObjectReader;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;

/**
 * Handlers for user and role commands. Confined to one event loop.
 *
 * <p>{@code caller.name(index, field)} reads the REST path variable at that index or, without one, the JSON field.
 * {@code call.awaitAccounts} responds once the account change is stored.
 */
final class UserHandlers {
    private static final int ROLES_MAX = 1_000;
    private static final String USERNAME = "username";
    private static final String ROLES = "roles";
    private static final String PERMISSIONS = "permissions";

    private final AccountAuthenticator authenticator;
    private final AccountWriter accountWriter;

    /** Adds the commands to the registry. */
    public UserHandlers(AccountAuthenticator authenticator, CommandRegistry registry) {
        this.authenticator = authenticator;
        this.accountWriter = authenticator.writer();
        registry.add(AccountDescriptors.USER_CREATE, this::create)
                .add(AccountDescriptors.USER_LIST, this::list)
                .add(AccountDescriptors.USER_GET, this::get)
                .add(AccountDescriptors.USER_CHANGE, this::change)
                .add(AccountDescriptors.USER_REMOVE, this::remove)
                .add(AccountDescriptors.ROLE_LIST, this::listRoles)
                .add(AccountDescriptors.ROLE_SET, this::setRole)
                .add(AccountDescriptors.ROLE_REMOVE, this::removeRole);
    }

    private void create(CommandCall call) {
        AccountCallContext caller = new AccountCallContext(call);
        JsonObjectReader fields = call.payload();
        String name = fields.text(USERNAME);
        String password = fields.textOrNull(AccountDescriptors.PASSWORD);
        List<String> roles = new ArrayList<>(readRoles(fields));
        if (fields.flag(AccountDescriptors.IS_ADMIN) && !roles.contains(UserRole.ADMIN)) {
            roles.add(UserRole.ADMIN);
        }
        List<PermissionGrant> grants = GrantListJson.read(fields, PERMISSIONS);
        call.awaitAccounts(
                accountWriter.createUser(caller.author(), name, password == null ? "" : password, roles, grants),
                user -> caller.respondWithMessage("User " + name + " created successfully"));
    }

    private static List<String> readRoles(JsonObjectReader fields) {
        return fields.has(ROLES) ? fields.list(ROLES, ROLES_MAX) : List.of();
    }

    private void list(CommandCall call) {
        AccountDirectory directory = authenticator.directory();
        List<Map<String, Object>> users = directory.users().stream()
                .sorted(Comparator.comparing(User::name))
                .map(user -> describe(directory, user))
                .toList();
        new AccountCallContext(call).respondWithList("users", users);
    }

    private void get(CommandCall call) {
        call.out().any(describe(authenticator.directory(), new AccountCallContext(call).name(0, USERNAME)));
    }

    /**
     * Describes the user with this name.
     *
     * @throws SynapException ACCOUNT_NOT_FOUND if there is no such user
     */
    static Map<String, Object> describe(AccountDirectory directory, String name) {
        return describe(directory, requireUser(directory, name));
    }

    private static Map<String, Object> describe(AccountDirectory directory, User user) {
        Map<String, Object> description = new LinkedHashMap<>();
        description.put(USERNAME, user.name());
        description.put(ROLES, user.roles());
        description.put("is_admin", directory.isAdministrator(user));
        description.put("enabled", user.enabled());
        description.put(PERMISSIONS, GrantListJson.describe(user.grants()));
        return description;
    }

    private static User requireUser(AccountDirectory directory, String name) {
        User user = directory.user(name);
        if (user == null) {
            throw new SynapException(
                    ErrorCode.ACCOUNT_NOT_FOUND, "there is no user '" + JsonObjectReader.shorten(name) + "'");
        }
        return user;
    }

    private void change(CommandCall call) {
        AccountCallContext caller = new AccountCallContext(call);
        JsonObjectReader fields = call.payload();
        String name = caller.name(0, USERNAME);
        if (fields.has(AccountDescriptors.ENABLED)) {
            if (fields.has(ROLES) || fields.has(PERMISSIONS)) {
                throw JsonObjectReader.invalid("'enabled' is changed alone");
            }
            setEnabled(caller, name, fields.flag(AccountDescriptors.ENABLED));
            return;
        }
        List<String> roles = readRoles(fields);
        List<PermissionGrant> grants = GrantListJson.read(fields, PERMISSIONS);
        boolean replacesRoles = fields.has(ROLES);
        boolean replacesGrants = fields.has(PERMISSIONS);
        call.awaitAccounts(
                accountWriter.changePermissions(
                        caller.author(),
                        name,
                        current -> replacesRoles ? roles : current,
                        current -> replacesGrants ? grants : current),
                changed -> caller.respondWithMessage("User " + name + " changed"));
    }

    /** Enables the user in the path. */
    public void enable(CommandCall call) {
        AccountCallContext caller = new AccountCallContext(call);
        setEnabled(caller, caller.name(0, USERNAME), /* enabled= */ true);
    }

    /** Disables the user in the path. */
    public void disable(CommandCall call) {
        AccountCallContext caller = new AccountCallContext(call);
        setEnabled(caller, caller.name(0, USERNAME), /* enabled= */ false);
    }

    private void setEnabled(AccountCallContext caller, String name, boolean enabled) {
        caller.call()
                .await(
                        accountWriter.setEnabled(caller.author(), name, enabled),
                        user -> caller.respondWithMessage("User " + name + (enabled ? " enabled" : " disabled")));
    }

    /** Grants a role to the user named in the path. */
    public void addRole(CommandCall call) {
        changeRole(call, call.payload().text(AccountDescriptors.ROLE), /* granted= */ true);
    }

    /** Revokes a role from a user; the path names both. */
    public void revokeRole(CommandCall call) {
        changeRole(call, new AccountCallContext(call).name(1, "role"), /* granted= */ false);
    }

    private void changeRole(CommandCall call, String role, boolean granted) {
        AccountCallContext caller = new AccountCallContext(call);
        String name = caller.name(0, USERNAME);
        UnaryOperator<List<String>> change = current -> {
            List<String> roles = new ArrayList<>(current);
            roles.removeIf(role::equals);
            if (granted) {
                roles.add(role);
            }
            return roles;
        };
        call.awaitAccounts(
                accountWriter.changePermissions(caller.author(), name, change, current -> current),
                changed -> caller.respondWithMessage(
                        "Role " + role + (granted ? " granted to user " : " revoked from user ") + name));
    }

    private void remove(CommandCall call) {
        AccountCallContext caller = new AccountCallContext(call);
        String name = caller.name(0, USERNAME);
        call.awaitAccounts(
                accountWriter.removeUser(caller.author(), name),
                removed -> caller.respondWithMessage("User " + name + " deleted"));
    }

    private void listRoles(CommandCall call) {
        List<Map<String, Object>> roles = authenticator.directory().roles().stream()
                .sorted(Comparator.comparing(UserRole::name))
                .map(UserHandlers::describe)
                .toList();
        new AccountCallContext(call).respondWithList(ROLES, roles);
    }

    private static Map<String, Object> describe(UserRole role) {
        Map<String, Object> description = new LinkedHashMap<>();
        description.put("name", role.name());
        description.put(PERMISSIONS, GrantListJson.describe(role.grants()));
        description.put("built_in", role.isBuiltIn());
        return description;
    }

    private void setRole(CommandCall call) {
        AccountCallContext caller = new AccountCallContext(call);
        String name = caller.name(0, "name");
        call.awaitAccounts(
                accountWriter.putRole(caller.author(), name, GrantListJson.read(call.payload(), PERMISSIONS)),
                role -> caller.respondWithMessage("Role " + name + " stored"));
    }

    private void removeRole(CommandCall call) {
        AccountCallContext caller = new AccountCallContext(call);
        String name = caller.name(0, "name");
        call.awaitAccounts(
                accountWriter.removeRole(caller.author(), name),
                removed -> caller.respondWithMessage("Role " + name + " deleted"));
    }
}
