package io.synap.server.control.account;

import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.control.account.AccountIdentity.Client;
import io.synap.server.core.security.AuditLog;
import io.synap.server.core.security.Authenticator;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.security.EffectivePermissions;
import io.synap.server.core.security.NamespaceResolver;
import io.synap.server.core.security.PermissionGrant;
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
 * Authenticates a client by the password of a user, an API key, a token, or the administrator's key of the
 * configuration. Thread-safe.
 *
 * <p>While there are no accounts, everybody may do everything, if that is allowed. Then the server must listen on
 * loopback addresses only.
 */
public final class AccountAuthenticator implements Authenticator, AutoCloseable {
    /** The minimum length of the administrator's key. */
    public static final int ADMIN_KEY_CHARS_MIN = 16;

    private static final String LOGIN_FAILED = "login.failed";

    private final AccountStore store;
    private final JwtCodec tokens;
    private final TokenIssuers issuers;
    private final boolean openWithoutAccounts;
    private final AuditLog audit;
    private final String auditRoom;
    private final Clock clock;
    private final PasswordVerifier passwordVerifier;
    private final AccountWriter changes;
    private final AccountIdentity guest;
    private volatile AccountDirectory directory;
    private volatile NamespaceResolver namespaces = NamespaceResolver.NONE;

    /**
     * Reads the accounts.
     *
     * @param adminKey a key with all rights that is not stored
     * @param auditRoom only administrators may read it
     * @param openWithoutAccounts whether clients may do everything as long as there are no accounts
     */
    public AccountAuthenticator(
            AccountStore store,
            JwtCodec tokens,
            Optional<String> adminKey,
            boolean openWithoutAccounts,
            AuditLog audit,
            String auditRoom,
            Clock clock,
            SecureRandom random) {
        this.auditRoom = auditRoom;
        this.store = store;
        this.tokens = tokens;
        this.issuers = new TokenIssuers(adminKey);
        this.openWithoutAccounts = openWithoutAccounts && adminKey.isEmpty();
        this.audit = audit;
        this.clock = clock;
        this.passwordVerifier = new PasswordVerifier(random);
        this.changes = new AccountWriter(this, audit, clock, random);
        this.guest = identity(new Client("", "", TokenIssuers.GUEST, 0), this::rightsOfGuests);
        synchronized (this) {
            // A change in between waits until all records are read.
            store.onChange(this::reload);
            this.directory = new AccountDirectory(store.all());
        }
    }

    /** Takes the names that these namespaces guard out of the rights of clients. Called before the first client arrives. */
    public void guardBy(NamespaceResolver configured) {
        namespaces = configured;
    }

    /** The accounts at this moment. */
    public AccountDirectory directory() {
        return directory;
    }

    /** Changes the accounts. */
    public AccountWriter changes() {
        return changes;
    }

    AccountStore store() {
        return store;
    }

    TokenIssuers issuers() {
        return issuers;
    }

    JwtCodec tokens() {
        return tokens;
    }

    /** Calls back when {@link AccountDirectory#requiresAuth} becomes true. */
    public void onAuthRequired(Runnable listener) {
        store.onChange(record -> {
            if (record.equals(AccountDirectory.CLOSED) && directory.requiresAuth()) {
                listener.run();
            }
        });
    }

    PasswordVerifier logins() {
        return passwordVerifier;
    }

    /** Reloads a changed record. */
    private void reload(String record) {
        if (!AccountDirectory.isAccount(record) && !record.equals(AccountDirectory.CLOSED)) {
            return;
        }
        synchronized (this) {
            directory = directory.with(record, store.find(record));
        }
        passwordVerifier.forget(AccountDirectory.nameOf(record));
    }

    /** Whether a client can authenticate. */
    public boolean exist() {
        return issuers.hasAdminKey() || !directory.isEmpty();
    }

    private AccountIdentity identity(Client client, Function<AccountDirectory, @Nullable EffectivePermissions> rights) {
        Function<AccountDirectory, @Nullable EffectivePermissions> visible = now -> {
            EffectivePermissions all = rights.apply(now);
            return all == null ? null : all.withoutRoom(auditRoom).guardedBy(namespaces, client.hasAccount());
        };
        return new AccountIdentity(client, this::directory, visible, clock, audit);
    }

    @Override
    public ClientIdentity guest() {
        return guest;
    }

    private @Nullable EffectivePermissions rightsOfGuests(AccountDirectory now) {
        return openWithoutAccounts && now.isEmpty() && !now.requiresAuth() ? EffectivePermissions.ALL : null;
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
            public ClientIdentity bearer(String credential, String address) {
                return verifyBearer(credential, address, deferred);
            }

            @Override
            public @Nullable ClientIdentity cachedLogin(String user, String password, String address) {
                return AccountAuthenticator.this.cachedLogin(user, password, address);
            }

            @Override
            public CompletionStage<ClientIdentity> login(String user, String password, String address) {
                return verifyLater(user, password, address, deferred);
            }
        };
    }

    @Override
    public ClientIdentity bearer(String credential, String address) {
        return verifyBearer(credential, address, audit);
    }

    private ClientIdentity verifyBearer(String credential, String address, AuditLog failures) {
        try {
            ClientIdentity client = client(credential, address);
            if (client.isValid()) {
                return client;
            }
            throw new SynapException(ErrorCode.WRONG_CREDENTIALS, "the key or token is no longer valid");
        } catch (SynapException refused) {
            failures.record(LOGIN_FAILED, "", address, Map.of("reason", String.valueOf(refused.getMessage())));
            throw refused;
        }
    }

    private ClientIdentity client(String credential, String address) {
        if (issuers.isAdminKey(credential)) {
            return identity(new Client("key:admin", "", issuers.ofAdminKey(), 0), now -> EffectivePermissions.ALL);
        }
        ApiKey key = directory.keyByHash(SecretHashes.sha256(credential));
        if (key != null) {
            if (!key.allows(address)) {
                throw new SynapException(
                        ErrorCode.WRONG_CREDENTIALS, "the key may not be used from the address " + address);
            }
            return identity(of(key), now -> key.equals(now.key(key.id())) ? now.rightsOf(key) : null);
        }
        if (credential.chars().filter(each -> each == '.').count() == 2) {
            return client(tokens.verify(credential));
        }
        throw new SynapException(ErrorCode.WRONG_CREDENTIALS, "the key is unknown");
    }

    private Client of(ApiKey key) {
        String name = key.user().isEmpty() ? "key:" + key.id() : key.user();
        // A key manages no account: it could create another key with more rights.
        return new Client(name, "", issuers.of(key), key.expiresMillis());
    }

    private ClientIdentity client(JwtCodec.Claims claims) {
        EffectivePermissions own = EffectivePermissions.of(claims.grants(), claims.subject());
        if (claims.issuer().isEmpty()) {
            return identity(new Client(claims.subject(), "", "", claims.acceptedMillis()), now -> own);
        }
        boolean session = claims.grants().isEmpty();
        String issuingUser = TokenIssuers.userOf(claims.issuer());
        // The rights are cached until the accounts change, so they do not notice that a key expires.
        long acceptedMillis = Math.min(claims.acceptedMillis(), TokenIssuers.expiresMillis(claims.issuer(), directory));
        Client client = session
                ? new Client(claims.subject(), issuingUser, claims.issuer(), acceptedMillis)
                : new Client(
                        claims.subject(),
                        "",
                        "",
                        acceptedMillis,
                        !claims.subject().equals(issuingUser));
        return identity(client, now -> {
            EffectivePermissions all = claims.issuer().equals(TokenIssuers.GUEST)
                    ? rightsOfGuests(now)
                    : issuers.rightsOf(claims.issuer(), now, clock.millis());
            return all == null || session ? all : own.within(all);
        });
    }

    @Override
    public @Nullable ClientIdentity cachedLogin(String user, String password, String address) {
        User account = directory.user(user);
        return account != null && account.enabled() && passwordVerifier.isCached(account, password)
                ? identity(account)
                : null;
    }

    @Override
    public CompletionStage<ClientIdentity> login(String user, String password, String address) {
        return verifyLater(user, password, address, audit);
    }

    private CompletionStage<ClientIdentity> verifyLater(
            String user, String password, String address, AuditLog failures) {
        return passwordVerifier.run(address, () -> {
            // Of many requests that have waited for the same password, only the first one is slow.
            ClientIdentity known = cachedLogin(user, password, address);
            return known == null ? verify(user, password, address, failures) : known;
        });
    }

    /** Whether a password that is not a user's has this hash. It waits with the logins. */
    public CompletionStage<Boolean> matches(String hash, String password, String address) {
        return passwordVerifier.run(address, () -> PasswordHash.matches(hash, password));
    }

    private ClientIdentity verify(String name, String password, String address, AuditLog failures) {
        User user = directory.user(name);
        if (user == null || !user.enabled() || user.password().isEmpty()) {
            PasswordVerifier.verifyDummy(password);
        } else if (passwordVerifier.verify(user, password)) {
            audit.record("login.succeeded", name, address, Map.of());
            return identity(user);
        }
        failures.record(LOGIN_FAILED, name, address, Map.of());
        throw new SynapException(ErrorCode.WRONG_CREDENTIALS);
    }

    /** A client that has logged in; until the password changes, like a session's token. */
    private ClientIdentity identity(User user) {
        String issuer = issuers.of(user);
        return identity(
                new Client(user.name(), user.name(), issuer, 0), now -> issuers.rightsOf(issuer, now, clock.millis()));
    }

    /**
     * A token for the browser of a logged-in user, with all rights of that user.
     *
     * @param seconds its lifetime
     * @throws SynapException NO_PERMISSION if the client is no user; INVALID_ARGUMENT for the lifetime
     */
    public String newSession(ClientIdentity user, String address, long seconds) {
        String account = accountOf(user);
        if (account.isEmpty()) {
            throw new SynapException(ErrorCode.NO_PERMISSION, "only users have sessions");
        }
        return sign(user, address, account, List.of(), seconds);
    }

    /**
     * A token for a client of an application, which need not be a user of this server.
     *
     * @param subject the name of the client's user, which replaces {@code ${user}} in the grants
     * @param grants what the client may do, as far as the issuer may do it too
     * @param seconds its lifetime
     * @throws SynapException NO_PERMISSION if the issuer has a token of this kind itself, or names another user of the server
     *     and is no administrator; INVALID_ARGUMENT
     */
    public String newToken(
            ClientIdentity issuer, String address, String subject, List<PermissionGrant> grants, long seconds) {
        if (grants.isEmpty()) {
            throw new SynapException(ErrorCode.INVALID_ARGUMENT, "a token needs grants");
        }
        if (directory.user(subject) != null
                && !subject.equals(accountOf(issuer))
                && !issuer.rights().allowAll(PermissionDomain.ADMIN, Permission.ADMIN)) {
            throw new SynapException(
                    ErrorCode.NO_PERMISSION,
                    "only administrators issue tokens in the name of another user of the server");
        }
        return sign(issuer, address, subject, grants, seconds);
    }

    private String sign(
            ClientIdentity issuer, String address, String subject, List<PermissionGrant> grants, long seconds) {
        String account =
                issuer instanceof AccountIdentity known ? known.client().issuer() : "";
        if (issuer.equals(ClientIdentity.OPEN)) {
            // A client in the server's process needs no account. Any other is a guest while authentication is off.
            account = address.isEmpty() ? "" : TokenIssuers.GUEST;
        } else if (account.isEmpty()) {
            throw new SynapException(ErrorCode.NO_PERMISSION, "only users and keys can issue tokens");
        }
        String token = tokens.sign(subject, account, grants, seconds);
        audit.record("token.issued", issuer.user(), address, Map.of("subject", subject));
        return token;
    }

    /** The lifetime of a token if the client does not choose one. */
    public long tokenSeconds() {
        return tokens.secondsDefault();
    }

    /** The user whose password and keys the client may manage itself; empty if there is none. */
    public static String accountOf(ClientIdentity client) {
        return client instanceof AccountIdentity known ? known.client().account() : "";
    }

    @Override
    public void close() {
        passwordVerifier.close();
    }
}
