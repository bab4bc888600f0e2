package io.synap.server.account;

import static io.synap.server.account.AccountLab.HOME;
import static io.synap.server.account.AccountLab.PASSWORD;
import static io.synap.server.account.AccountLab.TEST;
import static io.synap.server.account.AccountLab.await;
import static io.synap.server.account.AccountLab.errorOf;
import static io.synap.server.account.AccountLab.grant;
import static io.synap.server.account.AccountLab.mayRead;
import static io.synap.server.account.AccountLab.mayWrite;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.error.ErrorCode;
import io.synap.server.account.AccountChanges.CreatedKey;
import io.synap.server.account.AccountChanges.NewKey;
import io.synap.server.security.Domain;
import io.synap.server.security.Grant;
import io.synap.server.security.Identity;
import io.synap.server.security.Network;
import io.synap.server.security.Permission;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class AccountsTest {
    @Test
    void guestsMayDoEverythingUntilThereIsAnAccount() {
        try (AccountLab lab = AccountLab.open()) {
            Identity guest = lab.accounts.guest();
            assertThat(guest.rights().isUnlimited()).isTrue();
            lab.user("root", Role.ADMIN);
            assertThat(guest.isValid()).isFalse();
            assertThat(mayRead(guest)).isFalse();
        }
    }

    @Test
    void guestsMayDoNothingOnAServerThatOthersReachOrThatHasAnAdministratorsKey() {
        try (AccountLab reachable = AccountLab.of(Optional.empty(), false);
                AccountLab keyed = AccountLab.of(Optional.of("0123456789abcdef"), true)) {
            assertThat(reachable.accounts.guest().isValid()).isFalse();
            assertThat(keyed.accounts.guest().isValid()).isFalse();
        }
    }

    @Test
    void theAdministratorsKeyMayDoEverythingAndIsNotStored() {
        try (AccountLab lab = AccountLab.of(Optional.of("0123456789abcdef"), true)) {
            Identity admin = lab.accounts.bearer("0123456789abcdef", HOME);
            assertThat(admin.rights().isUnlimited()).isTrue();
            assertThat(lab.store.all()).isEmpty();
            assertThat(errorOf(() -> lab.accounts.bearer("0123456789abcdeF", HOME)))
                    .isEqualTo(ErrorCode.WRONG_CREDENTIALS);
        }
    }

    @Test
    void aUserLogsInWithTheRightPasswordOnly() {
        try (AccountLab lab = AccountLab.withAdministrator()) {
            lab.user("ann", "reader");
            Identity ann = lab.login("ann");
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
    void anUnknownUserTakesAsLongAsAWrongPassword() {
        try (AccountLab lab = AccountLab.withAdministrator()) {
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

    private static long refusalNanos(AccountLab lab, String user) {
        long began = System.nanoTime();
        assertThat(AccountLab.errorOf(() -> lab.login(user, "wrong"))).isEqualTo(ErrorCode.WRONG_CREDENTIALS);
        return System.nanoTime() - began;
    }

    @Test
    void aVerifiedPasswordIsKnownUntilItChanges() {
        try (AccountLab lab = AccountLab.withAdministrator()) {
            assertThat(lab.accounts.known("root", PASSWORD, HOME)).isNull();
            lab.login("root");
            assertThat(lab.accounts.known("root", PASSWORD, HOME)).isNotNull();
            assertThat(lab.accounts.known("root", "wrong horse", HOME)).isNull();
            await(lab.changes.setPassword(TEST, "root", "another horse"));
            assertThat(lab.accounts.known("root", PASSWORD, HOME)).isNull();
            assertThat(errorOf(() -> lab.login("root"))).isEqualTo(ErrorCode.WRONG_CREDENTIALS);
            assertThat(lab.login("root", "another horse").isValid()).isTrue();
        }
    }

    @Test
    void onlyAdministratorsIssueTokensForOtherUsers() {
        try (AccountLab lab = AccountLab.withAdministrator()) {
            List<Grant> grants = AccountLab.granted("room");
            lab.user("anna", grants.toArray(Grant[]::new));
            lab.user("berta", grants.toArray(Grant[]::new));
            Identity anna = lab.login("anna");
            assertThat(lab.accounts.newToken(anna, AccountLab.HOME, "anna", grants, 60))
                    .isNotEmpty();
            assertThat(lab.accounts.newToken(anna, AccountLab.HOME, "visitor", grants, 60))
                    .isNotEmpty();
            assertThat(AccountLab.errorOf(() -> lab.accounts.newToken(anna, AccountLab.HOME, "berta", grants, 60)))
                    .isEqualTo(ErrorCode.NO_PERMISSION);
            assertThat(lab.tokenFor("berta", 60)).isNotEmpty();
        }
    }

    @Test
    void wrongPasswordsOfOneClientDoNotKeepOutOthers() {
        try (AccountLab lab = AccountLab.withAdministrator()) {
            List<CompletableFuture<Identity>> guesses = Stream.generate(() -> lab.accounts
                            .login("root", "wrong password", "10.0.0.1")
                            .toCompletableFuture())
                    .limit(100)
                    .toList();
            // Each guess that was verified in the meantime has freed a place for another one.
            long verified = guesses.stream()
                    .filter(CompletableFuture::isDone)
                    .filter(guess -> AccountLab.errorOf(() -> AccountLab.await(guess)) != ErrorCode.OVERLOADED)
                    .count();
            assertThat(lab.login("root").isValid()).isTrue();
            long refused = guesses.stream()
                    .filter(guess -> AccountLab.errorOf(() -> AccountLab.await(guess)) == ErrorCode.OVERLOADED)
                    .count();
            assertThat(refused).isBetween(83 - verified, 84L);
        }
    }

    @Test
    void openConnectionsFollowTheirAccount() {
        try (AccountLab lab = AccountLab.withAdministrator()) {
            lab.user("ann", "reader");
            lab.user("bob", "reader");
            Identity ann = lab.login("ann");
            Identity bob = lab.login("bob");
            await(lab.changes.setRights(TEST, "ann", List.of("writer"), List.of()));
            assertThat(mayWrite(ann)).isTrue();
            await(lab.changes.setEnabled(TEST, "ann", false));
            assertThat(ann.isValid()).isFalse();
            assertThat(mayRead(ann)).isFalse();
            await(lab.changes.setEnabled(TEST, "ann", true));
            assertThat(mayRead(ann)).isTrue();
            await(lab.changes.removeUser(TEST, "ann"));
            assertThat(ann.isValid()).isFalse();
            assertThat(mayRead(bob)).isTrue();
            assertThat(mayWrite(bob)).isFalse();
        }
    }

    @Test
    void aUserWithTheNameOfAFormerOneInheritsNoConnection() {
        try (AccountLab lab = AccountLab.withAdministrator()) {
            lab.user("ann", "reader");
            Identity former = lab.login("ann");
            await(lab.changes.removeUser(TEST, "ann"));
            lab.clock.advance(Duration.ofMillis(1));
            lab.user("ann", "writer");
            assertThat(former.isValid()).isFalse();
        }
    }

    @Test
    void aChangedRoleChangesItsUsers() {
        try (AccountLab lab = AccountLab.withAdministrator()) {
            await(lab.changes.putRole(TEST, "mailer", List.of(grant("queue:mail-*", "write"))));
            lab.user("ann", "mailer");
            Identity ann = lab.login("ann");
            assertThat(ann.rights().allowAny(Domain.QUEUE, Permission.WRITE)).isTrue();
            assertThat(errorOf(() -> await(lab.changes.removeRole(TEST, "mailer"))))
                    .isEqualTo(ErrorCode.INVALID_ARGUMENT);
            await(lab.changes.putRole(TEST, "mailer", List.of(grant("queue:mail-*", "read"))));
            assertThat(ann.rights().allowAny(Domain.QUEUE, Permission.WRITE)).isFalse();
            assertThat(errorOf(() -> lab.user("eve", "mailor"))).isEqualTo(ErrorCode.INVALID_ARGUMENT);
            assertThat(errorOf(() -> await(lab.changes.putRole(TEST, Role.ADMIN, List.of()))))
                    .isEqualTo(ErrorCode.INVALID_ARGUMENT);
        }
    }

    @Test
    void aKeyHasAtMostTheRightsOfItsOwner() {
        try (AccountLab lab = AccountLab.withAdministrator()) {
            lab.user("ann", "writer");
            Identity whole = lab.accounts.bearer(key(lab, "ann").secret(), HOME);
            Identity part =
                    lab.accounts.bearer(key(lab, "ann", grant("kv", "read")).secret(), HOME);
            Identity more =
                    lab.accounts.bearer(key(lab, "ann", grant("*", "admin")).secret(), HOME);
            assertThat(whole.user()).isEqualTo("ann");
            assertThat(mayWrite(whole)).isTrue();
            assertThat(mayRead(part)).isTrue();
            assertThat(mayWrite(part)).isFalse();
            assertThat(mayWrite(more)).isTrue();
            assertThat(more.rights().allowAny(Domain.ADMIN, Permission.ADMIN)).isFalse();
            await(lab.changes.setRights(TEST, "ann", List.of("reader"), List.of()));
            assertThat(mayWrite(whole)).isFalse();
            assertThat(mayWrite(more)).isFalse();
            await(lab.changes.setEnabled(TEST, "ann", false));
            assertThat(whole.isValid()).isFalse();
        }
    }

    @Test
    void aKeyIsLimitedToItsTimeAndItsNetworks() {
        try (AccountLab lab = AccountLab.withAdministrator()) {
            CreatedKey key = await(lab.changes.createKey(
                    TEST, new NewKey("ci", "root", List.of(), List.of(Network.of("10.0.0.0/8")), 60)));
            assertThat(key.secret()).startsWith("synap_");
            assertThat(lab.store.all().toString()).doesNotContain(key.secret());
            Identity client = lab.accounts.bearer(key.secret(), "10.1.2.3");
            assertThat(client.isValid()).isTrue();
            assertThat(errorOf(() -> lab.accounts.bearer(key.secret(), "11.1.2.3")))
                    .isEqualTo(ErrorCode.WRONG_CREDENTIALS);
            lab.clock.advance(Duration.ofSeconds(60));
            assertThat(client.isValid()).isFalse();
            assertThat(errorOf(() -> lab.accounts.bearer(key.secret(), "10.1.2.3")))
                    .isEqualTo(ErrorCode.WRONG_CREDENTIALS);
        }
    }

    @Test
    void keysGoWithTheirOwnerAndOneByOne() {
        try (AccountLab lab = AccountLab.withAdministrator()) {
            lab.user("ann", "writer");
            CreatedKey first = key(lab, "ann");
            CreatedKey second = key(lab, "ann");
            Identity client = lab.accounts.bearer(first.secret(), HOME);
            await(lab.changes.removeKey(TEST, first.key().id()));
            assertThat(client.isValid()).isFalse();
            await(lab.changes.removeUser(TEST, "ann"));
            assertThat(lab.store.all()).containsOnlyKeys("user/root");
            assertThat(errorOf(() -> lab.accounts.bearer(second.secret(), HOME)))
                    .isEqualTo(ErrorCode.WRONG_CREDENTIALS);
        }
    }

    @Test
    void anAdministratorAlwaysRemains() {
        try (AccountLab lab = AccountLab.open()) {
            assertThat(errorOf(() -> lab.user("ann", "writer"))).isEqualTo(ErrorCode.LAST_ADMINISTRATOR);
            lab.user("root", Role.ADMIN);
            lab.user("boss", grant("admin", "admin"));
            CompletionStage<?> first = lab.changes.removeUser(TEST, "root");
            CompletionStage<?> second = lab.changes.setEnabled(TEST, "boss", false);
            await(first);
            assertThat(errorOf(() -> await(second))).isEqualTo(ErrorCode.LAST_ADMINISTRATOR);
            assertThat(errorOf(() -> await(lab.changes.removeUser(TEST, "boss"))))
                    .isEqualTo(ErrorCode.LAST_ADMINISTRATOR);
            assertThat(errorOf(() -> await(lab.changes.setRights(TEST, "boss", List.of("writer"), List.of()))))
                    .isEqualTo(ErrorCode.LAST_ADMINISTRATOR);
        }
    }

    @Test
    void accountsOutliveTheProcess() {
        try (AccountLab lab = AccountLab.withAdministrator()) {
            await(lab.changes.createUser(
                    TEST, "ann", PASSWORD, List.of("reader"), List.of(grant("kv:${user}:*", "write"))));
            CreatedKey key = key(lab, "ann", grant("kv", "read"));
            Directory read = new Directory(lab.store.all());
            assertThat(read.user("ann")).isEqualTo(lab.accounts.directory().user("ann"));
            assertThat(read.key(key.key().id())).isEqualTo(key.key());
        }
    }

    @Test
    void namesAndPasswordsAreChecked() {
        try (AccountLab lab = AccountLab.withAdministrator()) {
            for (String name : List.of("", "a:b", "a\nb", "default", "a".repeat(129))) {
                assertThat(errorOf(() -> lab.user(name, "reader"))).as(name).isEqualTo(ErrorCode.INVALID_ARGUMENT);
            }
            assertThat(errorOf(() -> await(lab.changes.createUser(TEST, "ann", "short", List.of(), List.of()))))
                    .isEqualTo(ErrorCode.INVALID_ARGUMENT);
            assertThat(errorOf(() -> lab.user("root", "reader"))).isEqualTo(ErrorCode.ACCOUNT_EXISTS);
        }
    }

    @Test
    void usersChangeTheirPasswordWithTheOldOne() {
        try (AccountLab lab = AccountLab.withAdministrator()) {
            assertThat(errorOf(() -> await(lab.changes.setPassword(TEST, "root", "wrong horse", "another horse"))))
                    .isEqualTo(ErrorCode.WRONG_CREDENTIALS);
            await(lab.changes.setPassword(TEST, "root", PASSWORD, "another horse"));
            assertThat(lab.login("root", "another horse").isValid()).isTrue();
        }
    }

    private static CreatedKey key(AccountLab lab, String owner, Grant... grants) {
        return await(lab.changes.createKey(TEST, new NewKey("test", owner, List.of(grants), List.of(), 0)));
    }
}
