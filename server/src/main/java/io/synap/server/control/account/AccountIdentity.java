package io.synap.server.control.account;

import io.synap.extension.command.Grantor;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.security.AuditLog;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.security.EffectivePermissions;
import io.synap.server.core.security.TokenClaims;
import java.time.Clock;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** An authenticated client or a guest. Its permissions reflect account changes immediately. Thread-safe. */
final class AccountIdentity implements ClientIdentity {
    /**
     * How long lent access outlasts a token whose issuer is no account. Such an issuer does not tell the server when it
     * removes a user.
     */
    private static final Duration LENT_ACCESS_TTL = Duration.ofDays(30);

    /**
     * The fixed attributes of a client.
     *
     * @param user see {@link ClientIdentity#user}
     * @param account the user whose password, keys and tokens the client may manage; empty if there is none
     * @param issuer identifies the account in the tokens that the client issues, see {@link TokenIssuers}; empty if it
     *     may not issue tokens
     * @param expiresMillis the expiry time in epoch milliseconds; 0 for none
     * @param hasChosenName whether the client uses a token whose subject differs from its issuer's name
     * @param token see {@link ClientIdentity#token}
     */
    record Client(
            String user,
            String account,
            String issuer,
            long expiresMillis,
            boolean hasChosenName,
            @Nullable TokenClaims token) {
        Client(String user, String account, String issuer, long expiresMillis, boolean hasChosenName) {
            this(user, account, issuer, expiresMillis, hasChosenName, null);
        }

        Client(String user, String account, String issuer, long expiresMillis) {
            this(user, account, issuer, expiresMillis, /* hasChosenName= */ false);
        }

        Client withToken(TokenClaims claims) {
            return new Client(user, account, issuer, expiresMillis, hasChosenName, claims);
        }

        boolean hasAccount() {
            return !issuer.isEmpty() && !issuer.equals(TokenIssuers.GUEST);
        }
    }

    private record CachedPermissions(long version, @Nullable EffectivePermissions permissions) {}

    private final Client client;
    private final Supplier<AccountDirectory> directories;
    private final Function<AccountDirectory, @Nullable EffectivePermissions> permissionResolver;
    private final Clock clock;
    private final IssuerClockSkew issuerSkew;
    private final AuditLog audit;
    private final String quotaOwner;

    /** The name of the record that would revoke the token; null for an account, which no backend can disconnect. */
    private final @Nullable String revocationRecord;

    /** Null without a token. */
    private final @Nullable LogoutRecords logoutRecords;

    private volatile @Nullable CachedPermissions cachedPermissions;

    /**
     * Creates an identity.
     *
     * @param permissionResolver computes the client's permissions from a directory; returns null if the credential is
     *     no longer valid
     */
    AccountIdentity(
            Client client,
            Supplier<AccountDirectory> directories,
            Function<AccountDirectory, @Nullable EffectivePermissions> permissionResolver,
            Clock clock,
            IssuerClockSkew issuerSkew,
            AuditLog audit) {
        this.audit = audit;
        this.client = client;
        this.directories = directories;
        this.permissionResolver = permissionResolver;
        this.clock = clock;
        this.issuerSkew = issuerSkew;
        TokenClaims token = client.token();
        revocationRecord = token == null || client.hasAccount()
                ? null
                : TokenRevocation.recordName(token.issuer(), token.subject());
        logoutRecords = token == null ? null : new LogoutRecords(token, directories.get());
        quotaOwner = quotaOwnerOf(client, directories.get());
    }

    private static String quotaOwnerOf(Client client, AccountDirectory directory) {
        TokenClaims token = client.token();
        if (client.hasAccount()) {
            return TokenIssuers.ownerOf(client.issuer(), directory);
        }
        if (token == null) {
            return "";
        }
        // Only a user itself and administrators can issue a token in an existing user's name. A token that is older
        // than the user, or whose signer does not know the accounts, can have the name of one by accident.
        User named = directory.user(token.subject());
        boolean namesAccount = !TokenIssuers.accountOf(token.issuer()).isEmpty()
                && named != null
                && named.createdMillis() <= token.issuedMillis();
        return namesAccount
                ? token.subject()
                : ClientIdentity.endUserQuotaOwner(TokenIssuers.ownerOf(token.issuer(), directory), token.subject());
    }

    Client client() {
        return client;
    }

    @Override
    public String user() {
        return client.user();
    }

    @Override
    public @Nullable TokenClaims token() {
        return client.token();
    }

    /** The whole seconds until the token, or the key that issued it, expires. The client must have a token. */
    long tokenSecondsLeft() {
        long expiresMillis = Math.min(Objects.requireNonNull(token()).expiresMillis(), client.expiresMillis());
        return Math.max(0, TimeUnit.MILLISECONDS.toSeconds(expiresMillis - clock.millis()));
    }

    @Override
    public Grantor grantor() {
        AccountDirectory directory = directories.get();
        TokenClaims token = token();
        String issuer = token == null ? client.issuer() : token.issuer();
        String account = issuer.equals(TokenIssuers.GUEST) ? Grantor.GUEST.account() : TokenIssuers.accountOf(issuer);
        User user = directory.user(account);
        long createdMillis = user == null ? 0 : user.createdMillis();
        if (token == null || revocationRecord == null) {
            return Grantor.ofAccount(account, createdMillis);
        }
        return new Grantor(
                account,
                createdMillis,
                revocationRecord,
                directory.lastRevocationMillis(revocationRecord),
                Math.min(token.issuedMillis(), clock.millis()),
                account.isEmpty() ? token.expiresMillis() + LENT_ACCESS_TTL.toMillis() : 0);
    }

    @Override
    public boolean isTokenRevoked() {
        if (logoutRecords != null && logoutRecords.isLoggedOut(directories.get())) {
            return true;
        }
        TokenRevocation revocation =
                revocationRecord == null ? null : directories.get().revocation(revocationRecord);
        TokenClaims token = token();
        return revocation != null
                && token != null
                && revocation.revokes(token, issuerSkew.millis(token.issuer()), clock.millis());
    }

    /** A session token is attributed to its user's account, and an application token to its subject. */
    @Override
    public String account() {
        return client.issuer().isEmpty() ? client.user() : client.issuer();
    }

    @Override
    public String quotaOwner() {
        return quotaOwner;
    }

    @Override
    public boolean hasAccount() {
        return client.hasAccount();
    }

    @Override
    public boolean isRevocable() {
        return !TokenIssuers.isAdminKeyIssuer(client.issuer());
    }

    @Override
    public EffectivePermissions permissions() {
        EffectivePermissions permissions = currentPermissions();
        return permissions == null ? EffectivePermissions.NONE : permissions;
    }

    @Override
    public EffectivePermissions permissionsAs(String name) {
        EffectivePermissions permissions = currentPermissions();
        if (permissions == null) {
            return EffectivePermissions.NONE;
        }
        return client.hasChosenName() && name.equals(client.user())
                ? permissions.upperBound()
                : ClientIdentity.super.permissionsAs(name);
    }

    @Override
    public boolean isValid() {
        return currentPermissions() != null;
    }

    /**
     * Returns the permissions according to the current accounts, or null if the credential has expired or was revoked.
     */
    private @Nullable EffectivePermissions currentPermissions() {
        if ((client.expiresMillis() != 0 && clock.millis() >= client.expiresMillis()) || isTokenRevoked()) {
            return null;
        }
        AccountDirectory directory = directories.get();
        CachedPermissions cached = cachedPermissions;
        if (cached == null || cached.version() != directory.permissionsVersion()) {
            cached = new CachedPermissions(directory.permissionsVersion(), permissionResolver.apply(directory));
            cachedPermissions = cached;
        }
        return cached.permissions();
    }

    @Override
    public void auditRefusal(String user, String command, String address, SynapException reason) {
        audit.record(
                "permission.refused",
                user,
                address,
                Map.of("command", command, "reason", String.valueOf(reason.getMessage())));
    }
}
