package io.synap.server.account;

import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.account.AccountChanges.Author;
import io.synap.server.account.AccountChanges.NewKey;
import io.synap.server.security.AuditLog;
import io.synap.server.security.Domain;
import io.synap.server.security.Grant;
import io.synap.server.security.Identity;
import io.synap.server.security.Permission;
import java.security.SecureRandom;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;

/** In-memory accounts with a manual clock. */
public final class AccountLab implements AutoCloseable {
    static final String SECRET = "a secret that the application knows too";
    public static final String PASSWORD = "correct horse";
    static final String HOME = "127.0.0.1";
    static final Author TEST = new Author("test", HOME);
    static final long TOKEN_SECONDS_MAX = 3600;

    public final SteppedClock clock = new SteppedClock();
    final Queue<String> events = new ConcurrentLinkedQueue<>();
    final MemoryAccounts store = new MemoryAccounts();
    public final Accounts accounts;
    final AccountChanges changes;

    private AccountLab(Optional<String> adminKey, boolean openWithoutAccounts) {
        AuditLog audit = (type, user, address, details) -> events.add(type + " " + user);
        SecureRandom random = new SecureRandom();
        Tokens tokens = new Tokens(SECRET, 60, TOKEN_SECONDS_MAX, clock);
        accounts = new Accounts(store, tokens, adminKey, openWithoutAccounts, audit, "audit", clock, random);
        changes = accounts.changes();
    }

    static AccountLab open() {
        return new AccountLab(Optional.empty(), true);
    }

    static AccountLab of(Optional<String> adminKey, boolean openWithoutAccounts) {
        return new AccountLab(adminKey, openWithoutAccounts);
    }

    /** With the administrator "root". */
    public static AccountLab withAdministrator() {
        AccountLab lab = open();
        lab.user("root", Role.ADMIN);
        return lab;
    }

    User user(String name, String... roles) {
        return await(changes.createUser(TEST, name, PASSWORD, List.of(roles), List.of()));
    }

    public User user(String name, Grant... grants) {
        return await(changes.createUser(TEST, name, PASSWORD, List.of(), List.of(grants)));
    }

    /** Creates an API key that is valid for so many seconds, 0 for ever, and returns its secret. */
    public String key(List<Grant> grants, long seconds) {
        return await(changes.createKey(TEST, new NewKey("key", "", grants, List.of(), seconds)))
                .secret();
    }

    /** A token that the administrator "root" has issued for a user of an application. */
    public String token(String user) {
        return tokenFor(user, 60);
    }

    /** As {@link #token}, valid for so many seconds. */
    public String tokenFor(String user, long seconds) {
        return accounts.newToken(login("root"), HOME, user, granted("*"), seconds);
    }

    /** Every action on the names that match, in all domains; on the server itself only for all names. */
    public static List<Grant> granted(String names) {
        return Stream.of(Domain.values())
                .filter(domain -> domain != Domain.ADMIN || names.equals("*"))
                .map(domain -> grant(domain.text() + ":" + names, "read", "write", "configure"))
                .toList();
    }

    Identity login(String user) {
        return login(user, PASSWORD);
    }

    Identity login(String user, String password) {
        return await(accounts.login(user, password, HOME));
    }

    static Grant grant(String resource, String... actions) {
        return Grant.of(resource, List.of(actions));
    }

    static boolean mayRead(Identity client) {
        return client.rights().allowAll(Domain.KV, Permission.READ);
    }

    static boolean mayWrite(Identity client) {
        return client.rights().allowAll(Domain.KV, Permission.WRITE);
    }

    static <T> T await(CompletionStage<T> stage) {
        try {
            return stage.toCompletableFuture().join();
        } catch (CompletionException failed) {
            throw failed.getCause() instanceof SynapException known ? known : failed;
        }
    }

    /** The error of a call. */
    static ErrorCode errorOf(ThrowingCallable call) {
        return assertThatExceptionOfType(SynapException.class)
                .isThrownBy(call)
                .actual()
                .code();
    }

    @Override
    public void close() {
        accounts.close();
    }
}
