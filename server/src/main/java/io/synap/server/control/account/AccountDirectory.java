package io.synap.server.control.account;

import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.server.control.account.AccountStore.Stored;
import io.synap.server.core.security.EffectivePermissions;
import io.synap.server.core.security.PermissionGrant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * An immutable snapshot of all accounts. Thread-safe. Each change creates a new directory, so an object that caches
 * permissions detects a change by comparing directories.
 */
public final class AccountDirectory {
    /** The record that a further shard group has while the first one asks clients for credentials. */
    static final String CLOSED = "accounts required";

    private static final String USER = "user/";
    private static final String KEY = "key/";
    private static final String ROLE = "role/";

    private final Map<String, User> users = new HashMap<>();
    private final Map<String, ApiKey> keys = new HashMap<>();
    private final Map<String, ApiKey> keysByHash = new HashMap<>();
    private final Map<String, UserRole> roles = new HashMap<>(UserRole.BUILT_IN);
    /** The versions of the records, by their names. */
    private final Map<String, Long> versions = new HashMap<>();
    /** Tell whether another server has the same records. By their names. */
    private final Map<String, Long> hashes = new HashMap<>();

    private long digest;
    private boolean authRequired;

    /** Compiled when they are first needed, by the names of users. */
    private final Map<String, EffectivePermissions> rights = new ConcurrentHashMap<>();

    /** Reads the records whose names are those of accounts. */
    AccountDirectory(Map<String, Stored> records) {
        records.forEach(this::read);
    }

    private AccountDirectory(AccountDirectory before) {
        users.putAll(before.users);
        keys.putAll(before.keys);
        keysByHash.putAll(before.keysByHash);
        roles.putAll(before.roles);
        versions.putAll(before.versions);
        hashes.putAll(before.hashes);
        digest = before.digest;
        authRequired = before.authRequired;
    }

    /** These accounts after one record has changed; null if it was removed. */
    AccountDirectory with(String record, @Nullable Stored stored) {
        AccountDirectory after = new AccountDirectory(this);
        after.forget(record);
        if (stored != null) {
            after.read(record, stored);
        }
        return after;
    }

    static String record(User user) {
        return USER + user.name();
    }

    static String record(ApiKey key) {
        return KEY + key.id();
    }

    static String record(UserRole role) {
        return ROLE + role.name();
    }

    /** The name or the ID of the account in a record. */
    static String nameOf(String record) {
        return record.substring(record.indexOf('/') + 1);
    }

    /** Whether a record with this name holds an account. */
    static boolean isAccount(String record) {
        return record.startsWith(USER) || record.startsWith(KEY) || record.startsWith(ROLE);
    }

    private void read(String record, Stored stored) {
        String name = nameOf(record);
        if (record.startsWith(USER)) {
            users.put(name, AccountJson.user(name, stored.json()));
        } else if (record.startsWith(KEY)) {
            ApiKey key = AccountJson.key(name, stored.json());
            keys.put(name, key);
            keysByHash.put(key.hash(), key);
        } else if (record.startsWith(ROLE)) {
            roles.put(name, AccountJson.role(name, stored.json()));
        } else {
            authRequired |= record.equals(CLOSED);
            return;
        }
        versions.put(record, stored.version());
        long hash = hash(record, stored.json());
        hashes.put(record, hash);
        digest += hash;
    }

    private void forget(String record) {
        String name = nameOf(record);
        if (record.startsWith(USER)) {
            users.remove(name);
        } else if (record.startsWith(KEY)) {
            ApiKey key = keys.remove(name);
            if (key != null) {
                keysByHash.remove(key.hash());
            }
        } else if (record.equals(CLOSED)) {
            authRequired = false;
        } else {
            roles.remove(name);
        }
        versions.remove(record);
        digest -= Objects.requireNonNullElse(hashes.remove(record), 0L);
    }

    static long hash(String record, String json) {
        return HexFormat.fromHexDigitsToLong(SecretHashes.fingerprint(record + "\n" + json));
    }

    Map<String, Long> hashes() {
        return Collections.unmodifiableMap(hashes);
    }

    /** The same for directories with the same accounts. */
    long digest() {
        return digest;
    }

    /** Whether this is a further shard group whose first group asks clients for credentials. */
    public boolean requiresAuth() {
        return authRequired;
    }

    /** Whether nobody has an account. Roles alone are none. */
    boolean isEmpty() {
        return users.isEmpty() && keys.isEmpty();
    }

    long version(String record) {
        return versions.getOrDefault(record, AccountStore.MISSING);
    }

    public @Nullable User user(String name) {
        return users.get(name);
    }

    public @Nullable ApiKey key(String id) {
        return keys.get(id);
    }

    @Nullable
    ApiKey keyByHash(String hash) {
        return keysByHash.get(hash);
    }

    @Nullable
    UserRole role(String name) {
        return roles.get(name);
    }

    public List<User> users() {
        return List.copyOf(users.values());
    }

    public List<ApiKey> keys() {
        return List.copyOf(keys.values());
    }

    public List<UserRole> roles() {
        return List.copyOf(roles.values());
    }

    /** An enabled user's permissions. */
    EffectivePermissions rightsOf(User user) {
        return rights.computeIfAbsent(user.name(), name -> EffectivePermissions.of(grantsOf(user), name));
    }

    /** An enabled user's own grants and those of its roles. */
    public List<PermissionGrant> grantsOf(User user) {
        List<PermissionGrant> grants = new ArrayList<>(user.grants());
        for (String name : user.roles()) {
            UserRole role = roles.get(name);
            if (role != null) {
                grants.addAll(role.grants());
            }
        }
        return grants;
    }

    /** A key's permissions; null if its owner is gone or disabled. */
    @Nullable
    EffectivePermissions rightsOf(ApiKey key) {
        if (key.user().isEmpty()) {
            return EffectivePermissions.of(key.grants(), "");
        }
        User owner = users.get(key.user());
        if (owner == null || !owner.enabled()) {
            return null;
        }
        EffectivePermissions all = rightsOf(owner);
        return key.grants().isEmpty()
                ? all
                : EffectivePermissions.of(key.grants(), owner.name()).within(all);
    }

    /** Whether a user may administer the server, and so restore the rights of others. */
    boolean hasAdministrator() {
        return users.values().stream().anyMatch(this::isAdministrator);
    }

    /** Whether a user may administer the server. */
    public boolean isAdministrator(User user) {
        return user.enabled()
                && !user.password().isEmpty()
                && rightsOf(user).allowAll(PermissionDomain.ADMIN, Permission.ADMIN);
    }
}
