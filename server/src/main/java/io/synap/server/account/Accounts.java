package io.synap.server.account;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.account.AccountIdentity.Client;
import io.synap.server.security.AuditLog;
import io.synap.server.security.Authenticator;
import io.synap.server.security.Domain;
import io.synap.server.security.Grant;
import io.synap.server.security.Identity;
import io.synap.server.security.Namespaces;
import io.synap.server.security.Permission;
import io.synap.server.security.Rights;
import java.security.SecureRandom;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates a client by the password of a user, an API key, a token, or the administrator's key of the
 * configuration. Thread-safe.
 *
 * <p>While there are no accounts, everybody may do everything, if that is allowed. Then the server must listen on
 * loopback addresses only.
 */
public final class Accounts implements Authenticator, AutoCloseable {
    /** The minimum length of the administrator's key. */
    public static final int ADMIN_KEY_CHARS_MIN = 16;

    private static final String LOGIN_FAILED = "login.failed";

    private final AccountStore store;
    private final Tokens tokens;
    private final Issuers issuers;
    private final boolean openWithoutAccounts;
    private final AuditLog audit;
    private final String auditRoom;
    private final Clock clock;
    private final Logins logins;
    private final AccountChanges changes;
    private final AccountIdentity guest;
    private volatile Directory directory;
    private volatile Namespaces namespaces = Namespaces.NONE;

    /**
     * Reads the accounts.
     *
     * @param adminKey a key with all rights that is not stored
     * @param auditRoom only administrators may read it
     * @param openWithoutAccounts whether clients may do everything as long as there are no accounts
     */
    public Accounts(
            AccountStore store,
            Tokens tokens,
            Optional<String> adminKey,
            boolean openWithoutAccounts,
            AuditLog audit,
            String auditRoom,
            Clock clock,
            SecureRandom random) {
        this.auditRoom = auditRoom;
        this.store = store;
        this.tokens = tokens;
        this.issuers = new Issuers(adminKey);
        this.openWithoutAccounts = openWithoutAccounts && adminKey.isEmpty();
        this.audit = audit;
        this.clock = clock;
        this.logins = new Logins(random);
        this.changes = new AccountChanges(this, audit, clock, random);
        this.guest = identity(new Client("", "", Issuers.GUEST, 0), this::rightsOfGuests);
        synchronized (this) {
            // A change in between waits until all records are read.
            store.onChange(this::reload);
            this.directory = new Directory(store.all());
        }
    }

    /** Takes the names that these namespaces guard out of the rights of clients. Called before the first client arrives. */
    public void guardBy(Namespaces configured) {
        namespaces = configured;
    }

    /** The accounts at this moment. */
    public Directory directory() {
        return directory;
    }

    /** Changes the accounts. */
    public AccountChanges changes() {
        return changes;
    }

    AccountStore store() {
        return store;
    }

    Issuers issuers() {
        return issuers;
    }

    Tokens tokens() {
        return tokens;
    }

    /** Calls back when {@link Directory#isClosed} becomes true. */
    public void onClosed(Runnable listener) {
        store.onChange(record -> {
            if (record.equals(Directory.CLOSED) && directory.isClosed()) {
                listener.run();
            }
        });
    }

    Logins logins() {
        return logins;
    }

    /** Reloads a changed record. */
    private void reload(String record) {
        if (!Directory.isAccount(record) && !record.equals(Directory.CLOSED)) {
            return;
        }
        synchronized (this) {
            directory = directory.with(record, store.find(record));
        }
        logins.forget(Directory.nameOf(record));
    }

    /** Whether a client can authenticate. */
    public boolean exist() {
        return issuers.hasAdminKey() || !directory.isEmpty();
    }

    private AccountIdentity identity(Client client, Function<Directory, @Nullable Rights> rights) {
        Function<Directory, @Nullable Rights> visible = now -> {
            Rights all = rights.apply(now);
            return all == null ? null : all.withoutRoom(auditRoom).guardedBy(namespaces, client.hasAccount());
        };
        return new AccountIdentity(client, this::directory, visible, clock, audit);
    }

    @Override
    public Identity guest() {
        return guest;
    }

    private @Nullable Rights rightsOfGuests(Directory now) {
        return openWithoutAccounts && now.isEmpty() && !now.isClosed() ? Rights.ALL : null;
    }

    @Override
    public Identity bearer(String credential, String address) {
        try {
            Identity client = client(credential, address);
            if (client.isValid()) {
                return client;
            }
            throw new SynapException(ErrorCode.WRONG_CREDENTIALS, "the key or token is no longer valid");
        } catch (SynapException refused) {
            audit.record(LOGIN_FAILED, "", address, Map.of("reason", String.valueOf(refused.getMessage())));
            throw refused;
        }
    }

    private Identity client(String credential, String address) {
        if (issuers.isAdminKey(credential)) {
            return identity(new Client("key:admin", "", issuers.ofAdminKey(), 0), now -> Rights.ALL);
        }
        ApiKey key = directory.keyByHash(Hashes.sha256(credential));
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

    private Identity client(Tokens.Claims claims) {
        Rights own = Rights.of(claims.grants(), claims.subject());
        if (claims.issuer().isEmpty()) {
            return identity(new Client(claims.subject(), "", "", claims.acceptedMillis()), now -> own);
        }
        boolean session = claims.grants().isEmpty();
        String issuingUser = Issuers.userOf(claims.issuer());
        Client client = session
                ? new Client(claims.subject(), issuingUser, claims.issuer(), claims.acceptedMillis())
                : new Client(
                        claims.subject(),
                        "",
                        "",
                        claims.acceptedMillis(),
                        !claims.subject().equals(issuingUser));
        return identity(client, now -> {
            Rights all = claims.issuer().equals(Issuers.GUEST)
                    ? rightsOfGuests(now)
                    : issuers.rightsOf(claims.issuer(), now, clock.millis());
            return all == null || session ? all : own.within(all);
        });
    }

    @Override
    public @Nullable Identity known(String user, String password, String address) {
        User account = directory.user(user);
        return account != null && account.enabled() && logins.isKnown(account, password) ? identity(account) : null;
    }

    @Override
    public CompletionStage<Identity> login(String user, String password, String address) {
        return logins.run(address, () -> {
            // Of many requests that have waited for the same password, only the first one is slow.
            Identity known = known(user, password, address);
            return known == null ? verify(user, password, address) : known;
        });
    }

    /** Whether a password that is not a user's has this hash. It waits with the logins. */
    public CompletionStage<Boolean> matches(String hash, String password, String address) {
        return logins.run(address, () -> PasswordHash.matches(hash, password));
    }

    private Identity verify(String name, String password, String address) {
        User user = directory.user(name);
        if (user == null || !user.enabled() || user.password().isEmpty()) {
            Logins.verifyNothing(password);
        } else if (logins.verify(user, password)) {
            audit.record("login.succeeded", name, address, Map.of());
            return identity(user);
        }
        audit.record(LOGIN_FAILED, name, address, Map.of());
        throw new SynapException(ErrorCode.WRONG_CREDENTIALS);
    }

    /** A client that has logged in; until the password changes, like a session's token. */
    private Identity identity(User user) {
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
    public String newSession(Identity user, String address, long seconds) {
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
    public String newToken(Identity issuer, String address, String subject, List<Grant> grants, long seconds) {
        if (grants.isEmpty()) {
            throw new SynapException(ErrorCode.INVALID_ARGUMENT, "a token needs grants");
        }
        if (directory.user(subject) != null
                && !subject.equals(accountOf(issuer))
                && !issuer.rights().allowAll(Domain.ADMIN, Permission.ADMIN)) {
            throw new SynapException(
                    ErrorCode.NO_PERMISSION,
                    "only administrators issue tokens in the name of another user of the server");
        }
        return sign(issuer, address, subject, grants, seconds);
    }

    private String sign(Identity issuer, String address, String subject, List<Grant> grants, long seconds) {
        String account =
                issuer instanceof AccountIdentity known ? known.client().issuer() : "";
        // A client in the server's process needs no account.
        if (account.isEmpty() && !issuer.equals(Identity.OPEN)) {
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
    public static String accountOf(Identity client) {
        return client instanceof AccountIdentity known ? known.client().account() : "";
    }

    @Override
    public void close() {
        logins.close();
    }
}
