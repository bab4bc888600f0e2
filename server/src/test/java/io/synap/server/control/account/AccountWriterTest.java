package io.synap.server.control.account;

import static io.synap.server.control.account.AccountFixture.HOME;
import static io.synap.server.control.account.AccountFixture.PASSWORD;
import static io.synap.server.control.account.AccountFixture.TEST;
import static io.synap.server.control.account.AccountFixture.await;
import static io.synap.server.control.account.AccountFixture.errorOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.error.ErrorCode;
import io.synap.server.control.account.AccountWriter.Author;
import io.synap.server.control.account.AccountWriter.NewKey;
import io.synap.server.core.topology.RequestEffects;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Changes that are applied after their author has lost the permission. */
final class AccountWriterTest {
    private static final List<String> ADMIN = List.of(UserRole.ADMIN);

    @Test
    void demotedAdministratorCanManageOnlyOwnApiKeys() {
        try (AccountFixture lab = AccountFixture.withAdministrator()) {
            lab.user("eve", UserRole.ADMIN);
            Author eve = Author.of(lab.login("eve"), HOME, RequestEffects.NONE);
            await(lab.accountWriter.putRole(eve, "unused", List.of()));
            ApiKey ofRoot =
                    await(lab.accountWriter.createKey(eve, keyOf("root"))).key();
            await(lab.accountWriter.setPermissions(TEST, "eve", List.of(), List.of()));

            Stream.<CompletionStage<?>>of(
                            lab.accountWriter.setPermissions(eve, "eve", ADMIN, List.of()),
                            lab.accountWriter.putUser(eve, "eve", "", user -> user.withPermissions(ADMIN, List.of())),
                            lab.accountWriter.createUser(eve, "other", "", ADMIN, List.of()),
                            lab.accountWriter.setPassword(eve, "root", "another horse"),
                            lab.accountWriter.setEnabled(eve, "eve", true),
                            lab.accountWriter.putRole(eve, "unused", List.of()),
                            lab.accountWriter.removeRole(eve, "unused"),
                            lab.accountWriter.createKey(eve, keyOf("root")),
                            lab.accountWriter.removeKey(eve, ofRoot.id()),
                            lab.accountWriter.removeUser(eve, "root"))
                    .forEach(change -> assertThat(errorOf(() -> await(change))).isEqualTo(ErrorCode.NO_PERMISSION));

            ApiKey own = await(lab.accountWriter.createKey(eve, keyOf("eve"))).key();
            await(lab.accountWriter.removeKey(eve, own.id()));
        }
    }

    @Test
    void sessionOpenedBeforeAPasswordResetCannotCreateAnApiKey() {
        try (AccountFixture lab = AccountFixture.withAdministrator()) {
            Author before = Author.of(lab.login("root"), HOME, RequestEffects.NONE);
            await(lab.accountWriter.setPassword(TEST, "root", "the reset horse"));

            assertThat(errorOf(() -> await(lab.accountWriter.createKey(before, keyOf("root")))))
                    .isEqualTo(ErrorCode.UNAUTHENTICATED);
        }
    }

    @Test
    void onlyOneOfTwoConcurrentAnonymousRequestsCanCreateTheFirstAdministrator() {
        try (AccountFixture lab = AccountFixture.open()) {
            Author guest = Author.of(lab.accounts.guest(), HOME, RequestEffects.NONE);
            CompletableFuture<Void> queued = new CompletableFuture<>();
            var _ = lab.accounts.passwordVerifier().run(queued::join);
            CompletionStage<User> first = lab.accountWriter.createUser(guest, "root", PASSWORD, ADMIN, List.of());
            CompletionStage<User> second = lab.accountWriter.createUser(guest, "eve", PASSWORD, ADMIN, List.of());
            queued.complete(null);

            await(first);
            assertThat(errorOf(() -> await(second))).isEqualTo(ErrorCode.UNAUTHENTICATED);
        }
    }

    private static NewKey keyOf(String user) {
        return new NewKey("key", user, List.of(), List.of(), 0);
    }
}
