package io.synap.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class RaftGroupClientTest {
    /** Completes just after the caller has found it incomplete. */
    private static final class LateResponse extends CompletableFuture<Optional<String>> {
        @Override
        public Optional<String> getNow(Optional<String> absent) {
            Optional<String> current = super.getNow(absent);
            complete(Optional.of("late"));
            return current;
        }
    }

    @Test
    void clusterStatusQueryReturnsWithoutWaitingForASlowMember() {
        assertThat(RaftGroupClient.collectResponses(
                        List.of(CompletableFuture.completedFuture(Optional.of("prompt")), new LateResponse()), 0))
                .containsExactly("prompt");
    }

    @Test
    void statusQueryWaitsPastItsTimeoutIfNoMemberHasAnsweredYet() {
        assertThat(RaftGroupClient.collectResponses(
                        List.of(CompletableFuture.completedFuture(Optional.<String>empty()), new LateResponse()), 0))
                .containsExactly("late");
    }
}
