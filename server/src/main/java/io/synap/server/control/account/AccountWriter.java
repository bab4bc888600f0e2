package io.synap.server.control.account;

import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.text.SpellingSuggester;
import io.synap.server.control.account.AccountStore.Stored;
import io.synap.server.core.security.AuditLog;
import io.synap.server.core.security.Authenticator;
import io.synap.server.core.security.CidrRange;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.security.PermissionGrant;
import io.synap.server.core.value.JsonObjectReader;
import java.security.SecureRandom;
import java.time.Clock;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Creates, changes and removes accounts. Thread-safe. The permission of the author is checked when a change is applied.
 *
 * <p>Changes are made one after the other, so that an administrator always remains. Each completes when it is stored and in
 * effect for all clients. Errors are UNAUTHENTICATED, NO_PERMISSION,
 * LAST_ADMINISTRATOR, ACCOUNT_NOT_FOUND, ACCOUNT_EXISTS, INVALID_ARGUMENT, OVERLOADED and
 * those of {@link AccountStore#write}.
 */
public final class AccountWriter {
    private static final int NAME_CHARS_MAX = 128;
    private static final int PASSWORD_CHARS_MIN = 8;
    private static final int PASSWORD_CHARS_MAX = 1024;
    private static final int WAITING_MAX = 1_000;

    /** The attempt limit for a change that conflicts with those of other shard groups. */
    private static final int ATTEMPTS_MAX = 8;
    /** Lets people and secret scanners recognise a key. */
    private static final String KEY_PREFIX = "synap_";

    private static final int KEY_ID_CHARS = 12;

    /** For a change that only administrators may make. */
    private static final String NO_OWNER = "";

    /** Who changes an account. The user and the address are for the audit log. */
    public record Author(String user, String address, ClientIdentity client) {
        public static Author of(ClientIdentity client, String address) {
            return new Author(client.user(), address, client);
        }

        /** Refuses unless the client is an administrator, or has logged in as this user. */
        void requireOwn(String owner) {
            if (!client.isValid()) {
                throw client.refusal();
            }
            boolean isOwner = !owner.isEmpty() && owner.equals(AccountAuthenticator.accountOf(client));
            if (!isOwner && !client.rights().allowAll(PermissionDomain.ADMIN, Permission.ADMIN)) {
                throw new SynapException(
                        ErrorCode.NO_PERMISSION, "only an administrator may do that, or the user itself after a login");
            }
        }
    }

    /**
     * The parameters of a new {@link ApiKey}.
     *
     * @param seconds its lifetime; 0 if it does not expire
     */
    public record NewKey(
            String name, String user, List<PermissionGrant> grants, List<CidrRange> networks, long seconds) {}

    /** A key with its secret, which is not stored. */
    public record CreatedKey(ApiKey key, String secret) {}

    private final AccountAuthenticator accounts;
    private final AuditLog audit;
    private final Clock clock;
    private final SecureRandom random;
    /** Guarded by this. */
    private CompletionStage<?> last = CompletableFuture.completedStage(null);

    private int waiting;

    /** Null outside a cluster. */
    private volatile @Nullable ShardGroupAccountSync accountSync;

    AccountWriter(AccountAuthenticator accounts, AuditLog audit, Clock clock, SecureRandom random) {
        this.accounts = accounts;
        this.audit = audit;
        this.clock = clock;
        this.random = random;
    }

    /**
     * Creates a user.
     *
     * @param password empty for a user who cannot log in with a password
     */
    public CompletionStage<User> createUser(
            Author by, String name, String password, List<String> roles, List<PermissionGrant> grants) {
        return hashed(password)
                .thenCompose(hash -> inOrder(by, NO_OWNER, () -> {
                    checkUser(name);
                    if (accounts.directory().user(name) != null) {
                        throw new SynapException(ErrorCode.ACCOUNT_EXISTS, "the user '" + name + "' exists");
                    }
                    return write(by, "user.created", new User(name, hash, true, roles, grants, clock.millis()));
                }));
    }

    /**
     * Changes a user, or creates a disabled one without rights first if there is none.
     *
     * @param password the new password; empty to leave it
     */
    public CompletionStage<User> putUser(Author by, String name, String password, UnaryOperator<User> change) {
        return hashed(password)
                .thenCompose(hash -> inOrder(by, NO_OWNER, () -> {
                    User present = accounts.directory().user(name);
                    if (present == null) {
                        checkUser(name);
                    }
                    User user =
                            present == null ? new User(name, "", false, List.of(), List.of(), clock.millis()) : present;
                    return write(
                            by,
                            present == null ? "user.created" : "user.changed",
                            change.apply(hash.isEmpty() ? user : user.withPassword(hash)));
                }));
    }

    /** Fails with WRONG_CREDENTIALS if this is not the password of a user. */
    public CompletionStage<Void> requirePassword(String name, String password) {
        User user = user(name);
        return accounts.logins().run(() -> {
            if (user.password().isEmpty() || !accounts.logins().verify(user, password)) {
                throw new SynapException(ErrorCode.WRONG_CREDENTIALS, "the user has another password");
            }
            return null;
        });
    }

    /** Replaces the password of a user. */
    public CompletionStage<User> setPassword(Author by, String name, String password) {
        return setPasswordAs(ClientIdentity.SERVER, by, name, password);
    }

    /** @param login must still be valid at the change, which would otherwise undo a reset of the password */
    private CompletionStage<User> setPasswordAs(ClientIdentity login, Author by, String name, String password) {
        if (password.isEmpty()) {
            throw JsonObjectReader.invalid("the password is empty");
        }
        return hashed(password)
                .thenCompose(hash -> inOrder(by, name, () -> {
                    User user = user(name);
                    if (!login.isValid()) {
                        throw new SynapException(ErrorCode.WRONG_CREDENTIALS);
                    }
                    return write(by, "user.password_changed", user.withPassword(hash));
                }));
    }

    /** Replaces the password of a user who knows the present one; fails with WRONG_CREDENTIALS otherwise. */
    public CompletionStage<User> setPassword(Author by, String name, String present, String password) {
        return accounts.login(name, present, by.address())
                .thenCompose(login -> setPasswordAs(login, by, name, password));
    }

    public CompletionStage<User> setEnabled(Author by, String name, boolean enabled) {
        return changeUser(by, enabled ? "user.enabled" : "user.disabled", name, user -> user.withEnabled(enabled));
    }

    /** Replaces the roles and the own grants of a user. */
    public CompletionStage<User> setRights(Author by, String name, List<String> roles, List<PermissionGrant> grants) {
        return changeRights(by, name, _ -> roles, _ -> grants);
    }

    /** Changes the roles and the own grants of a user, each by a function of the present ones. */
    public CompletionStage<User> changeRights(
            Author by, String name, UnaryOperator<List<String>> roles, UnaryOperator<List<PermissionGrant>> grants) {
        return changeUser(
                by,
                "user.rights_changed",
                name,
                user -> user.withRights(roles.apply(user.roles()), grants.apply(user.grants())));
    }

    private CompletionStage<User> changeUser(Author by, String event, String name, UnaryOperator<User> change) {
        return inOrder(by, NO_OWNER, () -> write(by, event, change.apply(user(name))));
    }

    private User user(String name) {
        User user = accounts.directory().user(name);
        if (user == null) {
            throw new SynapException(
                    ErrorCode.ACCOUNT_NOT_FOUND, "there is no user '" + JsonObjectReader.shorten(name) + "'");
        }
        return user;
    }

    /** Removes a user with all keys that belong to it. */
    public CompletionStage<Void> removeUser(Author by, String name) {
        return inOrder(by, NO_OWNER, () -> {
            User user = user(name);
            ensureAdministrator(AccountDirectory.record(user), null);
            CompletionStage<Void> removed = CompletableFuture.completedStage(null);
            for (ApiKey key : accounts.directory().keys()) {
                if (key.user().equals(name)) {
                    removed = removed.thenCompose(_ -> remove(AccountDirectory.record(key)));
                }
            }
            return removed.thenCompose(_ -> remove(AccountDirectory.record(user)))
                    .thenRun(() -> record(by, "user.removed", Map.of("name", name)));
        });
    }

    /** Creates an API key. */
    public CompletionStage<CreatedKey> createKey(Author by, NewKey wanted) {
        checkName(wanted.name());
        String secret = KEY_PREFIX + SecretFile.random(random);
        String hash = SecretHashes.sha256(secret);
        long now = clock.millis();
        ApiKey key = new ApiKey(
                hash.substring(0, KEY_ID_CHARS),
                wanted.name(),
                wanted.user(),
                hash,
                wanted.grants(),
                wanted.networks(),
                now,
                wanted.seconds() == 0 ? 0 : now + TimeUnit.SECONDS.toMillis(wanted.seconds()));
        return inOrder(by, key.user(), () -> {
            if (!key.user().isEmpty()) {
                var _ = user(key.user());
            } else if (key.grants().isEmpty()) {
                throw JsonObjectReader.invalid("a key that belongs to no user needs permissions");
            }
            return write(AccountDirectory.record(key), AccountJson.of(key)).thenApply(_ -> {
                record(by, "key.created", Map.of("id", key.id(), "name", key.name(), "owner", key.user()));
                return new CreatedKey(key, secret);
            });
        });
    }

    public CompletionStage<Void> removeKey(Author by, String id) {
        return inOrder(() -> {
            ApiKey key = accounts.directory().key(id);
            if (key == null) {
                throw new SynapException(
                        ErrorCode.ACCOUNT_NOT_FOUND, "there is no key '" + JsonObjectReader.shorten(id) + "'");
            }
            by.requireOwn(key.user());
            return remove(AccountDirectory.record(key))
                    .thenRun(() -> record(by, "key.removed", Map.of("id", id, "name", key.name())));
        });
    }

    /** Creates or replaces a role. */
    public CompletionStage<UserRole> putRole(Author by, String name, List<PermissionGrant> grants) {
        checkName(name);
        checkOwn(name);
        UserRole role = new UserRole(name, grants);
        return inOrder(
                by,
                NO_OWNER,
                () -> write(AccountDirectory.record(role), AccountJson.of(role)).thenApply(_ -> {
                    record(by, "role.changed", Map.of("name", name));
                    return role;
                }));
    }

    /** Removes a role that no user has. */
    public CompletionStage<Void> removeRole(Author by, String name) {
        checkOwn(name);
        return inOrder(by, NO_OWNER, () -> {
            UserRole role = accounts.directory().role(name);
            if (role == null) {
                throw new SynapException(
                        ErrorCode.ACCOUNT_NOT_FOUND, "there is no role '" + JsonObjectReader.shorten(name) + "'");
            }
            for (User user : accounts.directory().users()) {
                if (user.roles().contains(name)) {
                    throw JsonObjectReader.invalid(
                            "the user '" + user.name() + "' has the role '" + name + "'; change that first");
                }
            }
            return remove(AccountDirectory.record(role))
                    .thenRun(() -> record(by, "role.removed", Map.of("name", name)));
        });
    }

    private static void checkOwn(String role) {
        if (UserRole.BUILT_IN.containsKey(role)) {
            throw JsonObjectReader.invalid("the role '" + role + "' is built in and cannot be changed");
        }
    }

    private static void checkUser(String name) {
        checkName(name);
        if (name.equals(Authenticator.DEFAULT_USER)) {
            throw JsonObjectReader.invalid(
                    "the user 'default' stands for clients with an API key; choose another name");
        }
    }

    private static void checkName(String name) {
        if (name.isEmpty()
                || name.length() > NAME_CHARS_MAX
                || name.chars().anyMatch(each -> each == ':' || Character.isISOControl(each))) {
            throw JsonObjectReader.invalid(
                    "a name has 1 to " + NAME_CHARS_MAX + " characters, without ':' and control characters");
        }
    }

    /** The hash of a password, from the thread for logins; empty for an empty one. */
    public CompletionStage<String> hashed(String password) {
        if (password.isEmpty()) {
            return CompletableFuture.completedStage("");
        }
        if (password.length() < PASSWORD_CHARS_MIN || password.length() > PASSWORD_CHARS_MAX) {
            throw JsonObjectReader.invalid(
                    "a password has " + PASSWORD_CHARS_MIN + " to " + PASSWORD_CHARS_MAX + " characters");
        }
        return accounts.logins().run(() -> PasswordHash.of(password, random));
    }

    private CompletionStage<User> write(Author by, String event, User user) {
        for (String role : user.roles()) {
            if (accounts.directory().role(role) == null) {
                List<String> known = accounts.directory().roles().stream()
                        .map(UserRole::name)
                        .toList();
                throw JsonObjectReader.invalid("there is no role '" + JsonObjectReader.shorten(role) + "'; nearest are "
                        + SpellingSuggester.to(role, known));
            }
        }
        return write(AccountDirectory.record(user), AccountJson.of(user)).thenApply(_ -> {
            record(by, event, Map.of("name", user.name()));
            return user;
        });
    }

    private CompletionStage<Void> write(String record, String json) {
        ensureAdministrator(record, json);
        return store(record, json);
    }

    private CompletionStage<Void> remove(String record) {
        return store(record, null);
    }

    private CompletionStage<Void> store(String record, @Nullable String json) {
        ShardGroupAccountSync first = accountSync;
        return first != null && first.follows()
                ? first.write(record, json)
                : accounts.store().write(record, accounts.directory().version(record), json);
    }

    void syncWith(ShardGroupAccountSync ofCluster) {
        accountSync = ofCluster;
    }

    /** Copies the accounts of the first shard group, between two changes. */
    CompletionStage<Boolean> refresh() {
        return inOrder(() -> CompletableFuture.completedStage(true));
    }

    /** Stores what another group has checked against the accounts with this digest; fails with VERSION_MISMATCH if they have changed. */
    CompletionStage<Void> applyForwarded(long digest, String record, @Nullable String json) {
        return inOrder(() -> {
            if (accounts.directory().digest() != digest) {
                throw new SynapException(ErrorCode.VERSION_MISMATCH, "other requests change the accounts; retry later");
            }
            return store(record, json);
        });
    }

    /** Refuses a change after which nobody could administer the server. */
    private void ensureAdministrator(String record, @Nullable String json) {
        AccountDirectory now = accounts.directory();
        Stored stored = json == null ? null : new Stored(now.version(record), json);
        AccountDirectory after = now.with(record, stored);
        if ((after.isEmpty() && now.isEmpty())
                || after.hasAdministrator()
                || accounts.issuers().hasAdminKey()) {
            return;
        }
        throw new SynapException(
                ErrorCode.LAST_ADMINISTRATOR,
                now.isEmpty()
                        ? "the first account must be a user with a password and the role " + UserRole.ADMIN
                        : ErrorCode.LAST_ADMINISTRATOR.message());
    }

    private void record(Author by, String event, Map<String, String> details) {
        audit.record(event, by.user(), by.address(), new HashMap<>(details));
    }

    /** An earlier change can revoke the permission of the author, who could otherwise restore it with this one. */
    private <T> CompletionStage<T> inOrder(Author by, String owner, Supplier<CompletionStage<T>> change) {
        return inOrder(() -> {
            by.requireOwn(owner);
            return change.get();
        });
    }

    /** Starts a change after the previous one has completed. */
    private synchronized <T> CompletionStage<T> inOrder(Supplier<CompletionStage<T>> change) {
        if (waiting >= WAITING_MAX) {
            return CompletableFuture.failedFuture(new SynapException(ErrorCode.OVERLOADED));
        }
        waiting++;
        CompletionStage<T> next = last.handle((_, _) -> change).thenCompose(each -> attempt(each, 1));
        last = next.whenComplete((_, _) -> done());
        return next;
    }

    private <T> CompletionStage<T> attempt(Supplier<CompletionStage<T>> change, int number) {
        ShardGroupAccountSync first = accountSync;
        if (first == null || !first.follows()) {
            return change.get();
        }
        return first.refresh().thenCompose(_ -> change.get()).exceptionallyCompose(failed -> {
            boolean overtaken =
                    failed.getCause() instanceof SynapException known && known.code() == ErrorCode.VERSION_MISMATCH;
            return overtaken && number < ATTEMPTS_MAX
                    ? attempt(change, number + 1)
                    : CompletableFuture.failedStage(failed);
        });
    }

    private synchronized void done() {
        waiting--;
    }
}
