package io.synap.server.control.account;

import io.synap.server.core.dispatch.CommandRegistry;

/** Registers the account handlers of one event loop. Stateless. */
public final class AccountHandlerRegistry {
    private AccountHandlerRegistry() {}

    public static void register(AccountAuthenticator accounts, CommandRegistry commands) {
        LoginHandlers logins = new LoginHandlers(accounts, commands);
        UserHandlers users = new UserHandlers(accounts, commands);
        var _ = new ApiKeyHandlers(accounts, commands);
        commands.add(AccountDescriptors.PASSWORD_ROUTE, logins::changePasswordOf)
                .add(AccountDescriptors.ENABLE_ROUTE, users::enable)
                .add(AccountDescriptors.DISABLE_ROUTE, users::disable)
                .add(AccountDescriptors.ADD_ROLE_ROUTE, users::addRole)
                .add(AccountDescriptors.REMOVE_ROLE_ROUTE, users::revokeRole);
    }
}
