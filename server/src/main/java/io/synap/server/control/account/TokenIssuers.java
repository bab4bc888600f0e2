package io.synap.server.control.account;

import io.synap.server.core.security.EffectivePermissions;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Identifies the accounts that have issued tokens, so that a token becomes invalid when its issuer is removed or
 * disabled, or gets another password. Thread-safe.
 */
final class TokenIssuers {
    /** Clients of a server without accounts. */
    static final String GUEST = "guest";

    private static final String USER = "user";
    private static final String KEY = "key";
    private static final String ADMIN_KEY = "admin";
    private static final int PARTS = 3;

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

    String ofAdminKey() {
        return String.join("/", ADMIN_KEY, SecretHashes.fingerprint(adminHash), "");
    }

    static boolean isOfAdminKey(String issuer) {
        return issuer.startsWith(ADMIN_KEY + "/");
    }

    String of(ApiKey key) {
        return String.join("/", KEY, SecretHashes.fingerprint(key.hash()), key.id());
    }

    String of(User user) {
        return String.join("/", USER, SecretHashes.fingerprint(user.password()), user.name());
    }

    /** The name of an issuer that is a user; empty if it is none. */
    static String userOf(String issuer) {
        String[] parts = issuer.split("/", PARTS);
        return parts.length == PARTS && parts[0].equals(USER) ? parts[2] : "";
    }

    /** When an issuer that is a key expires, since 1970; otherwise {@link Long#MAX_VALUE}. */
    static long expiresMillis(String issuer, AccountDirectory now) {
        String[] parts = issuer.split("/", PARTS);
        ApiKey key = parts.length == PARTS && parts[0].equals(KEY) ? now.key(parts[2]) : null;
        return key == null || key.expiresMillis() == 0 ? Long.MAX_VALUE : key.expiresMillis();
    }

    /** An issuer's permissions; null if no longer valid. */
    @Nullable
    EffectivePermissions rightsOf(String issuer, AccountDirectory now, long nowMillis) {
        String[] parts = issuer.split("/", PARTS);
        if (parts.length < PARTS) {
            return null;
        }
        String name = parts[2];
        return switch (parts[0]) {
            case ADMIN_KEY -> hasAdminKey() && issuer.equals(ofAdminKey()) ? EffectivePermissions.ALL : null;
            case KEY -> {
                ApiKey key = now.key(name);
                yield key != null && issuer.equals(of(key)) && !key.isExpired(nowMillis) ? now.rightsOf(key) : null;
            }
            case USER -> {
                User user = now.user(name);
                yield user != null && user.enabled() && issuer.equals(of(user)) ? now.rightsOf(user) : null;
            }
            default -> null;
        };
    }
}
