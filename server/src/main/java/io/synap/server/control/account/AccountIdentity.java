package io.synap.server.control.account;

import io.synap.protocol.error.SynapException;
import io.synap.server.core.security.AuditLog;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.security.EffectivePermissions;
import java.time.Clock;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A client that has authenticated, or a guest. Its rights follow the accounts. Thread-safe. */
final class AccountIdentity implements ClientIdentity {
    /**
     * Who a client is.
     *
     * @param user as {@link ClientIdentity#user}
     * @param account the user whose own password, keys and tokens the client may manage; empty if there is none
     * @param issuer stands for the account in the tokens that the client issues, see {@link TokenIssuer}; empty if it may
     *     issue none
     * @param expiresMillis since 1970; 0 if it does not expire
     * @param hasChosenName whether it has a token whose issuer chose a name other than its own
     */
    record Client(String user, String account, String issuer, long expiresMillis, boolean hasChosenName) {
        Client(String user, String account, String issuer, long expiresMillis) {
            this(user, account, issuer, expiresMillis, false);
        }

        boolean hasAccount() {
            return !issuer.isEmpty() && !issuer.equals(TokenIssuers.GUEST);
        }
    }

    private record CachedPermissions(
            AccountDirectory directory, @Nullable EffectivePermissions rights) {}

    private final Client client;
    private final Supplier<AccountDirectory> directories;
    private final Function<AccountDirectory, @Nullable EffectivePermissions> rights;
    private final Clock clock;
    private final AuditLog audit;
    private volatile @Nullable CachedPermissions known;

    /** @param rights what the client may do according to a directory; null if it is not valid */
    AccountIdentity(
            Client client,
            Supplier<AccountDirectory> directories,
            Function<AccountDirectory, @Nullable EffectivePermissions> rights,
            Clock clock,
            AuditLog audit) {
        this.audit = audit;
        this.client = client;
        this.directories = directories;
        this.rights = rights;
        this.clock = clock;
    }

    Client client() {
        return client;
    }

    @Override
    public String user() {
        return client.user();
    }

    /** The token of a login counts for the user, and one for a user of an application for the name in it. */
    @Override
    public String account() {
        return client.issuer().isEmpty() ? client.user() : client.issuer();
    }

    @Override
    public boolean hasAccount() {
        return client.hasAccount();
    }

    @Override
    public boolean isRevocable() {
        return !TokenIssuers.isOfAdminKey(client.issuer());
    }

    @Override
    public EffectivePermissions rights() {
        EffectivePermissions present = present();
        return present == null ? EffectivePermissions.NONE : present;
    }

    @Override
    public EffectivePermissions rightsAs(String name) {
        EffectivePermissions present = present();
        if (present == null) {
            return EffectivePermissions.NONE;
        }
        return client.hasChosenName() && name.equals(client.user())
                ? present.limit()
                : ClientIdentity.super.rightsAs(name);
    }

    @Override
    public boolean isValid() {
        return present() != null;
    }

    private @Nullable EffectivePermissions present() {
        if (client.expiresMillis() != 0 && clock.millis() >= client.expiresMillis()) {
            return null;
        }
        AccountDirectory now = directories.get();
        CachedPermissions last = known;
        if (last == null || last.directory() != now) {
            last = new CachedPermissions(now, rights.apply(now));
            known = last;
        }
        return last.rights();
    }

    @Override
    public void refused(String user, String command, String address, SynapException reason) {
        audit.record(
                "permission.refused",
                user,
                address,
                Map.of("command", command, "reason", String.valueOf(reason.getMessage())));
    }
}
