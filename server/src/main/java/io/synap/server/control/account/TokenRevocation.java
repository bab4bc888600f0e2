package io.synap.server.control.account;

import io.synap.server.core.security.TokenClaims;

/**
 * Revokes the tokens that one issuer has issued for one user, or one token after a logout. Immutable. Times are epoch milliseconds.
 *
 * @param issuedUntilMillis the time of the revocation; later tokens stay valid
 * @param skewMillis the {@link IssuerClockSkew} on the node that has revoked the tokens
 * @param expiresMillis when the revoked tokens have expired, so that the record can be deleted
 */
record TokenRevocation(long issuedUntilMillis, long skewMillis, long expiresMillis) {
    static final String RECORD_PREFIX = "revocation/";

    /** The existence of such a record revokes one token. */
    private static final String LOGOUT_PREFIX = RECORD_PREFIX + "logout/";

    /** The name is a hash, so that its length is bounded. An issuer ID has no control characters. */
    static String recordName(String issuer, String subject) {
        return RECORD_PREFIX + SecretHashes.sha256(issuer + "\n" + subject);
    }

    static boolean isLogout(String recordName) {
        return recordName.startsWith(LOGOUT_PREFIX);
    }

    /** The common prefix of the logout records of a token's user. */
    static String logoutPrefix(TokenClaims token) {
        return LOGOUT_PREFIX + SecretHashes.fingerprint(token.issuer() + "\n" + token.subject()) + "/";
    }

    static String logoutRecordName(TokenClaims token) {
        return logoutPrefix(token) + token.id();
    }

    /** A token whose signer knew this revocation is later than it, whatever the clocks say. */
    boolean revokes(TokenClaims token, long localSkewMillis, long nowMillis) {
        return token.lastRevocationMillis() < issuedUntilMillis
                && token.issuedMillis() <= issuedUntilMillis + Math.max(skewMillis, localSkewMillis)
                && nowMillis < expiresMillis;
    }
}
