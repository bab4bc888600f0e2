package io.synap.server.control.account;

import io.synap.server.core.security.CidrRange;
import io.synap.server.core.security.PermissionGrant;
import java.util.List;

/**
 * An API key. Immutable.
 *
 * @param name describes the key; need not be unique
 * @param user the owner, whose permissions limit those of the key; empty if the key has no owner
 * @param hash the SHA-256 of the secret, in hexadecimal
 * @param grants the key's permissions; if empty, all those of its owner
 * @param networks the networks from which the key may be used; if empty, any
 * @param expiresMillis the expiry time in epoch milliseconds; 0 for none
 */
public record ApiKey(
        String id,
        String name,
        String user,
        String hash,
        List<PermissionGrant> grants,
        List<CidrRange> networks,
        long createdMillis,
        long expiresMillis) {
    public ApiKey {
        grants = List.copyOf(grants);
        networks = List.copyOf(networks);
    }

    /** Whether a client with this address may use the key. */
    boolean allows(String address) {
        return networks.isEmpty() || networks.stream().anyMatch(network -> network.contains(address));
    }

    boolean isExpired(long nowMillis) {
        return expiresMillis != 0 && nowMillis >= expiresMillis;
    }
}
