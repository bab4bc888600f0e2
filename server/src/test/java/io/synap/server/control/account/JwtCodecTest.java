package io.synap.server.control.account;

import static io.synap.server.control.account.AccountFixture.HOME;
import static io.synap.server.control.account.AccountFixture.SECRET;
import static io.synap.server.control.account.AccountFixture.TEST;
import static io.synap.server.control.account.AccountFixture.TOKEN_SECONDS_MAX;
import static io.synap.server.control.account.AccountFixture.await;
import static io.synap.server.control.account.AccountFixture.errorOf;
import static io.synap.server.control.account.AccountFixture.grant;
import static io.synap.server.control.account.AccountFixture.mayWrite;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.ErrorCode;
import io.synap.server.control.account.AccountWriter.CreatedKey;
import io.synap.server.control.account.AccountWriter.NewKey;
import io.synap.server.core.security.Authenticator;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.security.PermissionGrant;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.Base64;
import java.util.List;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.Test;

/** Tokens that the server signs, and tokens as another program signs them. */
final class JwtCodecTest {
    private static final String GRANTS = "[{\"resource\":\"stream:room-${user}\",\"actions\":[\"read\",\"write\"]}]";
    private static final String SECRET_WITH_UMLAUT = "ein Schlüssel, den die Anwendung auch kennt";
    private static final long NOW_MILLIS = 1_800_000_000_000L;

    /** Signed by Synap 1.2 with that secret at that time. */
    private static final String RELEASED_TOKEN =
            "eyJ0eXAiOiJKV1QiLCJhbGciOiJIUzI1NiJ9.eyJzdWIiOiJKw7xyZ2VuIiwiaWF0IjoxODAwMDAwMDAwLCJleHAiOjE4MDA"
                    + "wMDAwNjAsInN5bmFwX2lzc3VlciI6ImtleS83IiwiZ3JhbnRzIjpbeyJyZXNvdXJjZSI6InN0cmVhbTpyb29tLTEiLCJhY3R"
                    + "pb25zIjpbInJlYWQiXX1dLCJzeW5hcF9pYXRfbXMiOjE4MDAwMDAwMDAwMDAsInN5bmFwX3Jldl9tcyI6MTc5OTk5OTk5OTA"
                    + "wMH0.4rFEJo7fQkGI3L8NQeuvKnALnzUKBD0zpi2bCp0FXEQ";

    private final JwtCodec codec =
            new JwtCodec(SECRET_WITH_UMLAUT, 60, 60, Clock.fixed(Instant.ofEpochMilli(NOW_MILLIS), ZoneOffset.UTC));

    @Test
    void tokenOfTheLatestReleaseIsAccepted() {
        assertThat(codec.verify(RELEASED_TOKEN))
                .isEqualTo(new JwtCodec.Claims(
                        JwtCodec.idOf(RELEASED_TOKEN),
                        "Jürgen",
                        "key/7",
                        List.of(grant("stream:room-1", "read")),
                        NOW_MILLIS,
                        NOW_MILLIS + 60_000,
                        NOW_MILLIS - 1_000));
    }

    @Test
    void tokenIsSignedAsTheLatestReleaseSignsIt() {
        String token = codec.sign("Jürgen", "key/7", List.of(grant("stream:room-1", "read")), NOW_MILLIS - 1_000, 60);

        // The order of a grant's fields differs between processes.
        assertThat(new JsonObject(part(token, 1))).isEqualTo(new JsonObject(part(RELEASED_TOKEN, 1)));
        assertThat(token).isEqualTo(signed(part(RELEASED_TOKEN, 0), part(token, 1), SECRET_WITH_UMLAUT));
    }

    private static String part(String token, int index) {
        return new String(Base64.getUrlDecoder().decode(token.split("\\.", -1)[index]), StandardCharsets.UTF_8);
    }

    @Test
    void tokenWithAValidSignatureOfAnotherAlgorithmIsRejected() {
        // HS512 needs a secret of this length.
        String secret = SECRET.repeat(2);
        codec.setSecret(secret);
        String content = part(RELEASED_TOKEN, 1);

        assertThat(codec.verify(signed("{\"alg\":\"HS256\"}", content, secret)).subject())
                .isEqualTo("Jürgen");
        assertThat(errorOf(() -> codec.verify(signed("{\"alg\":\"HS512\"}", content, secret, "HmacSHA512"))))
                .isEqualTo(ErrorCode.WRONG_CREDENTIALS);
    }

    @Test
    void tokenWithAHeaderOfTheWrongTypeOrAnUnknownCriticalHeaderIsRejected() {
        String nested = "[".repeat(5_000) + "]".repeat(5_000);
        for (String header : List.of(
                nested,
                "{\"alg\":" + nested + "}",
                "{\"alg\":\"HS256\",\"crit\":" + nested + "}",
                "{\"alg\":\"HS256\",\"crit\":[\"other\"],\"other\":1}")) {
            String token = signed(header, part(RELEASED_TOKEN, 1), SECRET_WITH_UMLAUT);

            assertThat(token.length()).isLessThan(Authenticator.TOKEN_CHARS_MAX);
            assertThat(errorOf(() -> codec.verify(token))).isEqualTo(ErrorCode.WRONG_CREDENTIALS);
        }
    }

    @Test
    void sessionTokenGrantsTheUsersPermissionsUntilThePasswordChanges() {
        try (AccountFixture lab = AccountFixture.withAdministrator()) {
            lab.user("ann", "writer");
            String token = lab.accounts.issueSessionToken(lab.login("ann"), HOME, 60);
            ClientIdentity ann = lab.bearer(token, HOME);
            assertThat(ann.user()).isEqualTo("ann");
            assertThat(mayWrite(ann)).isTrue();
            await(lab.accountWriter.setPassword(TEST, "ann", "another horse"));
            assertThat(ann.isValid()).isFalse();
            assertThat(errorOf(() -> lab.bearer(token, HOME))).isEqualTo(ErrorCode.WRONG_CREDENTIALS);
        }
    }

    @Test
    void tokenHasNoMorePermissionsThanTheApiKeyThatIssuedIt() {
        try (AccountFixture lab = AccountFixture.withAdministrator()) {
            CreatedKey key = await(lab.accountWriter.createKey(
                    TEST, new NewKey("chat", "", List.of(grant("stream:room-*", "read")), List.of(), 0)));
            ClientIdentity backend = lab.bearer(key.secret(), HOME);
            String token = lab.accounts.issueScopedToken(backend, HOME, "visitor 7", List.of(grant("*", "*")), 60);
            ClientIdentity visitor = lab.bearer(token, HOME);
            assertThat(visitor.user()).isEqualTo("visitor 7");
            assertThat(AccountAuthenticator.selfManagedAccountOf(visitor)).isEmpty();
            assertThat(visitor.permissions().allowsAny(PermissionDomain.STREAM, Permission.READ))
                    .isTrue();
            assertThat(visitor.permissions().allowsAll(PermissionDomain.STREAM, Permission.READ))
                    .isFalse();
            assertThat(visitor.permissions().allowsAny(PermissionDomain.STREAM, Permission.WRITE))
                    .isFalse();
            assertThat(mayWrite(visitor)).isFalse();
            assertThat(errorOf(() -> lab.accounts.issueScopedToken(visitor, HOME, "eve", List.of(grant("*", "*")), 60)))
                    .isEqualTo(ErrorCode.NO_PERMISSION);
            await(lab.accountWriter.removeKey(TEST, key.key().id()));
            assertThat(visitor.isValid()).isFalse();
        }
    }

    @Test
    void nonAdminCannotIssueATokenThatPublishesAsAnotherUser() {
        try (AccountFixture lab = AccountFixture.withAdministrator()) {
            PermissionGrant read = grant("stream", "read");
            lab.user("anna", read);
            ClientIdentity anna = lab.login("anna");
            ClientIdentity own = lab.bearer(lab.accounts.issueScopedToken(anna, HOME, "anna", List.of(read), 60), HOME);
            ClientIdentity other =
                    lab.bearer(lab.accounts.issueScopedToken(anna, HOME, "eve", List.of(read), 60), HOME);
            assertThat(mayWriteAs(own, "anna")).isTrue();
            assertThat(mayWriteAs(own, "eve")).isFalse();
            assertThat(mayWriteAs(other, "eve")).isFalse();

            await(lab.accountWriter.removeUser(TEST, "anna"));
            assertThat(mayWriteAs(own, "anna")).isFalse();
            assertThat(mayWriteAs(other, "eve")).isFalse();
        }
    }

    private static boolean mayWriteAs(ClientIdentity client, String name) {
        return client.permissionsAs(name).allowsAny(PermissionDomain.STREAM, Permission.WRITE);
    }

    @Test
    void tokenSignedExternallyWithSharedSecretIsAccepted() {
        try (AccountFixture lab = AccountFixture.withAdministrator()) {
            ClientIdentity visitor = lab.bearer(signed(lab, 0, 60, "root", GRANTS), HOME);
            assertThat(visitor.permissions().allowsAny(PermissionDomain.STREAM, Permission.WRITE))
                    .isTrue();
            assertThat(visitor.permissions().allowsAny(PermissionDomain.KV, Permission.READ))
                    .isFalse();
            assertThat(AccountAuthenticator.selfManagedAccountOf(visitor))
                    .as("the user of the application is not ours")
                    .isEmpty();
            lab.clock.advance(Duration.ofSeconds(60 + 30));
            assertThat(visitor.isValid()).isFalse();
        }
    }

    @Test
    void expiredFutureDatedOrTooLongLivedTokensAreRejected() {
        try (AccountFixture lab = AccountFixture.withAdministrator()) {
            assertThat(lab.bearer(signed(lab, 20, 80, "ann", GRANTS), HOME).isValid())
                    .as("the clock of the other machine is ahead")
                    .isTrue();
            refuses(lab, signed(lab, 60, 120, "ann", GRANTS));
            refuses(lab, signed(lab, -120, -40, "ann", GRANTS));
            refuses(lab, signed(lab, 0, TOKEN_SECONDS_MAX + 1, "ann", GRANTS));
            refuses(lab, signed(lab, 60, 0, "ann", GRANTS));
        }
    }

    @Test
    void jwtWithMissingClaimsOrInvalidStructureIsRejected() {
        try (AccountFixture lab = AccountFixture.withAdministrator()) {
            String header = "{\"alg\":\"HS256\"}";
            long now = lab.clock.millis() / 1000;
            String content = "{\"sub\":\"ann\",\"iat\":%d,\"exp\":%d,\"grants\":%s}".formatted(now, now + 60, GRANTS);
            assertThat(lab.bearer(signed(header, content, SECRET), HOME).isValid())
                    .isTrue();
            refuses(lab, signed(header, content, "another secret of enough characters"));
            refuses(lab, signed("{\"alg\":\"none\"}", content, SECRET));
            refuses(lab, signed("{\"alg\":\"HS512\"}", content, SECRET));
            refuses(lab, signed("{}", content, SECRET));
            refuses(lab, base64("{\"alg\":\"none\"}") + "." + base64(content) + ".");
            refuses(lab, signed(header, content.replace("exp", "ex"), SECRET));
            refuses(lab, signed(header, content.replace("iat", "at"), SECRET));
            refuses(lab, signed(header, content.replace("sub", "su"), SECRET));
            refuses(lab, signed(header, content.replace("grants", "rights"), SECRET));
            refuses(lab, signed(header, content.replace("\"exp\":", "\"exp\":\"soon\",\"x\":"), SECRET));
            refuses(lab, signed(header, "[]", SECRET));
            refuses(lab, "a.b.c");
            refuses(lab, "..");
        }
    }

    private static void refuses(AccountFixture lab, String token) {
        assertThat(errorOf(() -> lab.bearer(token, HOME))).as(token).isEqualTo(ErrorCode.WRONG_CREDENTIALS);
    }

    /** A token whose times are seconds from now. */
    private static String signed(AccountFixture lab, long issued, long expires, String subject, String grants) {
        long now = lab.clock.millis() / 1000;
        return signed(
                "{\"typ\":\"JWT\",\"alg\":\"HS256\"}",
                "{\"iss\":\"shop\",\"sub\":\"%s\",\"iat\":%d,\"exp\":%d,\"grants\":%s}"
                        .formatted(subject, now + issued, now + expires, grants),
                SECRET);
    }

    private static String signed(String header, String content, String secret) {
        return signed(header, content, secret, "HmacSHA256");
    }

    private static String signed(String header, String content, String secret, String algorithm) {
        String signed = base64(header) + "." + base64(content);
        try {
            Mac mac = Mac.getInstance(algorithm);
            mac.init(new SecretKeySpec(secret.getBytes(StandardCharsets.UTF_8), algorithm));
            byte[] signature = mac.doFinal(signed.getBytes(StandardCharsets.UTF_8));
            return signed + "." + Base64.getUrlEncoder().withoutPadding().encodeToString(signature);
        } catch (java.security.GeneralSecurityException e) {
            throw new AssertionError(e);
        }
    }

    private static String base64(String text) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(text.getBytes(StandardCharsets.UTF_8));
    }
}
