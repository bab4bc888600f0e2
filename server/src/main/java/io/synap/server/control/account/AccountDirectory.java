package io.synap.server.control.account;

import io.synap.extension.command.Grantor;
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
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * An immutable snapshot of all accounts. Thread-safe. Each change creates a new directory, so an object that caches
 * permissions detects a change by comparing {@link #permissionsVersion}.
 */
public final class AccountDirectory {
    /**
     * The name of a marker record. In a sharded cluster, shard group 1 owns the accounts and the other groups copy
     * them; they store this marker while group 1 requires authentication.
     */
    static final String AUTH_REQUIRED_RECORD = "accounts required";

    private static final String USER_PREFIX = "user/";
    private static final String KEY_PREFIX = "key/";
    private static final String ROLE_PREFIX = "role/";

    private final Map<String, User> users = new HashMap<>();
    private final Map<String, ApiKey> keys = new HashMap<>();
    private final Map<String, ApiKey> keysByHash = new HashMap<>();
    private final Map<String, UserRole> roles = new HashMap<>(UserRole.BUILT_IN);
    /** The version of each record, by record name; used for compare-and-set writes. */
    private final Map<String, Long> versions = new HashMap<>();
    /** The hash of each record, by record name; used to compare accounts with another server. */
    private final Map<String, Long> hashes = new HashMap<>();

    /** The sum of all record hashes. A sum does not depend on order, and can be updated record by record. */
    private long digest;

    private boolean authRequired;

    /** The token revocations, by record name. */
    private final Map<String, TokenRevocation> revocations = new HashMap<>();

    private long permissionsVersion;

    /** The permissions of each user, compiled on first use. */
    private final Map<String, EffectivePermissions> permissionsByUser = new ConcurrentHashMap<>();

    /** Builds a directory from the account records, ignoring all other records. */
    AccountDirectory(Map<String, Stored> records) {
        records.forEach(this::addRecord);
    }

    private AccountDirectory(AccountDirectory original) {
        users.putAll(original.users);
        keys.putAll(original.keys);
        keysByHash.putAll(original.keysByHash);
        roles.putAll(original.roles);
        versions.putAll(original.versions);
        hashes.putAll(original.hashes);
        revocations.putAll(original.revocations);
        digest = original.digest;
        authRequired = original.authRequired;
    }

    /** Returns a copy with one record replaced, or removed if {@code stored} is null. */
    AccountDirectory with(String recordName, @Nullable Stored stored) {
        AccountDirectory copy = new AccountDirectory(this);
        copy.permissionsVersion = permissionsVersion + (isRevocation(recordName) ? 0 : 1);
        copy.removeRecord(recordName);
        if (stored != null) {
            copy.addRecord(recordName, stored);
        }
        return copy;
    }

    static String recordName(User user) {
        return USER_PREFIX + user.name();
    }

    static String recordName(ApiKey key) {
        return KEY_PREFIX + key.id();
    }

    static String recordName(UserRole role) {
        return ROLE_PREFIX + role.name();
    }

    /** The name or the ID of the account in a record. */
    static String nameOf(String recordName) {
        return recordName.substring(recordName.indexOf('/') + 1);
    }

    /** Whether a record with this name holds an account or a token revocation. */
    static boolean isAccount(String recordName) {
        return recordName.startsWith(USER_PREFIX)
                || recordName.startsWith(KEY_PREFIX)
                || recordName.startsWith(ROLE_PREFIX)
                || isRevocation(recordName);
    }

    private static boolean isRevocation(String recordName) {
        return recordName.startsWith(TokenRevocation.RECORD_PREFIX);
    }

    /** Counts the changes except revocations, which must not make every connection compile its permissions again. */
    long permissionsVersion() {
        return permissionsVersion;
    }

    Map<String, TokenRevocation> revocations() {
        return Collections.unmodifiableMap(revocations);
    }

    @Nullable
    TokenRevocation revocation(String recordName) {
        return revocations.get(recordName);
    }

    /** Returns the time of a user's last revocation, or 0 if there is none. */
    long lastRevocationMillis(String recordName) {
        TokenRevocation last = revocations.get(recordName);
        return last == null ? 0 : last.issuedUntilMillis();
    }

    /** Counts the unexpired revocations with these names. */
    long countRevocations(Predicate<String> isCounted, long nowMillis) {
        return revocations.entrySet().stream()
                .filter(entry -> entry.getValue().expiresMillis() > nowMillis && isCounted.test(entry.getKey()))
                .count();
    }

    /** Whether a grantor was disconnected after it has lent its access, or a deleted record may have said so. */
    boolean isDisconnected(Grantor grantor) {
        if (grantor.revocation().isEmpty()) {
            return false;
        }
        TokenRevocation last = revocations.get(grantor.revocation());
        if (last != null) {
            return last.issuedUntilMillis() > grantor.revokedMs();
        }
        long mark = lastRevocationMillis(TokenRevocation.markName(grantor.revocation()));
        return mark > grantor.revokedMs() && mark + IssuerClockSkew.MILLIS_MAX >= grantor.issuedMs();
    }

    private void addRecord(String recordName, Stored stored) {
        String name = nameOf(recordName);
        if (recordName.startsWith(USER_PREFIX)) {
            users.put(name, AccountJson.decodeUser(name, stored.json()));
        } else if (recordName.startsWith(KEY_PREFIX)) {
            ApiKey key = AccountJson.decodeKey(name, stored.json());
            keys.put(name, key);
            keysByHash.put(key.hash(), key);
        } else if (recordName.startsWith(ROLE_PREFIX)) {
            roles.put(name, AccountJson.decodeRole(name, stored.json()));
        } else if (isRevocation(recordName)) {
            revocations.put(recordName, AccountJson.decodeRevocation(stored.json()));
        } else {
            authRequired |= recordName.equals(AUTH_REQUIRED_RECORD);
            return;
        }
        versions.put(recordName, stored.version());
        long hash = hash(recordName, stored.json());
        hashes.put(recordName, hash);
        digest += hash;
    }

    private void removeRecord(String recordName) {
        String name = nameOf(recordName);
        if (recordName.startsWith(USER_PREFIX)) {
            users.remove(name);
        } else if (recordName.startsWith(KEY_PREFIX)) {
            ApiKey key = keys.remove(name);
            if (key != null) {
                keysByHash.remove(key.hash());
            }
        } else if (recordName.equals(AUTH_REQUIRED_RECORD)) {
            authRequired = false;
        } else if (isRevocation(recordName)) {
            revocations.remove(recordName);
        } else {
            roles.remove(name);
        }
        versions.remove(recordName);
        digest -= Objects.requireNonNullElse(hashes.remove(recordName), 0L);
    }

    static long hash(String recordName, String json) {
        return HexFormat.fromHexDigitsToLong(SecretHashes.fingerprint(recordName + "\n" + json));
    }

    Map<String, Long> hashes() {
        return Collections.unmodifiableMap(hashes);
    }

    /** Returns a digest that is equal for directories with the same accounts. */
    long digest() {
        return digest;
    }

    /**
     * Whether {@link #AUTH_REQUIRED_RECORD} is stored: this server holds a copy of shard group 1's accounts, and that
     * group requires authentication.
     */
    public boolean requiresAuth() {
        return authRequired;
    }

    /** Whether there are no users and no API keys. Roles do not count. */
    boolean isEmpty() {
        return users.isEmpty() && keys.isEmpty();
    }

    long version(String recordName) {
        return versions.getOrDefault(recordName, AccountStore.MISSING);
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
    EffectivePermissions permissionsOf(User user) {
        return permissionsByUser.computeIfAbsent(user.name(), name -> EffectivePermissions.of(grantsOf(user), name));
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
    EffectivePermissions permissionsOf(ApiKey key) {
        if (key.user().isEmpty()) {
            return EffectivePermissions.of(key.grants(), "");
        }
        User owner = users.get(key.user());
        if (owner == null || !owner.enabled()) {
            return null;
        }
        EffectivePermissions ownerPermissions = permissionsOf(owner);
        return key.grants().isEmpty()
                ? ownerPermissions
                : EffectivePermissions.of(key.grants(), owner.name()).intersectedWith(ownerPermissions);
    }

    /** Whether any user is an administrator, and can therefore restore the permissions of others. */
    boolean hasAdministrator() {
        return users.values().stream().anyMatch(this::isAdministrator);
    }

    /** Whether a user may administer the server. */
    public boolean isAdministrator(User user) {
        return user.enabled()
                && !user.password().isEmpty()
                && permissionsOf(user).allowsAll(PermissionDomain.ADMIN, Permission.ADMIN);
    }
}
