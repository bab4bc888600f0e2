package io.synap.server.core.topology;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.protocol.error.SynapException;
import io.synap.replication.replica.ClientPorts;
import io.synap.server.core.topology.LeaderTracker.Server;
import io.synap.server.core.topology.MemberSessionClient.Ticket;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Members of shard group 1 and the session table of group 2's leader, with a clock that the test advances. */
class MemberSessionTest {
    private static final Server LEADER = new Server("m1", "localhost", new ClientPorts(1, 2), "token").withGroup(2);
    private static final Server OWN_LEADER = new Server("n2", "localhost", new ClientPorts(1, 2), "own");
    private static final Server OWN_SUCCESSOR = new Server("n3", "localhost", new ClientPorts(1, 2), "successor");

    /** A request for a fence, which the test answers. */
    private record Fence(Server leader, int group, CompletableFuture<Void> result) {}

    private long nanos;
    private long incarnations;
    private boolean partitioned;
    private boolean ownsShards = true;
    private boolean isOwnLeaderReachable = true;
    private @Nullable Server ownLeader = OWN_LEADER;
    private final List<Fence> fences = new ArrayList<>();
    private final MemberSessionTable table = new MemberSessionTable(() -> nanos);
    private final List<SessionHeartbeat> sent = new ArrayList<>();
    private final List<Ticket> closed = new ArrayList<>();
    private CompletableFuture<Void> closing = CompletableFuture.completedFuture(null);
    private final MemberSessionClient member = start("n1");

    private MemberSessionClient start(String name) {
        MemberSessionClient client = new MemberSessionClient(name, () -> nanos, () -> --incarnations, () -> ownLeader);
        client.setFenceTransport((leader, owner) -> {
            fences.add(new Fence(leader, owner.group(), new CompletableFuture<>()));
            return fences.getLast().result;
        });
        client.setHttpTransport((_, heartbeat) -> {
            sent.add(heartbeat);
            return partitioned
                    ? CompletableFuture.failedFuture(new IOException("timeout"))
                    : CompletableFuture.completedFuture(heartbeat.text())
                            .thenCompose(text -> table.heartbeat(SessionHeartbeat.parse(text)));
        });
        return client;
    }

    private static CompletableFuture<Ticket> ticket(MemberSessionClient client) {
        return client.requestTicket(LEADER, 1, /* isRelay= */ false);
    }

    private boolean admits(Ticket ticket) {
        MemberSessionTable.Connection connection = () -> {
            closed.add(ticket);
            return closing;
        };
        return table.admit(Objects.requireNonNull(ticket.text()), connection) != null;
    }

    private Ticket connect(MemberSessionClient client) {
        Ticket ticket = ticket(client).resultNow();
        assertThat(admits(ticket)).isTrue();
        return ticket;
    }

    private void advanceSeconds(int seconds, Ticket... inUse) {
        for (int i = 0; i < seconds; i++) {
            nanos += TimeUnit.SECONDS.toNanos(1);
            Stream.of(inUse).forEach(Ticket::renew);
            table.expire();
            member.tick(_ -> ownsShards);
        }
    }

    @Test
    void nodeResumesForwardingOnlyAfterLeaderConfirmsThatTheLostConnectionIsClosed() {
        Ticket lost = connect(member);
        connect(member);
        closing = new CompletableFuture<>();

        lost.revoke();
        CompletableFuture<Ticket> next = ticket(member);

        assertThat(closed).containsExactly(lost);
        assertThat(next).isNotDone();
        closing.complete(null);
        assertThat(admits(next.resultNow())).isTrue();
    }

    @Test
    void lostWriteStaysFencedHoweverLongItsOwnerIsPaused() {
        Ticket lost = ticket(member).resultNow();
        partitioned = true;
        lost.revoke();

        for (int second = 0; second < 60; second++) {
            nanos += TimeUnit.SECONDS.toNanos(1);
            member.tick(_ -> ownsShards);
        }
        assertThat(ticket(member)).isCompletedExceptionally();
        table.expire();
        partitioned = false;
        // The session has outlasted the pause, so its backoff must end.
        nanos += TimeUnit.SECONDS.toNanos(1);
        connect(member);

        assertThat(admits(lost)).isFalse();
    }

    @Test
    void ownerOfALostWriteStaysUnconfirmedUntilItAnswers() {
        Ticket lost = ticket(member).resultNow();
        partitioned = true;

        lost.revoke();
        assertThat(member.unconfirmedOwners()).containsExactly(LEADER);
        advanceSeconds(60);
        assertThat(member.unconfirmedOwners()).containsExactly(LEADER);

        partitioned = false;
        advanceSeconds(1);
        assertThat(member.unconfirmedOwners()).isEmpty();
    }

    @Test
    void unconfirmedOwnerIsForgottenAfterItHasLostItsShards() {
        Ticket lost = ticket(member).resultNow();
        partitioned = true;
        lost.revoke();

        ownsShards = false;
        advanceSeconds(60);

        assertThat(member.unconfirmedOwners()).isEmpty();
    }

    @Test
    void unconfirmedRevocationDelaysNeitherTheOwnersSuccessorNorAnotherGroup() {
        loseRequestToOwnLeader(/* isRelay= */ false);

        assertThat(ticket(member)).isCompleted();
        assertThat(member.requestTicket(OWN_SUCCESSOR, 1, /* isRelay= */ false)).isCompleted();
    }

    @Test
    void formerRelayAsksForAFenceOnlyAfterItsLeaderHasConfirmedTheRevocation() {
        loseRequestToOwnLeader(/* isRelay= */ true);

        assertThat(ticket(member)).isCompletedExceptionally();
        assertThat(fences).isEmpty();
        isOwnLeaderReachable = true;
        advanceSeconds(1);
        CompletableFuture<Ticket> direct = ticket(member);

        assertThat(direct).isNotDone();
        fences.getFirst().result.complete(null);
        assertThat(direct).isCompleted();
        assertThat(ticket(member)).isCompleted();
        assertThat(fences).hasSize(1);
    }

    @Test
    void formerRelayAsksTheSuccessorOfItsLeaderForTheFence() {
        loseRequestToOwnLeader(/* isRelay= */ true);
        ownLeader = null;
        assertThat(ticket(member)).isCompletedExceptionally();

        ownLeader = OWN_SUCCESSOR;
        advanceSeconds(1);

        assertThat(ticket(member)).isNotDone();
        assertThat(fences).extracting(Fence::leader).containsExactly(OWN_SUCCESSOR);
    }

    @Test
    void formerRelayNeedsNoFenceAsTheLeader() {
        loseRequestToOwnLeader(/* isRelay= */ true);
        ownLeader = null;

        member.setLeadingTerm(4);

        assertThat(ticket(member)).isCompleted();
    }

    @Test
    void fenceThatFailsForOneGroupDelaysNoOtherGroupAndIsRequestedAgain() {
        relayedTicket().reportLostRequest();
        CompletableFuture<Ticket> unreachable = ticket(member);
        member.fenceRelayedWrites(LEADER.withGroup(3));
        assertThat(fences).extracting(Fence::group).containsExactly(2, 3);

        fences.getLast().result.complete(null);
        assertThat(member.requestTicket(LEADER.withGroup(3), 1, /* isRelay= */ false))
                .isCompleted();
        assertThat(member.requestTicket(OWN_LEADER, 1, /* isRelay= */ false)).isCompleted();
        fences.getFirst().result.completeExceptionally(new IOException("timeout"));

        assertThat(unreachable).isCompletedExceptionally();
        assertThat(ticket(member)).as("during the backoff").isCompletedExceptionally();
        advanceSeconds(1);
        assertThat(ticket(member)).isNotDone();
        assertThat(fences).extracting(Fence::group).containsExactly(2, 3, 2);
    }

    @Test
    void fenceOfAnOwnerDoesNotHoldForItsSuccessor() {
        relayedTicket().reportLostRequest();
        member.fenceRelayedWrites(LEADER);
        fences.getFirst().result.complete(null);
        Server successor = new Server("m2", "localhost", new ClientPorts(1, 2), "successor").withGroup(2);

        CompletableFuture<Ticket> direct = member.requestTicket(successor, 1, /* isRelay= */ false);

        assertThat(direct).isNotDone();
        fences.getLast().result.complete(null);
        assertThat(direct).isCompleted();
    }

    @Test
    void ticketWaitsOnlyForTheFenceOfEarlierLosses() {
        Ticket relayed = relayedTicket();
        relayed.reportLostRequest();
        CompletableFuture<Ticket> first = ticket(member);
        relayed.reportLostRequest();
        CompletableFuture<Ticket> second = ticket(member);
        assertThat(fences).hasSize(1);

        fences.getFirst().result.complete(null);

        assertThat(first).isCompleted();
        assertThat(second).isNotDone();
        fences.getLast().result.complete(null);
        assertThat(second).isCompleted();
    }

    @Test
    void onlyALeaderConfirmsAFenceAndOnlyAfterTheOwnerHasClosedTheLostConnection() {
        Ticket lost = connect(member);
        assertThat(member.confirmFence(LEADER, LEADER.token(), 1)).isCompletedExceptionally();
        member.setLeadingTerm(4);
        assertThat(member.confirmFence(null, LEADER.token(), 1)).isCompletedExceptionally();
        assertThat(member.confirmFence(LEADER, "successor", 1)).isCompletedExceptionally();
        closing = new CompletableFuture<>();
        lost.revoke();

        CompletableFuture<Long> confirmation = member.confirmFence(LEADER, LEADER.token(), 1);

        assertThat(confirmation).isNotDone();
        closing.complete(null);
        assertThat(confirmation).isCompleted();
    }

    private Ticket relayedTicket() {
        member.setHttpTransport((_, _) -> CompletableFuture.completedFuture(1L));
        return member.requestTicket(OWN_LEADER, 1, /* isRelay= */ true).resultNow();
    }

    /** Revokes a ticket after {@link #OWN_LEADER} has become unreachable. All other leaders confirm each heartbeat. */
    private void loseRequestToOwnLeader(boolean isRelay) {
        member.setHttpTransport((leader, _) -> isOwnLeaderReachable || !leader.equals(OWN_LEADER)
                ? CompletableFuture.completedFuture(1L)
                : CompletableFuture.failedFuture(new IOException("timeout")));
        Ticket lost = member.requestTicket(OWN_LEADER, 1, isRelay).resultNow();
        isOwnLeaderReachable = false;
        lost.revoke();
    }

    @Test
    void nodeThatLostTwoConnectionsGetsNoNewFencingTokenWhileLeaderHasClosedOnlyOne() {
        Ticket first = connect(member);
        Ticket second = connect(member);
        CompletableFuture<Void> firstClosing = new CompletableFuture<>();
        closing = firstClosing;
        first.revoke();
        closing = new CompletableFuture<>();
        second.revoke();
        CompletableFuture<Ticket> next = ticket(member);

        firstClosing.complete(null);

        assertThat(next).isNotDone();
    }

    @Test
    void revokedFencingTokensStayRejectedWhenRevocationListOverflows() {
        List<Ticket> late = Stream.generate(() -> ticket(member).resultNow())
                .limit(MemberSessionTable.REVOKED_MAX + 10)
                .toList();
        partitioned = true;
        late.forEach(Ticket::revoke);
        assertThat(ticket(member)).isCompletedExceptionally();

        partitioned = false;
        connect(member);

        assertThat(late).noneMatch(this::admits);
        assertThat(sent).allMatch(each -> each.revoked().size() <= MemberSessionClient.REVOCATIONS_PER_HEARTBEAT);
    }

    @Test
    void leaderExpiresSessionOfPartitionedMemberAndRejectsItsFencingTokens() {
        Ticket waiting = connect(member);
        Ticket late = ticket(member).resultNow();
        advanceSeconds(60, waiting);
        partitioned = true;
        advanceSeconds(10, waiting);
        assertThat(closed).isEmpty();

        advanceSeconds(1, waiting);
        assertThat(closed).containsExactly(waiting);

        advanceSeconds(120, waiting);
        partitioned = false;
        nanos += TimeUnit.MILLISECONDS.toNanos(100);
        connect(member);
        assertThat(admits(late)).isFalse();
        assertThat(waiting.renew()).isFalse();
    }

    @Test
    void requestsShareTheConnectionAttemptsToAnUnreachableLeader() {
        connect(member);
        partitioned = true;
        advanceSeconds(2);
        sent.clear();

        for (int millis = 0; millis < 1000; millis++) {
            nanos += TimeUnit.MILLISECONDS.toNanos(1);
            assertThat(ticket(member)).isCompletedExceptionally();
        }

        assertThat(sent).hasSize(10);
    }

    @Test
    void electionOnEitherSideEndsTheHeartbeatBackoff() {
        List<Runnable> elections =
                List.of(() -> member.leaderChanged(LEADER.group(), LEADER.name()), () -> member.setLeadingTerm(4));
        connect(member);
        for (Runnable election : elections) {
            partitioned = true;
            advanceSeconds(6);
            partitioned = false;
            assertThat(ticket(member)).isCompletedExceptionally();

            election.run();

            connect(member);
        }
    }

    @Test
    void sessionsDoNotExpireJustBecauseTheLeaderProcessWasPaused() {
        connect(member);

        nanos += TimeUnit.MINUTES.toNanos(1);
        table.expire();

        assertThat(closed).isEmpty();
    }

    @Test
    void delayedHeartbeatFromBeforeANodeRestartDoesNotReviveItsOldSession() {
        Ticket before = connect(member);
        Ticket late = ticket(member).resultNow();
        advanceSeconds(1);
        SessionHeartbeat delayed = sent.getLast();

        connect(start("n1"));
        table.heartbeat(delayed).join();

        assertThat(closed).containsExactly(before);
        assertThat(admits(late)).isFalse();
    }

    @Test
    void sameMemberNameInDifferentShardGroupsGetsSeparateSessions() {
        connect(member);

        start("n1").requestTicket(LEADER, 3, /* isRelay= */ false).join();

        assertThat(closed).isEmpty();
    }

    @Test
    void remoteShardGroupClosesOldLeadersConnectionsWhenNewLeaderAnnouncesHigherTerm() {
        member.setLeadingTerm(4);
        Ticket inFlight = connect(member);
        MemberSessionClient successor = start("n2");
        connect(successor);

        successor.setLeadingTerm(5);

        assertThat(closed).containsExactly(inFlight);
        inFlight.revoke();
        assertThat(ticket(member)).isCompletedExceptionally();
    }

    @Test
    void gracefulLeadershipTransferKeepsForwardingConnectionsOfFormerLeaderOpen() {
        member.setLeadingTerm(4);
        connect(member);
        member.setLeadingTerm(SessionHeartbeat.NOT_LEADING);
        MemberSessionClient successor = start("n2");
        successor.setLeadingTerm(5);

        connect(successor);

        assertThat(closed).isEmpty();
    }

    @Test
    void nodeStopsSendingHeartbeatsToAnotherShardGroupWhileItsSessionIsIdle() {
        connect(member);
        advanceSeconds(15);
        sent.clear();

        advanceSeconds(5);

        assertThat(sent).isEmpty();
        connect(member);
    }

    @Test
    void nodeRefusesToForwardRequestsToALeaderThatAssignsNoEpoch() {
        member.setHttpTransport((_, _) -> CompletableFuture.completedFuture(MemberSessionClient.NO_EPOCH));

        assertThat(ticket(member)).isCompletedExceptionally();
    }

    @Test
    void nodeRefusesToForwardWhileItCannotRevokeALostRequest() {
        Ticket lost = connect(member);
        partitioned = true;
        lost.revoke();

        assertThat(ticket(member)).isCompletedExceptionally();
    }

    @Test
    void pendingRequestToLeaderForFencingTokenFailsWhenLeaderChanges() {
        CompletableFuture<Long> response = new CompletableFuture<>();
        member.setHttpTransport((_, _) -> response);
        CompletableFuture<Ticket> waiting = ticket(member);
        member.leaderChanged(LEADER.group(), LEADER.name());
        member.leaderChanged(LEADER.group() + 1, "m2");
        assertThat(waiting).isNotDone();

        member.leaderChanged(LEADER.group(), "m2");

        assertThat(waiting).isCompletedExceptionally();
        response.complete(1L);
        assertThat(ticket(member)).isCompleted();
    }

    @Test
    void malformedFencingTokensAndHeartbeatsAreRejected() {
        connect(member);
        for (String text : List.of("", ".", "1", "1.x", "1.-1", "0;1;true;0;x;n1")) {
            assertThat(table.admit(text, () -> closing)).isNull();
            assertThatThrownBy(() -> SessionHeartbeat.parse(text)).isInstanceOf(SynapException.class);
        }
    }
}
