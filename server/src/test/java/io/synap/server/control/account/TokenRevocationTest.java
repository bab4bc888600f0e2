package io.synap.server.control.account;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.security.TokenClaims;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Revokes tokens whose signer has its own clock. */
class TokenRevocationTest {
    private static final String KEY = "the key of the administrator";

    private final AccountFixture signer = AccountFixture.of(Optional.of(KEY), false);
    private final AccountFixture leader = AccountFixture.of(Optional.of(KEY), false);
    private final AccountFixture follower = AccountFixture.of(Optional.of(KEY), false);
    private final List<AccountFixture> nodes = List.of(signer, leader, follower);

    @AfterEach
    void close() {
        nodes.forEach(AccountFixture::close);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 30})
    void earlierTokensStayRevokedAndLaterOnesAreValidAtOnce(int skewSeconds) {
        signer.clock.advance(Duration.ofSeconds(skewSeconds));
        String token = token(signer, ClientIdentity.OPEN);
        ClientIdentity connected = leader.bearer(token, "");

        revoke(TokenClaims.SECRET);

        assertThat(connected.isValid()).isFalse();
        advance(Duration.ofMillis(1));
        assertThat(leader.bearer(token(signer, ClientIdentity.OPEN), "").isValid())
                .isTrue();
        // In the token's last second, it reaches a node that has measured no skew.
        advance(Duration.ofSeconds(AccountFixture.TOKEN_SECONDS_MAX + skewSeconds + JwtCodec.SKEW_SECONDS_MAX - 1));
        assertThatThrownBy(() -> follower.bearer(token, "")).hasMessageContaining("no longer valid");
    }

    @Test
    void followerRefusesATokenThatOnlyItHasSeen() {
        signer.clock.advance(Duration.ofSeconds(20));
        String token = token(signer, ClientIdentity.OPEN);
        ClientIdentity connected = follower.bearer(token, "");

        revoke(TokenClaims.SECRET);

        assertThat(connected.isValid()).isFalse();
        advance(Duration.ofMinutes(1));
        assertThatThrownBy(() -> follower.bearer(token, "")).hasMessageContaining("no longer valid");
    }

    @Test
    void memberWithAFastClockDoesNotDelayTheTokensOfOthers() {
        signer.clock.advance(Duration.ofSeconds(20));
        ClientIdentity backend = leader.bearer(KEY, "");
        String issuer = AccountAuthenticator.issuerIdOf(backend, "");
        ClientIdentity connected = leader.bearer(token(signer, backend), "");

        revoke(issuer);

        assertThat(connected.isValid()).isFalse();
        ClientIdentity returned = leader.bearer(token(follower, backend), "");
        assertThat(returned.isValid()).isTrue();
        revoke(issuer);
        assertThat(returned.isValid()).isFalse();
    }

    private static String token(AccountFixture node, ClientIdentity issuer) {
        return node.accounts.issueScopedToken(issuer, "", "eve", List.of(), AccountFixture.TOKEN_SECONDS_MAX);
    }

    /** Revokes on the leader, and copies the record to the follower. */
    private void revoke(String issuer) {
        AccountFixture.await(leader.accountWriter.revokeTokens(
                AccountFixture.TEST, issuer, "eve", AccountFixture.TOKEN_SECONDS_MAX));
        String name = TokenRevocation.recordName(issuer, "eve");
        var copy = follower.store.find(name);
        String json = Objects.requireNonNull(leader.store.find(name)).json();
        AccountFixture.await(follower.store.write(name, copy == null ? AccountStore.MISSING : copy.version(), json));
    }

    private void advance(Duration time) {
        nodes.forEach(node -> node.clock.advance(time));
    }
}
