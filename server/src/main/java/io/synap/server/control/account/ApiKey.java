package io.synap.server.control.account;

import io.synap.server.core.security.CidrRange;
import io.synap.server.core.security.PermissionGrant;
import java.util.List;

/**
 * A key with which a program connects. Immutable.
 *
 * @param name describes the key; need not be unique
 * @param user the owner, whose rights limit those of the key; empty if the key belongs to no user
 * @param hash the SHA-256 of the secret, in hexadecimal
 * @param grants what the key may do; if empty, everything that its owner may do
 * @param networks from where it may be used; if empty, from everywhere
 * @param expiresMillis since 1970; 0 if it does not expire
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

    /** Whether a client with this address may use it. */
    boolean allows(String address) {
        return networks.isEmpty() || networks.stream().anyMatch(network -> network.contains(address));
    }

    boolean isExpired(long nowMillis) {
        return expiresMillis != 0 && nowMillis >= expiresMillis;
    }
}
