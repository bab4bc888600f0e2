package io.synap.server.control.account;

import io.synap.extension.command.Grantor;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.control.account.AccountIdentity.Client;
import io.synap.server.control.account.oidc.OidcTokenVerifier;
import io.synap.server.control.account.oidc.OidcTokenVerifier.VerifiedToken;
import io.synap.server.core.security.AuditLog;
import io.synap.server.core.security.Authenticator;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.security.EffectivePermissions;
import io.synap.server.core.security.NamespaceResolver;
import io.synap.server.core.security.PermissionGrant;
import io.synap.server.core.security.TokenClaims;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates clients by user password, API key, token or the configured administrator key. Thread-safe.
 *
 * <p>Accounts are records of an {@link AccountStore}. The authenticator holds them as an immutable
 * {@link AccountDirectory}, which it replaces whenever a record changes. Accounts are modified through
 * {@link AccountWriter}.
 *
 * <p>Keys and tokens are verified on the calling thread, unless {@link OidcTokenVerifier} must fetch a key first.
 * Passwords are slow to hash, so {@link PasswordVerifier} checks
 * them on its own thread and caches successes briefly. Failed attempts go to the audit log.
 *
 * <p>The resulting {@link ClientIdentity} derives its permissions from the current directory, so disabling a user or
 * revoking a key also affects open connections. A token issued by an account never has more permissions than that
 * account.
 *
 * <p>While no account exists, unauthenticated clients may be granted full access. The server must then listen only on
 * loopback addresses.
 */
public final class AccountAuthenticator implements Authenticator, AutoCloseable {
    /** The minimum length of the administrator's key. */
    public static final int ADMIN_KEY_CHARS_MIN = 16;

    private static final String LOGIN_FAILED = "login.failed";

    /** Allows nothing. An empty list would make a session token, which has all permissions of its issuer. */
    private static final List<PermissionGrant> NO_GRANTS =
            List.of(PermissionGrant.of("*", List.of(PermissionGrant.DENY_DANGEROUS)));

    private final AccountStore store;
    private final JwtCodec jwtCodec;

    /**
     * Computes and resolves issuer IDs. An issuer ID is embedded in a token and identifies the user, API key or guest
     * that issued it.
     */
    private final TokenIssuers issuers;

    private final boolean openWithoutAccounts;
    private final AuditLog audit;
    private final String auditRoom;
    private final Clock clock;
    private final IssuerClockSkew issuerSkew = new IssuerClockSkew();
    private final PasswordVerifier passwordVerifier;
    private final AccountWriter writer;

    /** The identity of unauthenticated clients. */
    private final AccountIdentity guest;

    private volatile AccountDirectory directory;
    private volatile NamespaceResolver namespaces = NamespaceResolver.NONE;
    private volatile @Nullable OidcTokenVerifier identityProvider;

    /**
     * Loads the accounts.
     *
     * @param adminKey an API key with all permissions, which is not stored
     * @param auditRoom the room of the audit log, which only administrators may read
     * @param openWithoutAccounts whether clients have full access as long as there are no accounts
     */
    public AccountAuthenticator(
            AccountStore store,
            JwtCodec jwtCodec,
            Optional<String> adminKey,
            boolean openWithoutAccounts,
            AuditLog audit,
            String auditRoom,
            Clock clock,
            SecureRandom random) {
        this.auditRoom = auditRoom;
        this.store = store;
        this.jwtCodec = jwtCodec;
        this.issuers = new TokenIssuers(adminKey);
        this.openWithoutAccounts = openWithoutAccounts && adminKey.isEmpty();
        this.audit = audit;
        this.clock = clock;
        this.passwordVerifier = new PasswordVerifier(random);
        this.writer = new AccountWriter(this, audit, clock, random);
        // A Client consists of its name, the account that it may manage, the issuer ID for the tokens that it signs,
        // and its expiry time. An empty string means none, and 0 means no expiry.
        this.guest = newIdentity(new Client("", "", TokenIssuers.GUEST, 0), this::guestPermissions);
        synchronized (this) {
            // The lock makes a concurrent change wait until all records are loaded.
            store.onChange(this::reloadRecord);
            this.directory = new AccountDirectory(store.all());
        }
    }

    /**
     * Sets the namespaces (name prefixes of rooms and channels). If a namespace has an authorization hook or a
     * publisher rule, a client's own permissions do not suffice for its names. Must be called before the first client
     * connects.
     */
    public void setNamespaces(NamespaceResolver configured) {
        namespaces = configured;
    }

    /** Accepts the tokens of an identity provider, and takes ownership of the verifier. */
    public void setIdentityProvider(OidcTokenVerifier verifier) {
        identityProvider = verifier;
    }

    /** The accounts at this moment. */
    public AccountDirectory directory() {
        return directory;
    }

    /** Returns the writer through which accounts are changed. */
    public AccountWriter writer() {
        return writer;
    }

    AccountStore store() {
        return store;
    }

    TokenIssuers issuers() {
        return issuers;
    }

    JwtCodec jwtCodec() {
        return jwtCodec;
    }

    /**
     * Registers a listener that runs when this shard group learns that the cluster requires authentication, see
     * {@link AccountDirectory#requiresAuth}.
     */
    public void onAuthRequired(Runnable listener) {
        store.onChange(recordName -> {
            if (recordName.equals(AccountDirectory.AUTH_REQUIRED_RECORD) && directory.requiresAuth()) {
                listener.run();
            }
        });
    }

    PasswordVerifier passwordVerifier() {
        return passwordVerifier;
    }

    /** Reloads a changed record. */
    private void reloadRecord(String recordName) {
        if (!AccountDirectory.isAccount(recordName) && !recordName.equals(AccountDirectory.AUTH_REQUIRED_RECORD)) {
            return;
        }
        synchronized (this) {
            directory = directory.with(recordName, store.find(recordName));
        }
        passwordVerifier.evict(AccountDirectory.nameOf(recordName));
    }

    /** Whether there is any user, API key or administrator key to authenticate with. */
    public boolean hasAccounts() {
        return issuers.hasAdminKey() || !directory.isEmpty();
    }

    private AccountIdentity newIdentity(
            Client client, Function<AccountDirectory, @Nullable EffectivePermissions> permissionResolver) {
        // A resolver returns null once the credential is no longer valid. Otherwise, restrict its result: protect
        // internal names such as the audit stream, and apply the namespace rules.
        Function<AccountDirectory, @Nullable EffectivePermissions> restrictedResolver = snapshot -> {
            EffectivePermissions permissions = permissionResolver.apply(snapshot);
            return permissions == null
                    ? null
                    : permissions.withInternalNamesProtected(auditRoom).guardedBy(namespaces, client.hasAccount());
        };
        TokenClaims token = client.token();
        if (token != null) {
            issuerSkew.observe(token, clock.millis());
        }
        return new AccountIdentity(client, this::directory, restrictedResolver, clock, issuerSkew, audit);
    }

    IssuerClockSkew issuerSkew() {
        return issuerSkew;
    }

    @Override
    public ClientIdentity guest() {
        return guest;
    }

    /**
     * Returns all permissions while the server is open and has no accounts; otherwise null, which means that clients
     * must authenticate.
     */
    private @Nullable EffectivePermissions guestPermissions(AccountDirectory snapshot) {
        return openWithoutAccounts && snapshot.isEmpty() && !snapshot.requiresAuth() ? EffectivePermissions.ALL : null;
    }

    @Override
    public Authenticator deferringAudit(Consumer<Runnable> failures) {
        AuditLog deferred =
                (type, user, address, details) -> failures.accept(() -> audit.record(type, user, address, details));
        return new Authenticator() {
            @Override
            public ClientIdentity guest() {
                return guest;
            }

            @Override
            public @Nullable ClientIdentity bearer(String credential, String address) {
                return verifyBearer(credential, address, deferred);
            }

            @Override
            public @Nullable ClientIdentity cachedLogin(String user, String password, String address) {
                return AccountAuthenticator.this.cachedLogin(user, password, address);
            }

            @Override
            public CompletionStage<ClientIdentity> login(String user, String password, String address) {
                return verifyAsync(user, password, address, deferred);
            }
        };
    }

    @Override
    public @Nullable ClientIdentity bearer(String credential, String address) {
        return verifyBearer(credential, address, audit);
    }

    private @Nullable ClientIdentity verifyBearer(String credential, String address, AuditLog failureLog) {
        try {
            ClientIdentity identity = resolveCredential(credential, address);
            return identity == null ? null : requireValid(identity);
        } catch (SynapException e) {
            failureLog.record(LOGIN_FAILED, "", address, Map.of("reason", String.valueOf(e.getMessage())));
            throw e;
        }
    }

    private static ClientIdentity requireValid(ClientIdentity identity) {
        if (!identity.isValid()) {
            throw new SynapException(ErrorCode.WRONG_CREDENTIALS, "the key or token is no longer valid");
        }
        return identity;
    }

    /** Interprets a bearer credential as the administrator key, an API key or a JWT, in that order. */
    private @Nullable ClientIdentity resolveCredential(String credential, String address) {
        if (issuers.isAdminKey(credential)) {
            return newIdentity(
                    new Client("key:admin", "", issuers.adminKeyIssuerId(), 0), snapshot -> EffectivePermissions.ALL);
        }
        ApiKey key = directory.keyByHash(SecretHashes.sha256(credential));
        if (key != null) {
            if (!key.allows(address)) {
                throw new SynapException(
                        ErrorCode.WRONG_CREDENTIALS, "the key may not be used from the address " + address);
            }
            return newIdentity(
                    clientOf(key), snapshot -> key.equals(snapshot.key(key.id())) ? snapshot.permissionsOf(key) : null);
        }
        OidcTokenVerifier provider = identityProvider;
        if (provider != null && provider.handles(credential)) {
            VerifiedToken token = provider.verify(credential);
            return token == null ? null : identityOfProviderToken(token, credential);
        }
        // A JWT consists of three parts, separated by two dots.
        if (credential.chars().filter(character -> character == '.').count() == 2) {
            return identityOfToken(jwtCodec.verify(credential));
        }
        String hint = provider == null ? "" : "; a token of the identity provider must be a signed JWT";
        throw new SynapException(ErrorCode.WRONG_CREDENTIALS, "the key is unknown" + hint);
    }

    /**
     * Returns the identity of an identity provider's user. It cannot have the name of an account, because result rooms
     * and subscribers belong to a name.
     */
    private ClientIdentity identityOfProviderToken(VerifiedToken token, String jwt) {
        String user = token.user();
        if (directory.user(user) != null || user.startsWith("key:")) {
            throw new SynapException(ErrorCode.WRONG_CREDENTIALS, "the token's user has the name of an account");
        }
        EffectivePermissions permissions = EffectivePermissions.of(token.grants(), user);
        return newIdentity(
                new Client(user, "", "", token.acceptedUntilMillis())
                        .withToken(new TokenClaims(
                                JwtCodec.idOf(jwt),
                                TokenClaims.PROVIDER,
                                user,
                                token.issuedMillis(),
                                token.expiresMillis(),
                                token.acceptedUntilMillis(),
                                0,
                                token.missingClaims())),
                snapshot -> snapshot.user(user) == null ? permissions : null);
    }

    private Client clientOf(ApiKey key) {
        String name = key.user().isEmpty() ? "key:" + key.id() : key.user();
        // The second argument, the account that the client may manage, is empty: otherwise a key could create another
        // key with more permissions.
        return new Client(name, "", issuers.issuerId(key), key.expiresMillis());
    }

    /**
     * Returns the identity for a verified JWT. A token without an issuer has exactly its own grants. A session token
     * (an issuer, but no grants) has all permissions of its issuer. Any other token has the intersection of both.
     */
    private ClientIdentity identityOfToken(JwtCodec.Claims claims) {
        EffectivePermissions tokenPermissions = EffectivePermissions.of(claims.grants(), claims.subject());
        if (claims.issuer().isEmpty()) {
            return newIdentity(
                    new Client(claims.subject(), "", "", claims.acceptedUntilMillis()).withToken(claims.identifying()),
                    snapshot -> tokenPermissions);
        }
        boolean isSession = claims.grants().isEmpty();
        String issuingUser = TokenIssuers.userOf(claims.issuer());
        // Cap the token's expiry at that of its issuing key: permissions are cached until the accounts change, so they
        // would not reflect the key's expiry.
        long acceptedUntilMillis =
                Math.min(claims.acceptedUntilMillis(), TokenIssuers.expiresMillis(claims.issuer(), directory));
        // A session acts as its user. Any other token can neither manage an account nor issue tokens; the last argument
        // tells whether its subject differs from the issuing user.
        Client client = isSession
                ? new Client(claims.subject(), issuingUser, claims.issuer(), acceptedUntilMillis)
                : new Client(
                        claims.subject(),
                        "",
                        "",
                        acceptedUntilMillis,
                        !claims.subject().equals(issuingUser));
        return newIdentity(client.withToken(claims.identifying()), snapshot -> {
            EffectivePermissions permissions = claims.issuer().equals(TokenIssuers.GUEST)
                    ? guestPermissions(snapshot)
                    : issuers.permissionsOf(claims.issuer(), snapshot, clock.millis());
            return permissions == null || isSession ? permissions : tokenPermissions.intersectedWith(permissions);
        });
    }

    @Override
    public @Nullable ClientIdentity cachedLogin(String user, String password, String address) {
        User account = directory.user(user);
        return account != null && account.enabled() && passwordVerifier.isCached(account, password)
                ? identityOfUser(account)
                : null;
    }

    @Override
    public CompletionStage<ClientIdentity> login(String user, String password, String address) {
        return verifyAsync(user, password, address, audit);
    }

    private CompletionStage<ClientIdentity> verifyAsync(
            String user, String password, String address, AuditLog failureLog) {
        OidcTokenVerifier provider = identityProvider;
        if (provider != null && Authenticator.isDefaultUser(user) && provider.handles(password)) {
            return provider.verifyAfterRefresh(password)
                    .thenApply(token -> requireValid(identityOfProviderToken(token, password)))
                    .whenComplete((_, failure) -> {
                        if (failure != null
                                && failure.getCause() instanceof SynapException e
                                && e.code() == ErrorCode.WRONG_CREDENTIALS) {
                            failureLog.record(
                                    LOGIN_FAILED, "", address, Map.of("reason", String.valueOf(e.getMessage())));
                        }
                    });
        }
        return passwordVerifier.run(address, () -> {
            // Check the cache again, so that of many queued logins with the same password only the first computes the
            // hash.
            ClientIdentity cached = cachedLogin(user, password, address);
            return cached == null ? verifyPassword(user, password, address, failureLog) : cached;
        });
    }

    /** Checks a password that does not belong to a user against a hash. The check is queued with the logins. */
    public CompletionStage<Boolean> matchesPasswordHash(String hash, String password, String address) {
        return passwordVerifier.run(address, () -> PasswordHash.matches(hash, password));
    }

    private ClientIdentity verifyPassword(String name, String password, String address, AuditLog failureLog) {
        User user = directory.user(name);
        if (user == null || !user.enabled() || user.password().isEmpty()) {
            // Hash anyway, so that the response time does not reveal whether the user exists.
            PasswordVerifier.verifyDummy(password);
        } else if (passwordVerifier.verify(user, password)) {
            audit.record("login.succeeded", name, address, Map.of());
            return identityOfUser(user);
        }
        failureLog.record(LOGIN_FAILED, name, address, Map.of());
        throw new SynapException(ErrorCode.WRONG_CREDENTIALS);
    }

    /** Returns the identity of a logged-in user. Like a session token, it is valid until the password changes. */
    private ClientIdentity identityOfUser(User user) {
        String issuer = issuers.issuerId(user);
        return newIdentity(
                new Client(user.name(), user.name(), issuer, 0),
                snapshot -> issuers.permissionsOf(issuer, snapshot, clock.millis()));
    }

    /**
     * Issues a session token for a logged-in user's browser, with all permissions of that user.
     *
     * @throws SynapException NO_PERMISSION if the client is not a user; INVALID_ARGUMENT if the TTL is out of range
     */
    public String issueSessionToken(ClientIdentity user, String address, long ttlSeconds) {
        String account = selfManagedAccountOf(user);
        if (account.isEmpty()) {
            throw new SynapException(ErrorCode.NO_PERMISSION, "only users have sessions");
        }
        return signAndAuditToken(user, address, account, List.of(), ttlSeconds);
    }

    /**
     * Issues a token for an application's end user, who need not be a user of this server.
     *
     * @param subject the end user's name, which replaces {@code ${user}} in the grants
     * @param grants the token's permissions, limited by those of the issuer
     * @throws SynapException NO_PERMISSION if the issuer itself uses such a token, or if the subject is another user of
     *     this server and the issuer is not an administrator; INVALID_ARGUMENT
     */
    public String issueScopedToken(
            ClientIdentity issuer, String address, String subject, List<PermissionGrant> grants, long ttlSeconds) {
        if (directory.user(subject) != null
                && !subject.equals(selfManagedAccountOf(issuer))
                && !issuer.permissions().allowsAll(PermissionDomain.ADMIN, Permission.ADMIN)) {
            throw new SynapException(
                    ErrorCode.NO_PERMISSION,
                    "only administrators issue tokens in the name of another user of the server");
        }
        return signAndAuditToken(issuer, address, subject, grants.isEmpty() ? NO_GRANTS : grants, ttlSeconds);
    }

    /** Returns the issuer ID in the tokens that this client issues. */
    static String issuerIdOf(ClientIdentity issuer, String address) {
        String issuerId = issuer instanceof AccountIdentity accountIdentity
                ? accountIdentity.client().issuer()
                : "";
        if (issuer.equals(ClientIdentity.OPEN)) {
            // Authentication is disabled. An in-process client (empty address) signs without an issuer; a network
            // client signs as the guest.
            issuerId = address.isEmpty() ? "" : TokenIssuers.GUEST;
        } else if (issuerId.isEmpty()) {
            throw new SynapException(ErrorCode.NO_PERMISSION, "only users and keys can issue tokens");
        }
        return issuerId;
    }

    private String signAndAuditToken(
            ClientIdentity issuer, String address, String subject, List<PermissionGrant> grants, long ttlSeconds) {
        String issuerId = issuerIdOf(issuer, address);
        long lastRevocationMillis = directory.lastRevocationMillis(TokenRevocation.recordName(issuerId, subject));
        String token = jwtCodec.sign(subject, issuerId, grants, lastRevocationMillis, ttlSeconds);
        audit.record("token.issued", issuer.user(), address, Map.of("subject", subject));
        return token;
    }

    /** Whether a client that has lent its access is still valid, and may read an object. */
    public boolean mayRead(Grantor grantor, PermissionDomain domain, String name) {
        AccountDirectory snapshot = directory;
        EffectivePermissions permissions = grantor.account().equals(Grantor.GUEST.account())
                ? guestPermissions(snapshot)
                : issuers.permissionsOf(grantor, snapshot, clock.millis());
        return permissions != null
                && permissions.allows(domain, Permission.READ, name.getBytes(StandardCharsets.UTF_8))
                && (grantor.expiresMs() == 0 || clock.millis() < grantor.expiresMs())
                && !snapshot.isDisconnected(grantor);
    }

    /** The lifetime of a token if the client does not choose one. */
    public long defaultTokenTtlSeconds() {
        return jwtCodec.defaultTtlSeconds();
    }

    /** The user whose password and keys the client may manage itself; empty if there is none. */
    public static String selfManagedAccountOf(ClientIdentity client) {
        return client instanceof AccountIdentity accountIdentity
                ? accountIdentity.client().account()
                : "";
    }

    @Override
    public void close() {
        passwordVerifier.close();
        OidcTokenVerifier provider = identityProvider;
        if (provider != null) {
            provider.close();
        }
    }
}
