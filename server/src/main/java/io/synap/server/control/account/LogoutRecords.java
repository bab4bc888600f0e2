package io.synap.server.control.account;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.security.TokenClaims;

/**
 * Names the records that can revoke one token after a logout, and chooses the one to write. Immutable.
 *
 * <p>A name has the form {@code revocation/logout/QUOTA/USER/TOKEN}. Login tokens share one quota. Any other token
 * counts for the account that has issued it, because that account chooses the user's name.
 */
final class LogoutRecords {
    private static final int PER_USER_MAX = 100;
    private static final int LOGINS_MAX = 5_000;

    /** An account may hold no more of these records than remain free, so it gets at most half of them. */
    private static final int ISSUED_MAX = 20_000;

    private static final String LOGIN_PREFIX = TokenRevocation.LOGOUT_PREFIX + "login/";

    private final TokenClaims token;
    private final String quotaPrefix;
    private final String userPrefix;

    /** Its existence revokes the token. */
    private final String tokenRecord;

    /** Revokes the user's tokens up to the issue time that it holds. */
    private final String userRecord;

    LogoutRecords(TokenClaims token, AccountDirectory directory) {
        this.token = token;
        boolean isLogin = token.subject().equals(TokenIssuers.userOf(token.issuer()));
        quotaPrefix = isLogin
                ? LOGIN_PREFIX
                : TokenRevocation.LOGOUT_PREFIX
                        + SecretHashes.fingerprint(TokenIssuers.ownerOf(token.issuer(), directory)) + "/";
        // The issuer ID of a login changes with the password, which must not renew the user's quota.
        String user = isLogin ? token.subject() : token.issuer() + "\n" + token.subject();
        userPrefix = quotaPrefix + SecretHashes.fingerprint(user) + "/";
        tokenRecord = userPrefix + token.id();
        userRecord = userPrefix + "all";
    }

    boolean isLoggedOut(AccountDirectory directory) {
        TokenRevocation ofUser = directory.revocation(userRecord);
        return directory.revocation(tokenRecord) != null
                || (ofUser != null && token.issuedMillis() <= ofUser.issuedUntilMillis());
    }

    /**
     * Returns the record that a logout writes. At a quota, that is the one that also revokes the user's earlier tokens.
     *
     * @throws SynapException LIMIT_REACHED if that record would exceed the quota of the issuing account
     */
    String chooseRecord(AccountDirectory directory, long nowMillis) {
        long used = directory.countRevocations(name -> name.startsWith(quotaPrefix), nowMillis);
        boolean isLogin = quotaPrefix.equals(LOGIN_PREFIX);
        long limit = isLogin ? LOGINS_MAX : ISSUED_MAX - directory.countRevocations(LogoutRecords::isIssued, nowMillis);
        if (used < limit) {
            long ofUser = directory.countRevocations(name -> name.startsWith(userPrefix), nowMillis);
            return ofUser < PER_USER_MAX ? tokenRecord : userRecord;
        }
        // The number of accounts bounds these records for logins.
        if (isLogin || directory.revocation(userRecord) != null) {
            return userRecord;
        }
        throw new SynapException(
                ErrorCode.LIMIT_REACHED,
                "the token stays valid, because the server already keeps " + used
                        + " logouts for its issuer until their tokens expire; issue tokens with a shorter lifetime");
    }

    private static boolean isIssued(String recordName) {
        return TokenRevocation.isLogout(recordName) && !recordName.startsWith(LOGIN_PREFIX);
    }

    /** Returns the content for the record that {@link #chooseRecord} has chosen. */
    TokenRevocation contentOf(String recordName, AccountDirectory directory, long ttlMillisMax) {
        TokenRevocation last = directory.revocation(recordName);
        long issuedUntil = Math.max(token.issuedMillis(), directory.lastRevocationMillis(recordName));
        long tokensExpire = recordName.equals(userRecord) ? issuedUntil + ttlMillisMax : token.expiresMillis();
        // The skew is tolerated after a token's expiry, and a member's clock can be behind by as much again.
        long expires = tokensExpire + 2 * IssuerClockSkew.MILLIS_MAX;
        return new TokenRevocation(issuedUntil, 0, last == null ? expires : Math.max(expires, last.expiresMillis()));
    }
}
