package io.synap.server.core.security;

import java.util.List;

/**
 * The claims that identify a verified token. Immutable. Times are epoch milliseconds.
 *
 * @param id distinguishes the token from all others
 * @param issuer the issuer ID of an account, {@link #PROVIDER} or {@link #SECRET}
 * @param issuedMillis 0 if the token does not state it
 * @param expiresMillis without the tolerated clock skew
 * @param acceptedUntilMillis the expiry time plus the tolerated clock skew
 * @param lastRevocationMillis the time of the user's last revocation that the signer knew; 0 for none
 * @param missingClaims what the rules of {@code auth.oidc.grants} have not found in a token of the identity provider
 */
public record TokenClaims(
        String id,
        String issuer,
        String subject,
        long issuedMillis,
        long expiresMillis,
        long acceptedUntilMillis,
        long lastRevocationMillis,
        List<ClaimGrantRules.MissingClaim> missingClaims) {
    /** The issuer of the identity provider's tokens. */
    public static final String PROVIDER = "oidc/default";

    /** The issuer of the tokens that another program has signed with the token secret. */
    public static final String SECRET = "";
}
