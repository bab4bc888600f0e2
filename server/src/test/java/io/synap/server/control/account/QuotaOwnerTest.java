package io.synap.server.control.account;

import static io.synap.server.control.account.AccountFixture.HOME;
import static io.synap.server.control.account.AccountFixture.TEST;
import static io.synap.server.control.account.AccountFixture.await;
import static io.synap.server.control.account.AccountFixture.granted;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.control.account.AccountWriter.NewKey;
import io.synap.server.core.security.ClientIdentity;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests which clients are counted together by the limits. */
final class QuotaOwnerTest {
    private static final long TTL_SECONDS = 600;

    private final AccountFixture lab = AccountFixture.withAdministrator();

    @AfterEach
    void close() {
        lab.close();
    }

    private ClientIdentity newUser(String name) {
        var _ = lab.user(name, AccountFixture.grant("kv:*", "read"));
        return lab.login(name);
    }

    private ClientIdentity newKey(String owner) {
        NewKey key = new NewKey("key", owner, granted("a*"), List.of(), 0);
        return lab.bearer(await(lab.accountWriter.createKey(TEST, key)).secret(), HOME);
    }

    private ClientIdentity token(ClientIdentity issuer, String subject) {
        return lab.bearer(lab.accounts.issueScopedToken(issuer, HOME, subject, List.of(), TTL_SECONDS), HOME);
    }

    private ClientIdentity tokenSignedWithTheSecret(String subject) {
        return lab.bearer(lab.accounts.issueScopedToken(ClientIdentity.OPEN, "", subject, List.of(), 60), HOME);
    }

    @Test
    void tokenThatIsOlderThanTheAccountOfItsNameCountsAsAnEndUser() {
        String token = lab.accounts.issueScopedToken(newUser("shop"), HOME, "bob", List.of(), TTL_SECONDS);
        String endUser = lab.bearer(token, HOME).quotaOwner();
        lab.clock.advance(Duration.ofSeconds(1));
        ClientIdentity bob = newUser("bob");

        assertThat(lab.bearer(token, HOME).quotaOwner()).isEqualTo(endUser).isNotEqualTo(bob.quotaOwner());
    }

    @Test
    void passwordsKeysAndTokensOfAUserHaveOneOwner() {
        ClientIdentity ann = newUser("ann");
        ClientIdentity session = lab.bearer(lab.accounts.issueSessionToken(ann, HOME, TTL_SECONDS), HOME);
        ClientIdentity ownToken = token(ann, "ann");
        var _ = await(lab.accountWriter.setPassword(TEST, "ann", "another password"));

        assertThat(Stream.of(
                        lab.login("ann", "another password"),
                        session,
                        ownToken,
                        token(lab.login("root"), "ann"),
                        newKey("ann"),
                        newKey("ann")))
                .map(ClientIdentity::quotaOwner)
                .containsOnly(ann.quotaOwner());
    }

    @Test
    void endUserHasOneOwnerWhicheverKeyOfTheBackendIssuedItsToken() {
        ClientIdentity shop = newUser("shop");

        assertThat(Stream.of(token(newKey("shop"), "visitor"), token(newKey("shop"), "visitor")))
                .map(ClientIdentity::quotaOwner)
                .containsOnly(token(shop, "visitor").quotaOwner());
    }

    @Test
    void anonymousClientHasNoOwner() {
        assertThat(lab.accounts.guest().quotaOwner()).isEmpty();
    }

    @Test
    void noClientCanUseUpTheQuotaOfAnotherByChoosingItsName() {
        ClientIdentity shop = newUser("shop");
        ClientIdentity root = lab.login("root");
        ClientIdentity keyWithoutUser = newKey("");

        assertThat(Stream.of(
                        root,
                        shop,
                        keyWithoutUser,
                        newKey(""),
                        token(shop, "visitor"),
                        token(shop, "another visitor"),
                        token(root, "visitor"),
                        token(keyWithoutUser, "visitor"),
                        token(shop, keyWithoutUser.quotaOwner()),
                        tokenSignedWithTheSecret("visitor"),
                        tokenSignedWithTheSecret("root")))
                .map(ClientIdentity::quotaOwner)
                .doesNotHaveDuplicates()
                .doesNotContain("");
    }
}
