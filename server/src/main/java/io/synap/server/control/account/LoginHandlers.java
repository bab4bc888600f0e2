package io.synap.server.control.account;

import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.value.JsonObjectReader;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Handlers for login, tokens and the client's own account. Confined to one event loop. */
final class LoginHandlers {
    private final AccountAuthenticator accounts;
    private final AccountWriter changes;

    /** Adds the commands to the registry. */
    public LoginHandlers(AccountAuthenticator accounts, CommandRegistry registry) {
        this.accounts = accounts;
        this.changes = accounts.changes();
        registry.add(AccountDescriptors.AUTH_LOGIN, this::login)
                .add(AccountDescriptors.AUTH_ME, this::describe)
                .add(AccountDescriptors.CHANGE_PASSWORD, this::changePassword)
                .add(AccountDescriptors.AUTH_TOKEN, this::newToken);
    }

    private void login(CommandCall call) {
        JsonObjectReader fields = call.payload();
        String name = fields.text(AccountDescriptors.USERNAME);
        long seconds = seconds(fields);
        String host = call.clientAddress();
        call.await(accounts.login(name, fields.text(AccountDescriptors.PASSWORD), host), client -> {
            String token = accounts.newSession(client, host, seconds);
            Map<String, Object> answer = token(token, seconds);
            answer.put("message", "Login successful");
            answer.put("user", UserHandlers.describe(accounts.directory(), name));
            call.out().any(answer);
        });
    }

    private long seconds(JsonObjectReader fields) {
        return fields.has(AccountDescriptors.EXPIRES_IN_SECONDS)
                ? fields.integer(AccountDescriptors.EXPIRES_IN_SECONDS)
                : accounts.tokenSeconds();
    }

    private static Map<String, Object> token(String token, long seconds) {
        Map<String, Object> answer = new LinkedHashMap<>();
        answer.put("success", true);
        answer.put("token", token);
        answer.put("expires_in", seconds);
        return answer;
    }

    private void describe(CommandCall call) {
        AccountCallContext caller = new AccountCallContext(call);
        User user = accounts.directory().user(caller.account());
        Map<String, Object> answer = new LinkedHashMap<>();
        answer.put("username", caller.identity().user());
        answer.put("roles", user == null ? List.of() : user.roles());
        answer.put("is_admin", caller.isAdministrator());
        answer.put("enabled", true);
        answer.put(
                "permissions", GrantListJson.describe(caller.identity().rights().grants()));
        call.out().any(answer);
    }

    private void changePassword(CommandCall call) {
        AccountCallContext caller = new AccountCallContext(call);
        String name = call.payload().textOrNull(AccountDescriptors.USERNAME);
        changePassword(caller, name == null ? caller.account() : name);
    }

    /** Changes the password of the user in the path. */
    public void changePasswordOf(CommandCall call) {
        AccountCallContext caller = new AccountCallContext(call);
        changePassword(caller, caller.name(0, "username"));
    }

    /** Administrators need no present password, except for their own. */
    private void changePassword(AccountCallContext caller, String name) {
        caller.requireOwn(name);
        JsonObjectReader fields = caller.call().payload();
        String password = fields.text(AccountDescriptors.NEW_PASSWORD);
        String present = fields.textOrNull(AccountDescriptors.OLD_PASSWORD);
        if (present == null && name.equals(caller.account())) {
            throw JsonObjectReader.invalid("field 'old_password' is missing: it must be the present password");
        }
        caller.call()
                .await(
                        present == null
                                ? changes.setPassword(caller.author(), name, password)
                                : changes.setPassword(caller.author(), name, present, password),
                        user -> caller.done("Password changed successfully"));
    }

    private void newToken(CommandCall call) {
        JsonObjectReader fields = call.payload();
        long seconds = seconds(fields);
        String token = accounts.newToken(
                call.identity(),
                call.clientAddress(),
                fields.text(AccountDescriptors.USERNAME),
                GrantListJson.read(fields, AccountDescriptors.PERMISSIONS.name()),
                seconds);
        call.out().any(token(token, seconds));
    }
}
