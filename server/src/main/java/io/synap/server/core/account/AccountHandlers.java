package io.synap.server.core.account;

import io.synap.server.core.dispatch.CommandRegistry;

/** Registers the account handlers of one event loop. Confined to it. */
public final class AccountHandlers {
    private final LoginHandlers logins;
    private final UserHandlers users;

    /** Adds all commands to the registry. */
    public AccountHandlers(AccountAuthenticator accounts, CommandRegistry commands) {
        logins = new LoginHandlers(accounts, commands);
        users = new UserHandlers(accounts, commands);
        var _ = new ApiKeyHandlers(accounts, commands);
    }

    public LoginHandlers logins() {
        return logins;
    }

    public UserHandlers users() {
        return users;
    }
}
