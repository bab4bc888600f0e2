package io.synap.server.control.account;

import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.security.ClaimGrantRules;
import io.synap.server.core.security.TokenClaims;
import io.synap.server.core.value.JsonObjectReader;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Handlers for login, tokens and the client's own account. Confined to one event loop. */
final class LoginHandlers {
    private final AccountAuthenticator accounts;
    private final AccountWriter accountWriter;

    /** Adds the commands to the registry. */
    public LoginHandlers(AccountAuthenticator accounts, CommandRegistry registry) {
        this.accounts = accounts;
        this.accountWriter = accounts.writer();
        registry.add(AccountDescriptors.AUTH_LOGIN, this::login)
                .add(AccountDescriptors.AUTH_LOGOUT, this::logOut)
                .add(AccountDescriptors.AUTH_ME, this::describe)
                .add(AccountDescriptors.CHANGE_PASSWORD, this::changePassword)
                .add(AccountDescriptors.AUTH_TOKEN, this::newToken)
                .add(AccountDescriptors.AUTH_DISCONNECT, this::disconnect);
    }

    private void login(CommandCall call) {
        JsonObjectReader fields = call.payload();
        String name = fields.text(AccountDescriptors.USERNAME);
        long ttlSeconds = ttlSeconds(fields);
        String host = call.clientAddress();
        call.await(accounts.login(name, fields.text(AccountDescriptors.PASSWORD), host), client -> {
            String token = accounts.issueSessionToken(client, host, ttlSeconds);
            Map<String, Object> response = token(token, ttlSeconds);
            response.put("message", "Login successful");
            response.put("user", UserHandlers.describe(accounts.directory(), name));
            call.out().any(response);
        });
    }

    private void logOut(CommandCall call) {
        TokenClaims token = call.identity().token();
        if (token == null) {
            throw JsonObjectReader.invalid(
                    "a logout ends a token, and this client has none; to end an API key, remove it");
        }
        AccountCallContext caller = new AccountCallContext(call);
        call.awaitAccounts(
                accountWriter.logOut(caller.author(), token), _ -> caller.respondWithMessage("Logout successful"));
    }

    private long ttlSeconds(JsonObjectReader fields) {
        return fields.has(AccountDescriptors.EXPIRES_IN_SECONDS)
                ? fields.integer(AccountDescriptors.EXPIRES_IN_SECONDS)
                : accounts.defaultTokenTtlSeconds();
    }

    /** Builds the response that carries a token. */
    private static Map<String, Object> token(String token, long ttlSeconds) {
        Map<String, Object> response = new LinkedHashMap<>();
        response.put("success", true);
        response.put("token", token);
        response.put("expires_in", ttlSeconds);
        return response;
    }

    private void describe(CommandCall call) {
        AccountCallContext caller = new AccountCallContext(call);
        User user = accounts.directory().user(caller.account());
        Map<String, Object> response = new LinkedHashMap<>();
        response.put("username", caller.identity().user());
        response.put("roles", user == null ? List.of() : user.roles());
        response.put("is_admin", caller.isAdministrator());
        response.put("enabled", true);
        response.put(
                "permissions",
                GrantListJson.describe(caller.identity().permissions().grants()));
        TokenClaims token = caller.identity().token();
        if (token != null && !caller.identity().hasAccount()) {
            describeIssuer(token.issuer(), response);
        }
        if (token != null && !token.missingClaims().isEmpty()) {
            response.put(
                    AccountDescriptors.MISSING_CLAIMS.name(),
                    token.missingClaims().stream()
                            .map(LoginHandlers::describeMissingClaim)
                            .toList());
        }
        call.out().any(response);
    }

    private static Map<String, Object> describeMissingClaim(ClaimGrantRules.MissingClaim missing) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("resource", missing.resource());
        json.put("claim", missing.claim());
        json.put("reason", missing.reason());
        return json;
    }

    private static void describeIssuer(String issuer, Map<String, Object> response) {
        String field = AccountDescriptors.ISSUER.name();
        switch (issuer) {
            case TokenClaims.PROVIDER -> response.put(field, "oidc");
            case TokenClaims.SECRET -> response.put(field, "secret");
            default -> {
                response.put(field, "own");
                response.put(AccountDescriptors.ISSUED_BY.name(), TokenIssuers.displayName(issuer));
            }
        }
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

    /** Changes a password. An administrator needs the current password only for their own account. */
    private void changePassword(AccountCallContext caller, String name) {
        caller.requireOwnerOrAdmin(name);
        JsonObjectReader fields = caller.call().payload();
        String password = fields.text(AccountDescriptors.NEW_PASSWORD);
        String currentPassword = fields.textOrNull(AccountDescriptors.OLD_PASSWORD);
        if (currentPassword == null && name.equals(caller.account())) {
            throw JsonObjectReader.invalid("field 'old_password' is missing: it must be the current password");
        }
        caller.call()
                .await(
                        currentPassword == null
                                ? accountWriter.setPassword(caller.author(), name, password)
                                : accountWriter.verifyAndSetPassword(caller.author(), name, currentPassword, password),
                        user -> caller.respondWithMessage("Password changed successfully"));
    }

    private void newToken(CommandCall call) {
        JsonObjectReader fields = call.payload();
        long ttlSeconds = ttlSeconds(fields);
        var _ = fields.requireNode(AccountDescriptors.PERMISSIONS.name());
        String token = accounts.issueScopedToken(
                call.identity(),
                call.clientAddress(),
                fields.text(AccountDescriptors.USERNAME),
                GrantListJson.read(fields, AccountDescriptors.PERMISSIONS.name()),
                ttlSeconds);
        call.out().any(token(token, ttlSeconds));
    }

    private void disconnect(CommandCall call) {
        JsonObjectReader fields = call.payload();
        // The server cannot tell who has issued a user's tokens, so a default could succeed without revoking any.
        String issuerName = fields.text(AccountDescriptors.ISSUER);
        call.identity()
                .permissions()
                .require(PermissionDomain.SESSIONS, Permission.WRITE, issuerName.getBytes(StandardCharsets.UTF_8));
        String issuer = switch (issuerName) {
            case "own" -> AccountAuthenticator.issuerIdOf(call.identity(), call.clientAddress());
            case "oidc" -> TokenClaims.PROVIDER;
            case "secret" -> TokenClaims.SECRET;
            default -> throw JsonObjectReader.invalid("'issuer' must be own, oidc or secret");
        };
        String subject = fields.text(AccountDescriptors.USERNAME);
        // A token that outlived its revocation would be valid again.
        long ttlSeconds = accounts.jwtCodec().ttlSecondsMax();
        accounts.jwtCodec().checkSubjectAndTtl(subject, ttlSeconds);
        AccountCallContext caller = new AccountCallContext(call);
        call.awaitAccounts(
                accountWriter.revokeTokens(caller.author(), issuer, subject, ttlSeconds),
                _ -> caller.respondWithMessage("User disconnected"));
    }
}
