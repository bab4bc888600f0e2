package io.synap.server.control.account;

import io.synap.server.core.security.TokenClaims;

/**
 * Revokes the tokens that one issuer has issued for one user. Immutable. Times are epoch milliseconds.
 *
 * @param issuedUntilMillis later tokens stay valid
 * @param expiresMillis when the revoked tokens have expired, so that the record can be deleted
 */
record TokenRevocation(long issuedUntilMillis, long expiresMillis) {
    static final String RECORD_PREFIX = "revocation/";

    /** The name is a hash, so that its length is bounded. An issuer ID has no control characters. */
    static String recordName(String issuer, String subject) {
        return RECORD_PREFIX + SecretHashes.sha256(issuer + "\n" + subject);
    }

    boolean revokes(TokenClaims token, long nowMillis) {
        return token.issuedMillis() <= issuedUntilMillis && nowMillis < expiresMillis;
    }
}
