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

/** Handlers for user and role commands. Confined to one event loop. */
final class UserHandlers {
    private static final int ROLES_MAX = 1_000;
    private static final String USERNAME = "username";
    private static final String ROLES = "roles";
    private static final String PERMISSIONS = "permissions";

    private final AccountAuthenticator accounts;
    private final AccountWriter accountWriter;

    /** Adds the commands to the registry. */
    public UserHandlers(AccountAuthenticator accounts, CommandRegistry registry) {
        this.accounts = accounts;
        this.accountWriter = accounts.writer();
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
        List<String> roles = new ArrayList<>(roles(fields));
        if (fields.flag(AccountDescriptors.IS_ADMIN) && !roles.contains(UserRole.ADMIN)) {
            roles.add(UserRole.ADMIN);
        }
        List<PermissionGrant> grants = GrantListJson.read(fields, PERMISSIONS);
        call.awaitAccounts(
                accountWriter.createUser(caller.author(), name, password == null ? "" : password, roles, grants),
                user -> caller.respondWithMessage("User " + name + " created successfully"));
    }

    private static List<String> roles(JsonObjectReader fields) {
        return fields.has(ROLES) ? fields.list(ROLES, ROLES_MAX) : List.of();
    }

    private void list(CommandCall call) {
        AccountDirectory directory = accounts.directory();
        List<Map<String, Object>> users = directory.users().stream()
                .sorted(Comparator.comparing(User::name))
                .map(user -> describe(directory, user))
                .toList();
        new AccountCallContext(call).respondWithList("users", users);
    }

    private void get(CommandCall call) {
        call.out().any(describe(accounts.directory(), new AccountCallContext(call).name(0, USERNAME)));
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
        Map<String, Object> described = new LinkedHashMap<>();
        described.put(USERNAME, user.name());
        described.put(ROLES, user.roles());
        described.put("is_admin", directory.isAdministrator(user));
        described.put("enabled", user.enabled());
        described.put(PERMISSIONS, GrantListJson.describe(user.grants()));
        return described;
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
        List<String> roles = roles(fields);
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
        List<Map<String, Object>> roles = accounts.directory().roles().stream()
                .sorted(Comparator.comparing(UserRole::name))
                .map(UserHandlers::describe)
                .toList();
        new AccountCallContext(call).respondWithList(ROLES, roles);
    }

    private static Map<String, Object> describe(UserRole role) {
        Map<String, Object> described = new LinkedHashMap<>();
        described.put("name", role.name());
        described.put(PERMISSIONS, GrantListJson.describe(role.grants()));
        described.put("built_in", role.isBuiltIn());
        return described;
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
