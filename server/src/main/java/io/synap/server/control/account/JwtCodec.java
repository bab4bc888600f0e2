package io.synap.server.control.account;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.security.PermissionGrant;
import io.synap.server.core.value.JsonObjectReader;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.auth.JWTOptions;
import io.vertx.ext.auth.PubSecKeyOptions;
import io.vertx.ext.auth.User;
import io.vertx.ext.auth.authentication.TokenCredentials;
import io.vertx.ext.auth.jwt.JWTAuth;
import io.vertx.ext.auth.jwt.JWTAuthOptions;
import java.time.Clock;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Signs and verifies tokens for browsers and other clients that keep no secret: JSON Web Tokens (RFC 7519) with HS256, checked
 * as RFC 8725 recommends. Thread-safe. Other programs that know the secret can sign tokens too.
 */
public final class JwtCodec {
    /** The minimum length of the secret, which has at least as many bytes as the hash (RFC 7518, section 3.2). */
    public static final int SECRET_CHARS_MIN = 32;

    private static final String ALGORITHM = "HS256";
    /** The difference between two clocks that is accepted. */
    private static final long SKEW_SECONDS_MAX = 30;

    private static final int TOKEN_CHARS_MAX = 8 * 1024;
    private static final int SUBJECT_CHARS_MAX = 256;

    private static final String SUBJECT = "sub";
    private static final String ISSUED = "iat";
    private static final String EXPIRES = "exp";
    private static final String NOT_BEFORE = "nbf";
    private static final String GRANTS = "grants";
    private static final String ISSUER = "synap_issuer";

    /**
     * The content of a valid token.
     *
     * @param subject the name of the client's user
     * @param issuer the account whose rights limit those of the token, see {@link TokenIssuers}; empty if another program has
     *     signed it
     * @param grants what the client may do; if empty, everything that the issuer may do
     * @param acceptedMillis until when it is accepted, since 1970
     */
    record Claims(String subject, String issuer, List<PermissionGrant> grants, long acceptedMillis) {}

    private volatile String secret;
    private volatile CompletableFuture<JWTAuth> signer;
    private final Clock clock;
    private final long secondsDefault;
    private final long secondsMax;

    /**
     * @param secondsDefault the lifetime of a token if the client does not choose one
     * @param secondsMax the maximum lifetime of a token
     */
    public JwtCodec(String secret, long secondsDefault, long secondsMax, Clock clock) {
        this.secret = secret;
        // Loading the library takes a tenth of a second, for which the start of the server need not wait.
        signer = CompletableFuture.supplyAsync(
                () -> newSigner(secret),
                work -> Thread.ofPlatform().name("synap-tokens").daemon().start(work));
        this.clock = clock;
        this.secondsDefault = secondsDefault;
        this.secondsMax = secondsMax;
    }

    private static JWTAuth newSigner(String secret) {
        // The library uses a Vertx only to read key stores. It reads the machine's clock, so the times are checked
        // here.
        return JWTAuth.create(
                null,
                new JWTAuthOptions()
                        .addPubSecKey(
                                new PubSecKeyOptions().setAlgorithm(ALGORITHM).setBuffer(secret))
                        .setJWTOptions(new JWTOptions().setIgnoreExpiration(true)));
    }

    String secret() {
        return secret;
    }

    /** Replaces the secret until the server stops. */
    void use(String other) {
        signer = CompletableFuture.completedFuture(newSigner(other));
        secret = other;
    }

    long secondsDefault() {
        return secondsDefault;
    }

    /**
     * Creates a token.
     *
     * @throws SynapException INVALID_ARGUMENT if the subject or the lifetime is not allowed, or the grants are too long
     */
    String sign(String subject, String issuer, List<PermissionGrant> grants, long seconds) {
        if (seconds < 1 || seconds > secondsMax) {
            throw JsonObjectReader.invalid("a token is valid for 1 to " + secondsMax + " s");
        }
        if (!isSubject(subject)) {
            throw JsonObjectReader.invalid("the user of a token has 1 to " + SUBJECT_CHARS_MAX + " characters");
        }
        JsonObject content =
                new JsonObject().put(SUBJECT, subject).put(ISSUED, now()).put(EXPIRES, now() + seconds);
        if (!issuer.isEmpty()) {
            content.put(ISSUER, issuer);
        }
        if (!grants.isEmpty()) {
            content.put(GRANTS, AccountJson.grants(grants));
        }
        String token = signer.join()
                .generateToken(content, new JWTOptions().setAlgorithm(ALGORITHM).setNoTimestamp(true));
        if (token.length() > TOKEN_CHARS_MAX) {
            throw JsonObjectReader.invalid(
                    "the token would be longer than " + TOKEN_CHARS_MAX + " characters; use fewer grants");
        }
        return token;
    }

    /** @throws SynapException WRONG_CREDENTIALS */
    Claims verify(String token) {
        if (token.length() > TOKEN_CHARS_MAX) {
            throw refused("it is too long");
        }
        JsonObjectReader content = content(token);
        try {
            long issued = content.integer(ISSUED);
            long expires = content.integer(EXPIRES);
            checkTimes(issued, expires, content.has(NOT_BEFORE) ? content.integer(NOT_BEFORE) : issued);
            String subject = content.text(SUBJECT);
            if (!isSubject(subject)) {
                throw refused("sub must have 1 to " + SUBJECT_CHARS_MAX + " characters");
            }
            String issuer = content.textOrNull(ISSUER);
            return new Claims(
                    subject,
                    issuer == null ? "" : issuer,
                    issuer == null || content.has(GRANTS) ? AccountJson.grants(content, GRANTS) : List.of(),
                    TimeUnit.SECONDS.toMillis(expires + SKEW_SECONDS_MAX));
        } catch (SynapException wrong) {
            throw wrong.code() == ErrorCode.WRONG_CREDENTIALS ? wrong : refused(String.valueOf(wrong.getMessage()));
        }
    }

    private static boolean isSubject(String subject) {
        return !subject.isEmpty() && subject.length() <= SUBJECT_CHARS_MAX;
    }

    private void checkTimes(long issued, long expires, long notBefore) {
        if (expires - issued > secondsMax || expires <= issued) {
            throw refused("its lifetime must be 1 to " + secondsMax + " s");
        }
        if (Math.max(issued, notBefore) > now() + SKEW_SECONDS_MAX) {
            throw refused("it is not valid yet");
        }
        if (expires <= now() - SKEW_SECONDS_MAX) {
            throw refused("it has expired");
        }
    }

    /** Verifies the signature. */
    private JsonObjectReader content(String token) {
        try {
            // Completed at once, because nothing is fetched.
            Future<User> user = signer.join().authenticate(new TokenCredentials(token));
            if (user.succeeded()) {
                JsonObject content = user.result().attributes().getJsonObject("accessToken");
                return AccountJson.fields(content.getMap());
            }
        } catch (RuntimeException malformed) {
            throw refused("it is malformed");
        }
        throw refused("it is not signed with the server's secret by " + ALGORITHM);
    }

    private long now() {
        return TimeUnit.MILLISECONDS.toSeconds(clock.millis());
    }

    private static SynapException refused(String reason) {
        return new SynapException(ErrorCode.WRONG_CREDENTIALS, "the token is not accepted: " + reason);
    }
}
