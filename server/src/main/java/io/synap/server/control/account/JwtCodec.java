package io.synap.server.control.account;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.security.Authenticator;
import io.synap.server.core.security.PermissionGrant;
import io.synap.server.core.security.TokenClaims;
import io.synap.server.core.value.BoundedJsonParser;
import io.synap.server.core.value.JsonObjectReader;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jose4j.jwa.AlgorithmFactoryFactory;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.jwx.HeaderParameterNames;
import org.jose4j.keys.HmacKey;
import org.jose4j.lang.JoseException;

/**
 * Signs and verifies tokens for browsers and other clients that keep no secret: JSON Web Tokens (RFC 7519) with HS256, checked
 * as RFC 8725 recommends. Thread-safe. Other programs that know the secret can sign tokens too.
 */
public final class JwtCodec {
    /** The minimum length of the secret, which must be at least as long as the hash output (RFC 7518, section 3.2). */
    public static final int SECRET_CHARS_MIN = 32;

    private static final String ALGORITHM = "HS256";

    /** The tolerated clock skew. */
    static final long SKEW_SECONDS_MAX = 30;

    /** Only longer tokens have compact grants. */
    private static final int PLAIN_TOKEN_CHARS_MAX = 8 * 1024;

    private static final int SUBJECT_CHARS_MAX = 256;

    private static final String SUBJECT = "sub";
    private static final String ISSUED = "iat";
    private static final String EXPIRES = "exp";
    private static final String NOT_BEFORE = "nbf";
    private static final String UNIQUE_ID = "jti";
    private static final String GRANTS = "grants";
    private static final String ISSUER = "synap_issuer";

    /** Orders a token and a revocation within the same second. */
    private static final String ISSUED_MILLIS = "synap_iat_ms";

    /** Orders a token after a revocation that its signer knew, even if the clocks differ. */
    private static final String LAST_REVOCATION_MILLIS = "synap_rev_ms";

    /**
     * The claims of a valid token.
     *
     * @param subject the name of the client's user
     * @param issuer the account whose permissions limit those of the token, see {@link TokenIssuers}; empty if another
     *     program signed it
     * @param grants the token's permissions; if empty, all those of the issuer
     */
    record Claims(
            String id,
            String subject,
            String issuer,
            List<PermissionGrant> grants,
            long issuedMillis,
            long expiresMillis,
            long lastRevocationMillis) {
        /** The expiry time plus the tolerated clock skew, in epoch milliseconds. */
        long acceptedUntilMillis() {
            return expiresMillis + TimeUnit.SECONDS.toMillis(SKEW_SECONDS_MAX);
        }

        TokenClaims identifying() {
            return new TokenClaims(
                    id,
                    issuer,
                    subject,
                    issuedMillis,
                    expiresMillis,
                    acceptedUntilMillis(),
                    lastRevocationMillis,
                    List.of());
        }
    }

    private volatile String secret;
    private final Clock clock;
    private final long defaultTtlSeconds;
    private final long ttlSecondsMax;

    /**
     * Creates a codec.
     *
     * @param defaultTtlSeconds the TTL of a token if the client does not choose one
     * @param ttlSecondsMax the maximum TTL of a token
     */
    public JwtCodec(String secret, long defaultTtlSeconds, long ttlSecondsMax, Clock clock) {
        this.secret = secret;
        // Initialize the library in the background: its 100 ms should delay neither the start nor an event loop.
        Thread.ofPlatform().name("synap-tokens").daemon().start(AlgorithmFactoryFactory::getInstance);
        this.clock = clock;
        this.defaultTtlSeconds = defaultTtlSeconds;
        this.ttlSecondsMax = ttlSecondsMax;
    }

    String secret() {
        return secret;
    }

    /** Replaces the signing secret in memory; the change is not persisted. */
    void setSecret(String newSecret) {
        secret = newSecret;
    }

    long ttlSecondsMax() {
        return ttlSecondsMax;
    }

    long defaultTtlSeconds() {
        return defaultTtlSeconds;
    }

    /**
     * Creates a token.
     *
     * @throws SynapException INVALID_ARGUMENT if the subject or the lifetime is not allowed, or the grants are too long
     */
    String sign(
            String subject, String issuer, List<PermissionGrant> grants, long lastRevocationMillis, long ttlSeconds) {
        checkSubjectAndTtl(subject, ttlSeconds);
        JsonObject claims = new JsonObject()
                .put(SUBJECT, subject)
                .put(ISSUED, nowSeconds())
                .put(ISSUED_MILLIS, clock.millis())
                .put(EXPIRES, nowSeconds() + ttlSeconds);
        if (!issuer.isEmpty()) {
            claims.put(ISSUER, issuer);
        }
        if (grants.isEmpty()) {
            // Otherwise two logins within a millisecond would get the same token, and one logout would end both.
            claims.put(UNIQUE_ID, UUID.randomUUID().toString());
        } else {
            claims.put(GRANTS, AccountJson.grants(grants));
            if (lastRevocationMillis != 0) {
                claims.put(LAST_REVOCATION_MILLIS, lastRevocationMillis);
            }
        }
        String token = encode(claims);
        if (token.length() > PLAIN_TOKEN_CHARS_MAX) {
            token = encode(claims.put(GRANTS, TokenGrantsJson.compact(grants)));
        }
        if (token.length() > Authenticator.TOKEN_CHARS_MAX) {
            throw JsonObjectReader.invalid("the token would be longer than " + Authenticator.TOKEN_CHARS_MAX
                    + " characters; use fewer grants");
        }
        return token;
    }

    void checkSubjectAndTtl(String subject, long ttlSeconds) {
        if (ttlSeconds < 1 || ttlSeconds > ttlSecondsMax) {
            throw JsonObjectReader.invalid("a token is valid for 1 to " + ttlSecondsMax + " s");
        }
        if (!isValidSubject(subject)) {
            throw JsonObjectReader.invalid("the user of a token has 1 to " + SUBJECT_CHARS_MAX + " characters");
        }
    }

    private String encode(JsonObject claims) {
        JsonWebSignature signature = newSignature();
        signature.setHeader(HeaderParameterNames.TYPE, "JWT");
        signature.setAlgorithmHeaderValue(ALGORITHM);
        signature.setPayload(claims.encode());
        try {
            return signature.getCompactSerialization();
        } catch (JoseException e) {
            throw new IllegalStateException("a token cannot be signed", e);
        }
    }

    private JsonWebSignature newSignature() {
        JsonWebSignature signature = new JsonWebSignature();
        signature.setKey(new HmacKey(secret.getBytes(StandardCharsets.UTF_8)));
        return signature;
    }

    /**
     * Verifies a token and returns its claims.
     *
     * @throws SynapException WRONG_CREDENTIALS if the token is invalid
     */
    Claims verify(String token) {
        if (token.length() > Authenticator.TOKEN_CHARS_MAX) {
            throw invalidToken("it is too long");
        }
        byte[] payload = verifySignature(token);
        try {
            JsonObjectReader claims = JsonObjectReader.of(BoundedJsonParser.read(payload));
            long issued = claims.integer(ISSUED);
            long expires = claims.integer(EXPIRES);
            checkTimes(issued, expires, claims.has(NOT_BEFORE) ? claims.integer(NOT_BEFORE) : issued);
            String subject = claims.text(SUBJECT);
            if (!isValidSubject(subject)) {
                throw invalidToken("sub must have 1 to " + SUBJECT_CHARS_MAX + " characters");
            }
            String issuer = claims.textOrNull(ISSUER);
            // A token without an issuer must carry grants. A token with an issuer may omit them to inherit the issuer's
            // permissions.
            return new Claims(
                    idOf(token),
                    subject,
                    issuer == null ? "" : issuer,
                    issuer == null || claims.has(GRANTS) ? TokenGrantsJson.read(claims, GRANTS) : List.of(),
                    claims.has(ISSUED_MILLIS) ? claims.integer(ISSUED_MILLIS) : TimeUnit.SECONDS.toMillis(issued),
                    TimeUnit.SECONDS.toMillis(expires),
                    claims.has(LAST_REVOCATION_MILLIS) ? claims.integer(LAST_REVOCATION_MILLIS) : 0);
        } catch (SynapException e) {
            throw e.code() == ErrorCode.WRONG_CREDENTIALS ? e : invalidToken(String.valueOf(e.getMessage()));
        }
    }

    /** Identifies a verified token of any issuer by its signed part, because a signature can have several valid forms. */
    static String idOf(String token) {
        int endOfClaims = token.indexOf('.', token.indexOf('.') + 1);
        return SecretHashes.sha256(token.substring(0, endOfClaims));
    }

    private static boolean isValidSubject(String subject) {
        return !subject.isEmpty() && subject.length() <= SUBJECT_CHARS_MAX;
    }

    private void checkTimes(long issued, long expires, long notBefore) {
        if (expires - issued > ttlSecondsMax || expires <= issued) {
            throw invalidToken("its lifetime must be 1 to " + ttlSecondsMax + " s");
        }
        if (Math.max(issued, notBefore) > nowSeconds() + SKEW_SECONDS_MAX) {
            throw invalidToken("it is not valid yet");
        }
        if (expires <= nowSeconds() - SKEW_SECONDS_MAX) {
            throw invalidToken("it has expired");
        }
    }

    /** Verifies the signature and returns the claims as JSON. */
    private byte[] verifySignature(String token) {
        JsonWebSignature signature = newSignature();
        try {
            signature.setCompactSerialization(token);
            if (ALGORITHM.equals(signature.getAlgorithmHeaderValue()) && signature.verifySignature()) {
                return signature.getPayloadBytes();
            }
        } catch (JoseException | RuntimeException _) {
            // The library throws unchecked exceptions for a header of the wrong type.
            throw invalidToken("it is malformed");
        }
        throw invalidToken("it is not signed with the server's secret by " + ALGORITHM);
    }

    private long nowSeconds() {
        return TimeUnit.MILLISECONDS.toSeconds(clock.millis());
    }

    private static SynapException invalidToken(String reason) {
        return new SynapException(ErrorCode.WRONG_CREDENTIALS, "the token is not accepted: " + reason);
    }
}
