package io.synap.server.control.account;

import io.synap.extension.command.Grantor;
import io.synap.server.core.security.EffectivePermissions;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Builds and validates the issuer IDs in tokens, of the form {@code kind/fingerprint/name}. They invalidate a token
 * when its issuer is removed or disabled, or changes its password. Thread-safe.
 */
final class TokenIssuers {
    /** The issuer ID of unauthenticated clients on a server without accounts. */
    static final String GUEST = "guest";

    private static final String USER = "user";
    private static final String KEY = "key";
    private static final String ADMIN_KEY = "admin";
    private static final int PARTS = 3;
    private static final String KEY_NAME_PREFIX = "key:";

    /** The SHA-256 of the administrator's key; empty if there is none. */
    private final String adminHash;

    TokenIssuers(Optional<String> adminKey) {
        adminHash = adminKey.map(SecretHashes::sha256).orElse("");
    }

    boolean hasAdminKey() {
        return !adminHash.isEmpty();
    }

    boolean isAdminKey(String credential) {
        return hasAdminKey() && SecretHashes.areEqual(adminHash, SecretHashes.sha256(credential));
    }

    String adminKeyIssuerId() {
        return String.join("/", ADMIN_KEY, SecretHashes.fingerprint(adminHash), "");
    }

    static boolean isAdminKeyIssuer(String issuer) {
        return issuer.startsWith(ADMIN_KEY + "/");
    }

    String issuerId(ApiKey key) {
        return String.join("/", KEY, SecretHashes.fingerprint(key.hash()), key.id());
    }

    String issuerId(User user) {
        return String.join("/", USER, SecretHashes.fingerprint(user.password()), user.name());
    }

    /** Returns the user's name, {@code key:ID}, {@code key:admin} or {@link #GUEST}. */
    static String displayName(String issuer) {
        String[] parts = issuer.split("/", PARTS);
        String name = parts[parts.length - 1];
        return switch (parts[0]) {
            case ADMIN_KEY -> KEY_NAME_PREFIX + ADMIN_KEY;
            case KEY -> KEY_NAME_PREFIX + name;
            default -> name;
        };
    }

    /** Returns the {@link #displayName}, or an empty string if the issuer is no account of this server. */
    static String accountOf(String issuer) {
        return issuer.split("/", PARTS).length == PARTS ? displayName(issuer) : "";
    }

    /** Like {@link #displayName}, but the key of a user yields that user, who can create any number of keys. */
    static String ownerOf(String issuer, AccountDirectory directory) {
        String account = accountOf(issuer);
        if (account.isEmpty()) {
            // No user has a colon in its name.
            return ":" + issuer;
        }
        ApiKey key = keyOf(issuer, directory);
        return key == null || key.user().isEmpty() ? account : key.user();
    }

    private static @Nullable ApiKey keyOf(String issuer, AccountDirectory directory) {
        String[] parts = issuer.split("/", PARTS);
        return parts.length == PARTS && parts[0].equals(KEY) ? directory.key(parts[2]) : null;
    }

    /**
     * The permissions of a grantor's account; null if it is no longer valid. Unlike a token, a grantor outlasts a change
     * of its password.
     */
    @Nullable
    EffectivePermissions permissionsOf(Grantor grantor, AccountDirectory directory, long nowMillis) {
        String account = grantor.account();
        if (account.isEmpty() || (account.equals(KEY_NAME_PREFIX + ADMIN_KEY) && hasAdminKey())) {
            return EffectivePermissions.ALL;
        }
        if (account.startsWith(KEY_NAME_PREFIX)) {
            ApiKey key = directory.key(account.substring(KEY_NAME_PREFIX.length()));
            return key == null || key.isExpired(nowMillis) ? null : directory.permissionsOf(key);
        }
        User user = directory.user(account);
        return user != null && user.enabled() && user.createdMillis() <= grantor.createdMs()
                ? directory.permissionsOf(user)
                : null;
    }

    /** Returns the issuer's user name, or an empty string if the issuer is not a user. */
    static String userOf(String issuer) {
        String[] parts = issuer.split("/", PARTS);
        return parts.length == PARTS && parts[0].equals(USER) ? parts[2] : "";
    }

    /**
     * Returns the expiry time of an issuing API key in epoch milliseconds, or {@link Long#MAX_VALUE} if the issuer is
     * not an expiring key.
     */
    static long expiresMillis(String issuer, AccountDirectory directory) {
        ApiKey key = keyOf(issuer, directory);
        return key == null || key.expiresMillis() == 0 ? Long.MAX_VALUE : key.expiresMillis();
    }

    /** An issuer's permissions; null if no longer valid. */
    @Nullable
    EffectivePermissions permissionsOf(String issuer, AccountDirectory directory, long nowMillis) {
        String[] parts = issuer.split("/", PARTS);
        if (parts.length < PARTS) {
            return null;
        }
        String name = parts[2];
        return switch (parts[0]) {
            case ADMIN_KEY -> hasAdminKey() && issuer.equals(adminKeyIssuerId()) ? EffectivePermissions.ALL : null;
            case KEY -> {
                ApiKey key = directory.key(name);
                yield key != null && issuer.equals(issuerId(key)) && !key.isExpired(nowMillis)
                        ? directory.permissionsOf(key)
                        : null;
            }
            case USER -> {
                User user = directory.user(name);
                yield user != null && user.enabled() && issuer.equals(issuerId(user))
                        ? directory.permissionsOf(user)
                        : null;
            }
            default -> null;
        };
    }
}
