package io.synap.server.control.account;

import io.synap.server.core.node.DataNode;
import io.synap.server.core.security.AuditLog;
import java.security.SecureRandom;
import java.time.Clock;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The accounts of a node without any. */
public final class TestAccounts {
    private TestAccounts() {}

    /** No password is verified before the future completes. */
    public static void holdLogins(AccountAuthenticator accounts, CompletableFuture<?> until) {
        var _ = accounts.passwordVerifier().run(until::join);
    }

    public static AccountAuthenticator of(DataNode node) {
        SecureRandom random = new SecureRandom();
        return new AccountAuthenticator(
                new SystemRecordAccountStore(node),
                new JwtCodec(SecretFile.random(random), 60, 60, Clock.systemUTC()),
                Optional.empty(),
                true,
                AuditLog.NONE,
                "audit",
                Clock.systemUTC(),
                random);
    }
}
