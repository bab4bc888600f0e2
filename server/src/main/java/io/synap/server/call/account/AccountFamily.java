package io.synap.server.call.account;

import io.synap.server.account.Accounts;
import io.synap.server.call.CommandRegistry;

/** Registers the account handlers of one event loop. Confined to it. */
public final class AccountFamily {
    private final LoginCalls logins;
    private final UserCalls users;

    /** Adds all commands to the registry. */
    public AccountFamily(Accounts accounts, CommandRegistry commands) {
        logins = new LoginCalls(accounts, commands);
        users = new UserCalls(accounts, commands);
        var _ = new KeyCalls(accounts, commands);
    }

    public LoginCalls logins() {
        return logins;
    }

    public UserCalls users() {
        return users;
    }
}
