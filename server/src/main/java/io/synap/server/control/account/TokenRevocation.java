package io.synap.server.control.account;

import io.synap.server.core.security.TokenClaims;

/**
 * Revokes the tokens that one issuer has issued for one user. Immutable. Times are epoch milliseconds.
 *
 * <p>{@link LogoutRecords} and the {@linkplain #markName high-water marks} are stored in the same form.
 *
 * @param issuedUntilMillis the time of the revocation; later tokens stay valid
 * @param skewMillis the {@link IssuerClockSkew} on the node that has revoked the tokens
 * @param expiresMillis when the revoked tokens have expired, so that the record can be deleted
 */
record TokenRevocation(long issuedUntilMillis, long skewMillis, long expiresMillis) {
    static final String RECORD_PREFIX = "revocation/";

    static final String LOGOUT_PREFIX = RECORD_PREFIX + "logout/";

    private static final String MARK_PREFIX = RECORD_PREFIX + "deleted/";

    /** The hexadecimal digits of a record's hash that select one of 4,096 marks. */
    private static final int MARK_DIGITS = 3;

    /** The name is a hash, so that its length is bounded. An issuer ID has no control characters. */
    static String recordName(String issuer, String subject) {
        return RECORD_PREFIX + SecretHashes.sha256(issuer + "\n" + subject);
    }

    static boolean isLogout(String recordName) {
        return recordName.startsWith(LOGOUT_PREFIX);
    }

    static boolean isDisconnect(String recordName) {
        return !isLogout(recordName) && !recordName.startsWith(MARK_PREFIX);
    }

    /**
     * Names the high-water mark of a disconnect. A mark never expires, and holds the latest time of the deleted records
     * whose hashes start alike. With a single mark, a deletion would end the lent access of all users.
     */
    static String markName(String recordName) {
        return MARK_PREFIX + recordName.substring(RECORD_PREFIX.length(), RECORD_PREFIX.length() + MARK_DIGITS);
    }

    /** A token whose signer knew this revocation is later than it, whatever the clocks say. */
    boolean revokes(TokenClaims token, long localSkewMillis, long nowMillis) {
        return token.lastRevocationMillis() < issuedUntilMillis
                && token.issuedMillis() <= issuedUntilMillis + Math.max(skewMillis, localSkewMillis)
                && nowMillis < expiresMillis;
    }
}
