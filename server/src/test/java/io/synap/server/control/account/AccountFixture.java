package io.synap.server.control.account;

import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.control.account.AccountWriter.Author;
import io.synap.server.control.account.AccountWriter.NewKey;
import io.synap.server.core.security.AuditLog;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.security.PermissionGrant;
import io.synap.server.core.topology.RequestEffects;
import java.security.SecureRandom;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;

/** In-memory accounts with a manual clock. */
public final class AccountFixture implements AutoCloseable {
    static final String SECRET = "a secret that the application knows too";
    public static final String PASSWORD = "correct horse";
    static final String HOME = "127.0.0.1";
    public static final Author TEST = new Author("test", HOME, ClientIdentity.SERVER, RequestEffects.NONE);
    static final long TOKEN_SECONDS_MAX = 3600;

    public final SteppedClock clock = new SteppedClock();
    final Queue<String> events = new ConcurrentLinkedQueue<>();
    final InMemoryAccountStore store = new InMemoryAccountStore();
    public final AccountAuthenticator accounts;
    final AccountWriter accountWriter;

    private AccountFixture(Optional<String> adminKey, boolean openWithoutAccounts) {
        AuditLog audit = (type, user, address, details) -> events.add(type + " " + user);
        SecureRandom random = new SecureRandom();
        JwtCodec jwtCodec = new JwtCodec(SECRET, 60, TOKEN_SECONDS_MAX, clock);
        accounts =
                new AccountAuthenticator(store, jwtCodec, adminKey, openWithoutAccounts, audit, "audit", clock, random);
        accountWriter = accounts.writer();
    }

    static AccountFixture open() {
        return new AccountFixture(Optional.empty(), true);
    }

    static AccountFixture of(Optional<String> adminKey, boolean openWithoutAccounts) {
        return new AccountFixture(adminKey, openWithoutAccounts);
    }

    /** With the administrator "root". */
    public static AccountFixture withAdministrator() {
        AccountFixture lab = open();
        lab.user("root", UserRole.ADMIN);
        return lab;
    }

    User user(String name, String... roles) {
        return await(accountWriter.createUser(TEST, name, PASSWORD, List.of(roles), List.of()));
    }

    public User user(String name, PermissionGrant... grants) {
        return await(accountWriter.createUser(TEST, name, PASSWORD, List.of(), List.of(grants)));
    }

    /** Creates an API key that is valid for so many seconds, 0 for ever, and returns its secret. */
    public String key(List<PermissionGrant> grants, long seconds) {
        return await(accountWriter.createKey(TEST, new NewKey("key", "", grants, List.of(), seconds)))
                .secret();
    }

    /** A token that the administrator "root" has issued for a user of an application. */
    public String token(String user) {
        return tokenFor(user, 60);
    }

    /** As {@link #token}, valid for so many seconds. */
    public String tokenFor(String user, long seconds) {
        return accounts.issueScopedToken(login("root"), HOME, user, granted("*"), seconds);
    }

    /** Every action on the names that match, in all domains; on the server itself only for all names. */
    public static List<PermissionGrant> granted(String names) {
        return Stream.of(PermissionDomain.values())
                .filter(domain -> domain != PermissionDomain.ADMIN || names.equals("*"))
                .filter(domain -> domain != PermissionDomain.SESSIONS)
                .map(domain -> grant(domain.text() + ":" + names, "read", "write", "configure"))
                .toList();
    }

    ClientIdentity login(String user) {
        return login(user, PASSWORD);
    }

    ClientIdentity login(String user, String password) {
        return await(accounts.login(user, password, HOME));
    }

    public static PermissionGrant grant(String resource, String... actions) {
        return PermissionGrant.of(resource, List.of(actions));
    }

    static boolean mayRead(ClientIdentity client) {
        return client.permissions().allowsAll(PermissionDomain.KV, Permission.READ);
    }

    static boolean mayWrite(ClientIdentity client) {
        return client.permissions().allowsAll(PermissionDomain.KV, Permission.WRITE);
    }

    static <T> T await(CompletionStage<T> stage) {
        try {
            return stage.toCompletableFuture().join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof SynapException known ? known : e;
        }
    }

    /** The error of a call. */
    static ErrorCode errorOf(ThrowingCallable call) {
        return assertThatExceptionOfType(SynapException.class)
                .isThrownBy(call)
                .actual()
                .code();
    }

    /** Authenticates a key or token, which needs no fetch here. */
    public ClientIdentity bearer(String credential, String address) {
        return Objects.requireNonNull(accounts.bearer(credential, address));
    }

    @Override
    public void close() {
        accounts.close();
    }
}
