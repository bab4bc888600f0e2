package io.synap.server.control.account;

import static io.synap.server.control.account.AccountFixture.HOME;
import static io.synap.server.control.account.AccountFixture.TEST;
import static io.synap.server.control.account.AccountFixture.await;
import static io.synap.server.control.account.AccountFixture.granted;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.extension.command.Grantor;
import io.synap.protocol.command.PermissionDomain;
import io.synap.server.config.OidcConfig;
import io.synap.server.config.SynapConfig;
import io.synap.server.control.account.oidc.DocumentFetcher;
import io.synap.server.control.account.oidc.OidcTokenVerifier;
import io.synap.server.core.security.Authenticator;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.security.TokenClaims;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jose4j.jwk.JsonWebKey;
import org.jose4j.jwk.JsonWebKeySet;
import org.jose4j.jwk.RsaJsonWebKey;
import org.jose4j.jwk.RsaJwkGenerator;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.lang.JoseException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The access that a client with a token has lent ends, and stays ended. */
final class TokenGrantorTest {
    private final AccountFixture lab = AccountFixture.open();

    private record FakeProvider(JsonWebKey key) implements DocumentFetcher {
        @Override
        public byte[] get(URI url, Optional<String> bearerToken) {
            return new JsonWebKeySet(key)
                    .toJson(JsonWebKey.OutputControlLevel.PUBLIC_ONLY)
                    .getBytes(UTF_8);
        }

        @Override
        public void close() {}
    }

    @AfterEach
    void close() {
        lab.close();
    }

    private boolean mayRead(Grantor grantor) {
        return lab.accounts.mayRead(grantor, PermissionDomain.LOGS, "shop");
    }

    private Grantor grantorOf(ClientIdentity issuer, String subject) {
        return lab.bearer(lab.accounts.issueScopedToken(issuer, "", subject, granted("*"), 60), HOME)
                .grantor();
    }

    private void disconnect(String subject) {
        await(lab.accountWriter.revokeTokens(TEST, TokenClaims.SECRET, subject, 10));
        lab.clock.advance(Duration.ofMinutes(2));
    }

    /** Finds another user whose revocations share the high-water mark of this one. */
    private static String sharingTheMarkOf(String subject) {
        String bucket = TokenRevocation.recordName(TokenClaims.SECRET, subject).substring(0, "revocation/000".length());
        return IntStream.range(0, 1_000_000)
                .mapToObj(i -> "other-" + i)
                .filter(other ->
                        TokenRevocation.recordName(TokenClaims.SECRET, other).startsWith(bucket))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void accessOfADisconnectedUserStaysEndedAfterItsRevocationIsDeleted() {
        Grantor ended = grantorOf(ClientIdentity.OPEN, "eve");
        Grantor bystander = grantorOf(ClientIdentity.OPEN, "ann");
        disconnect("eve");
        Grantor returned = grantorOf(ClientIdentity.OPEN, "eve");
        Grantor later = grantorOf(ClientIdentity.OPEN, sharingTheMarkOf("eve"));

        for (int user = 0; user <= AccountWriter.EXPIRED_REVOCATIONS_MAX; user++) {
            disconnect("user-" + user);
        }

        assertThat(lab.accounts.directory().revocations())
                .doesNotContainKey(TokenRevocation.recordName(TokenClaims.SECRET, "eve"));
        assertThat(List.of(ended, bystander, returned, later))
                .map(this::mayRead)
                .containsExactly(false, true, true, true);
    }

    @Test
    void accessThatNoAccountLimitsEndsThirtyDaysAfterItsToken() throws JoseException {
        lab.user("root", UserRole.ADMIN);
        List<Grantor> grantors = List.of(
                userOfProvider().grantor(),
                grantorOf(ClientIdentity.OPEN, "ann"),
                grantorOf(lab.login("root"), "ann"),
                lab.login("root").grantor(),
                Grantor.NONE);

        lab.clock.advance(Duration.ofDays(30));
        assertThat(grantors).allMatch(this::mayRead);

        lab.clock.advance(Duration.ofMinutes(2));
        assertThat(grantors).map(this::mayRead).containsExactly(false, false, true, true, true);
    }

    @Test
    void accessOfATokenThatAGuestHasIssuedEndsWithTheFirstAccount() {
        Grantor grantor = grantorOf(lab.accounts.guest(), "ann");
        assertThat(mayRead(grantor)).isTrue();

        lab.user("root", UserRole.ADMIN);

        assertThat(mayRead(grantor)).isFalse();
    }

    private ClientIdentity userOfProvider() throws JoseException {
        RsaJsonWebKey key = RsaJwkGenerator.generateJwk(2048);
        Map<String, String> settings = Map.of(
                "SYNAP_AUTH_OIDC_ISSUER", "https://HOST",
                "SYNAP_AUTH_OIDC_JWKS_URL", "https://HOST/keys",
                "SYNAP_AUTH_OIDC_AUDIENCE", "synap");
        OidcConfig config = SynapConfig.load(null, settings, List.of()).auth().oidc();
        lab.accounts.setIdentityProvider(new OidcTokenVerifier(config, 60, new FakeProvider(key), lab.clock));
        long now = lab.clock.instant().getEpochSecond();
        JsonWebSignature token = new JsonWebSignature();
        token.setAlgorithmHeaderValue("RS256");
        token.setKey(key.getPrivateKey());
        token.setPayload(("{'iss':'https://HOST','aud':'synap','sub':'bob','iat':" + now + ",'exp':" + (now + 60) + "}")
                .replace('\'', '"'));
        return await(lab.accounts.login(Authenticator.DEFAULT_USER, token.getCompactSerialization(), HOME));
    }
}
