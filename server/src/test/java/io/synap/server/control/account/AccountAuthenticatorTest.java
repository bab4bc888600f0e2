package io.synap.server.control.account;

import static io.synap.server.control.account.AccountFixture.HOME;
import static io.synap.server.control.account.AccountFixture.PASSWORD;
import static io.synap.server.control.account.AccountFixture.TEST;
import static io.synap.server.control.account.AccountFixture.await;
import static io.synap.server.control.account.AccountFixture.errorOf;
import static io.synap.server.control.account.AccountFixture.grant;
import static io.synap.server.control.account.AccountFixture.mayRead;
import static io.synap.server.control.account.AccountFixture.mayWrite;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.ErrorCode;
import io.synap.server.control.account.AccountWriter.CreatedKey;
import io.synap.server.control.account.AccountWriter.NewKey;
import io.synap.server.control.account.CheapPasswordHashing.OneRoundCost;
import io.synap.server.core.security.CidrRange;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.security.PermissionGrant;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class AccountAuthenticatorTest {
    @Test
    void guestHasFullAccessUntilFirstAccountExists() {
        try (AccountFixture lab = AccountFixture.open()) {
            ClientIdentity guest = lab.accounts.guest();
            assertThat(guest.permissions().isUnlimited()).isTrue();
            lab.user("root", UserRole.ADMIN);
            assertThat(guest.isValid()).isFalse();
            assertThat(mayRead(guest)).isFalse();
        }
    }

    @Test
    void anonymousAccessIsDeniedIfServerIsExposedToTheNetworkOrHasAnAdminKey() {
        try (AccountFixture reachable = AccountFixture.of(Optional.empty(), false);
                AccountFixture keyed = AccountFixture.of(Optional.of("0123456789abcdef"), true)) {
            assertThat(reachable.accounts.guest().isValid()).isFalse();
            assertThat(keyed.accounts.guest().isValid()).isFalse();
        }
    }

    @Test
    void adminKeyHasFullAccessAndIsNotPersisted() {
        try (AccountFixture lab = AccountFixture.of(Optional.of("0123456789abcdef"), true)) {
            ClientIdentity admin = lab.bearer("0123456789abcdef", HOME);
            assertThat(admin.permissions().isUnlimited()).isTrue();
            assertThat(lab.store.all()).isEmpty();
            assertThat(errorOf(() -> lab.bearer("0123456789abcdeF", HOME))).isEqualTo(ErrorCode.WRONG_CREDENTIALS);
        }
    }

    @Test
    void aUserLogsInWithTheRightPasswordOnly() {
        try (AccountFixture lab = AccountFixture.withAdministrator()) {
            lab.user("ann", "reader");
            ClientIdentity ann = lab.login("ann");
            assertThat(ann.user()).isEqualTo("ann");
            assertThat(mayRead(ann)).isTrue();
            assertThat(mayWrite(ann)).isFalse();
            assertThat(errorOf(() -> lab.login("ann", "wrong horse"))).isEqualTo(ErrorCode.WRONG_CREDENTIALS);
            assertThat(errorOf(() -> lab.login("nobody"))).isEqualTo(ErrorCode.WRONG_CREDENTIALS);
            assertThat(lab.events)
                    .containsSubsequence("login.succeeded ann", "login.failed ann", "login.failed nobody");
        }
    }

    /** Otherwise the time of the answer would tell which users exist. */
    @Test
    @OneRoundCost
    void loginTimingDoesNotRevealWhetherAUserExists() {
        try (AccountFixture lab = AccountFixture.withAdministrator()) {
            long wrong = Long.MAX_VALUE;
            long unknown = Long.MAX_VALUE;
            // Load only adds time, so further rounds bring both minimums closer to the true cost.
            for (int round = 0; round < 5 || (round < 200 && unknown <= wrong / 2); round++) {
                wrong = Math.min(wrong, refusalNanos(lab, "root"));
                unknown = Math.min(unknown, refusalNanos(lab, "nobody"));
            }
            assertThat(unknown).isGreaterThan(wrong / 2);
        }
    }

    private static long refusalNanos(AccountFixture lab, String user) {
        long began = System.nanoTime();
        assertThat(AccountFixture.errorOf(() -> lab.login(user, "wrong"))).isEqualTo(ErrorCode.WRONG_CREDENTIALS);
        return System.nanoTime() - began;
    }

    @Test
    void verifiedPasswordIsCachedUntilChanged() {
        try (AccountFixture lab = AccountFixture.withAdministrator()) {
            assertThat(lab.accounts.cachedLogin("root", PASSWORD, HOME)).isNull();
            lab.login("root");
            assertThat(lab.accounts.cachedLogin("root", PASSWORD, HOME)).isNotNull();
            assertThat(lab.accounts.cachedLogin("root", "wrong horse", HOME)).isNull();
            await(lab.accountWriter.setPassword(TEST, "root", "another horse"));
            assertThat(lab.accounts.cachedLogin("root", PASSWORD, HOME)).isNull();
            assertThat(errorOf(() -> lab.login("root"))).isEqualTo(ErrorCode.WRONG_CREDENTIALS);
            assertThat(lab.login("root", "another horse").isValid()).isTrue();
        }
    }

    @Test
    void onlyAdministratorsIssueTokensForOtherUsers() {
        try (AccountFixture lab = AccountFixture.withAdministrator()) {
            List<PermissionGrant> grants = AccountFixture.granted("room");
            lab.user("anna", grants.toArray(PermissionGrant[]::new));
            lab.user("berta", grants.toArray(PermissionGrant[]::new));
            ClientIdentity anna = lab.login("anna");
            assertThat(lab.accounts.issueScopedToken(anna, AccountFixture.HOME, "anna", grants, 60))
                    .isNotEmpty();
            assertThat(lab.accounts.issueScopedToken(anna, AccountFixture.HOME, "visitor", grants, 60))
                    .isNotEmpty();
            assertThat(AccountFixture.errorOf(
                            () -> lab.accounts.issueScopedToken(anna, AccountFixture.HOME, "berta", grants, 60)))
                    .isEqualTo(ErrorCode.NO_PERMISSION);
            assertThat(lab.tokenFor("berta", 60)).isNotEmpty();
        }
    }

    @Test
    @OneRoundCost
    void failedLoginFloodFromOneAddressDoesNotBlockOtherClients() {
        try (AccountFixture lab = AccountFixture.withAdministrator()) {
            List<CompletableFuture<ClientIdentity>> guesses = Stream.generate(() -> lab.accounts
                            .login("root", "wrong password", "10.0.0.1")
                            .toCompletableFuture())
                    .limit(100)
                    .toList();
            // Each guess that was verified in the meantime has freed a place for another one.
            long verified = guesses.stream()
                    .filter(CompletableFuture::isDone)
                    .filter(guess -> AccountFixture.errorOf(() -> AccountFixture.await(guess)) != ErrorCode.OVERLOADED)
                    .count();
            assertThat(lab.login("root").isValid()).isTrue();
            long refused = guesses.stream()
                    .filter(guess -> AccountFixture.errorOf(() -> AccountFixture.await(guess)) == ErrorCode.OVERLOADED)
                    .count();
            assertThat(refused).isBetween(83 - verified, 84L);
        }
    }

    @Test
    void accountChangesApplyToOpenConnections() {
        try (AccountFixture lab = AccountFixture.withAdministrator()) {
            lab.user("ann", "reader");
            lab.user("bob", "reader");
            ClientIdentity ann = lab.login("ann");
            ClientIdentity bob = lab.login("bob");
            await(lab.accountWriter.setPermissions(TEST, "ann", List.of("writer"), List.of()));
            assertThat(mayWrite(ann)).isTrue();
            await(lab.accountWriter.setEnabled(TEST, "ann", false));
            assertThat(ann.isValid()).isFalse();
            assertThat(mayRead(ann)).isFalse();
            await(lab.accountWriter.setEnabled(TEST, "ann", true));
            assertThat(mayRead(ann)).isTrue();
            await(lab.accountWriter.removeUser(TEST, "ann"));
            assertThat(ann.isValid()).isFalse();
            assertThat(mayRead(bob)).isTrue();
            assertThat(mayWrite(bob)).isFalse();
        }
    }

    @Test
    void connectionsOfADeletedUserStayUnauthorizedAfterTheUserIsRecreated() {
        try (AccountFixture lab = AccountFixture.withAdministrator()) {
            lab.user("ann", "reader");
            ClientIdentity former = lab.login("ann");
            await(lab.accountWriter.removeUser(TEST, "ann"));
            lab.clock.advance(Duration.ofMillis(1));
            lab.user("ann", "writer");
            assertThat(former.isValid()).isFalse();
        }
    }

    @Test
    void roleChangeUpdatesPermissionsOfItsUsers() {
        try (AccountFixture lab = AccountFixture.withAdministrator()) {
            await(lab.accountWriter.putRole(TEST, "mailer", List.of(grant("queue:mail-*", "write"))));
            lab.user("ann", "mailer");
            ClientIdentity ann = lab.login("ann");
            assertThat(ann.permissions().allowsAny(PermissionDomain.QUEUE, Permission.WRITE))
                    .isTrue();
            assertThat(errorOf(() -> await(lab.accountWriter.removeRole(TEST, "mailer"))))
                    .isEqualTo(ErrorCode.INVALID_ARGUMENT);
            await(lab.accountWriter.putRole(TEST, "mailer", List.of(grant("queue:mail-*", "read"))));
            assertThat(ann.permissions().allowsAny(PermissionDomain.QUEUE, Permission.WRITE))
                    .isFalse();
            assertThat(errorOf(() -> lab.user("eve", "mailor"))).isEqualTo(ErrorCode.INVALID_ARGUMENT);
            assertThat(errorOf(() -> await(lab.accountWriter.putRole(TEST, UserRole.ADMIN, List.of()))))
                    .isEqualTo(ErrorCode.INVALID_ARGUMENT);
        }
    }

    @Test
    void apiKeyHasAtMostThePermissionsOfItsOwner() {
        try (AccountFixture lab = AccountFixture.withAdministrator()) {
            lab.user("ann", "writer");
            ClientIdentity whole = lab.bearer(key(lab, "ann").secret(), HOME);
            ClientIdentity part =
                    lab.bearer(key(lab, "ann", grant("kv", "read")).secret(), HOME);
            ClientIdentity more =
                    lab.bearer(key(lab, "ann", grant("*", "admin")).secret(), HOME);
            assertThat(whole.user()).isEqualTo("ann");
            assertThat(mayWrite(whole)).isTrue();
            assertThat(mayRead(part)).isTrue();
            assertThat(mayWrite(part)).isFalse();
            assertThat(mayWrite(more)).isTrue();
            assertThat(more.permissions().allowsAny(PermissionDomain.ADMIN, Permission.ADMIN))
                    .isFalse();
            await(lab.accountWriter.setPermissions(TEST, "ann", List.of("reader"), List.of()));
            assertThat(mayWrite(whole)).isFalse();
            assertThat(mayWrite(more)).isFalse();
            await(lab.accountWriter.setEnabled(TEST, "ann", false));
            assertThat(whole.isValid()).isFalse();
        }
    }

    @Test
    void apiKeyEnforcesExpiryAndAllowedNetworks() {
        try (AccountFixture lab = AccountFixture.withAdministrator()) {
            CreatedKey key = await(lab.accountWriter.createKey(
                    TEST, new NewKey("ci", "root", List.of(), List.of(CidrRange.of("10.0.0.0/8")), 60)));
            assertThat(key.secret()).startsWith("synap_");
            assertThat(lab.store.all().toString()).doesNotContain(key.secret());
            ClientIdentity client = lab.bearer(key.secret(), "10.1.2.3");
            assertThat(client.isValid()).isTrue();
            assertThat(errorOf(() -> lab.bearer(key.secret(), "11.1.2.3"))).isEqualTo(ErrorCode.WRONG_CREDENTIALS);
            lab.clock.advance(Duration.ofSeconds(60));
            assertThat(client.isValid()).isFalse();
            assertThat(errorOf(() -> lab.bearer(key.secret(), "10.1.2.3"))).isEqualTo(ErrorCode.WRONG_CREDENTIALS);
        }
    }

    @Test
    void tokenIsInvalidatedWhenIssuingKeyExpires() {
        try (AccountFixture own = AccountFixture.withAdministrator()) {
            ClientIdentity key = own.bearer(own.key(List.of(grant("kv", "read")), 10), HOME);
            String token = own.accounts.issueScopedToken(key, HOME, "visitor", List.of(grant("kv", "read")), 600);
            ClientIdentity visitor = own.bearer(token, HOME);
            assertThat(mayRead(visitor)).isTrue();
            own.clock.advance(Duration.ofSeconds(10));
            assertThat(visitor.isValid()).isFalse();
        }
    }

    @Test
    void apiKeysAreRevokedIndividuallyOrWhenOwnerIsDeleted() {
        try (AccountFixture lab = AccountFixture.withAdministrator()) {
            lab.user("ann", "writer");
            CreatedKey first = key(lab, "ann");
            CreatedKey second = key(lab, "ann");
            ClientIdentity client = lab.bearer(first.secret(), HOME);
            await(lab.accountWriter.removeKey(TEST, first.key().id()));
            assertThat(client.isValid()).isFalse();
            await(lab.accountWriter.removeUser(TEST, "ann"));
            assertThat(lab.store.all()).containsOnlyKeys("user/root");
            assertThat(errorOf(() -> lab.bearer(second.secret(), HOME))).isEqualTo(ErrorCode.WRONG_CREDENTIALS);
        }
    }

    @Test
    void lastAdministratorCannotBeRemovedOrDemoted() {
        try (AccountFixture lab = AccountFixture.open()) {
            assertThat(errorOf(() -> lab.user("ann", "writer"))).isEqualTo(ErrorCode.LAST_ADMINISTRATOR);
            lab.user("root", UserRole.ADMIN);
            lab.user("boss", grant("admin", "admin"));
            CompletionStage<?> first = lab.accountWriter.removeUser(TEST, "root");
            CompletionStage<?> second = lab.accountWriter.setEnabled(TEST, "boss", false);
            await(first);
            assertThat(errorOf(() -> await(second))).isEqualTo(ErrorCode.LAST_ADMINISTRATOR);
            assertThat(errorOf(() -> await(lab.accountWriter.removeUser(TEST, "boss"))))
                    .isEqualTo(ErrorCode.LAST_ADMINISTRATOR);
            assertThat(errorOf(
                            () -> await(lab.accountWriter.setPermissions(TEST, "boss", List.of("writer"), List.of()))))
                    .isEqualTo(ErrorCode.LAST_ADMINISTRATOR);
        }
    }

    @Test
    void usersAndKeysAreReloadedFromStore() {
        try (AccountFixture lab = AccountFixture.withAdministrator()) {
            await(lab.accountWriter.createUser(
                    TEST, "ann", PASSWORD, List.of("reader"), List.of(grant("kv:${user}:*", "write"))));
            CreatedKey key = key(lab, "ann", grant("kv", "read"));
            AccountDirectory read = new AccountDirectory(lab.store.all());
            assertThat(read.user("ann")).isEqualTo(lab.accounts.directory().user("ann"));
            assertThat(read.key(key.key().id())).isEqualTo(key.key());
        }
    }

    @Test
    void invalidOrDuplicateUsernamesAndShortPasswordsAreRejected() {
        try (AccountFixture lab = AccountFixture.withAdministrator()) {
            for (String name : List.of("", "a:b", "a\nb", "default", "a".repeat(129))) {
                assertThat(errorOf(() -> lab.user(name, "reader"))).as(name).isEqualTo(ErrorCode.INVALID_ARGUMENT);
            }
            assertThat(errorOf(() -> await(lab.accountWriter.createUser(TEST, "ann", "short", List.of(), List.of()))))
                    .isEqualTo(ErrorCode.INVALID_ARGUMENT);
            assertThat(errorOf(() -> lab.user("root", "reader"))).isEqualTo(ErrorCode.ACCOUNT_EXISTS);
        }
    }

    @Test
    void changingOwnPasswordRequiresCurrentPassword() {
        try (AccountFixture lab = AccountFixture.withAdministrator()) {
            assertThat(errorOf(() -> await(
                            lab.accountWriter.verifyAndSetPassword(TEST, "root", "wrong horse", "another horse"))))
                    .isEqualTo(ErrorCode.WRONG_CREDENTIALS);
            await(lab.accountWriter.verifyAndSetPassword(TEST, "root", PASSWORD, "another horse"));
            assertThat(lab.login("root", "another horse").isValid()).isTrue();
        }
    }

    @Test
    void concurrentPasswordChangeDoesNotUndoAdminReset() {
        try (AccountFixture lab = AccountFixture.withAdministrator()) {
            CompletableFuture<Void> queued = new CompletableFuture<>();
            var _ = lab.accounts.passwordVerifier().run(queued::join);
            // The old password is verified before the reset, and the next one is hashed after it.
            CompletionStage<User> own = lab.accountWriter.verifyAndSetPassword(TEST, "root", PASSWORD, "another horse");
            CompletionStage<User> reset = lab.accountWriter.setPassword(TEST, "root", "the reset horse");
            queued.complete(null);

            await(reset);
            assertThat(errorOf(() -> await(own))).isEqualTo(ErrorCode.WRONG_CREDENTIALS);
            assertThat(lab.login("root", "the reset horse").isValid()).isTrue();
        }
    }

    private static CreatedKey key(AccountFixture lab, String owner, PermissionGrant... grants) {
        return await(lab.accountWriter.createKey(TEST, new NewKey("test", owner, List.of(grants), List.of(), 0)));
    }
}
