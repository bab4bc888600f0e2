package io.synap.server.data.presence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.protocol.oplog.Bytes;
import io.synap.server.cluster.forwarding.SteppedMemberLinks;
import io.synap.server.core.limit.FakeHeap;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Presence across three members, of which the first one leads. */
class PresenceRelayTest {
    private static final Bytes ROOM = Bytes.utf8("lobby");
    private static final int GRACE_MILLIS = 5_000;

    private SteppedMemberLinks cluster = new SteppedMemberLinks();
    private final List<PresenceService> nodes = new ArrayList<>();
    private long now;

    @BeforeEach
    void start() {
        start(3);
    }

    private void start(int membersMax) {
        for (int i = 0; i < 3; i++) {
            nodes.add(new PresenceService(
                    new PresenceLimits(GRACE_MILLIS, membersMax, 10), Clock.systemUTC(), () -> now));
            PresenceRelay.install(nodes.getLast(), cluster.add());
        }
        cluster.elect(0);
        cluster.link(1, 2);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private PresenceService.Registration join(int node, String member) {
        PresenceService.Registration hold = nodes.get(node).join(ROOM, member, Bytes.EMPTY);
        cluster.deliver();
        hold.confirm();
        return hold;
    }

    private List<String> watch(int node) {
        List<String> seen = new ArrayList<>();
        nodes.get(node)
                .watch(
                        ROOM,
                        change -> seen.add(
                                (change.joined() ? "+" : "-") + change.member().id() + " " + change.members()));
        cluster.deliver();
        return seen;
    }

    private void advance(long millis) {
        now += millis;
        nodes.forEach(PresenceService::removeExpiredMembers);
        cluster.deliver();
    }

    @Test
    void subscribersOnAllNodesReceiveTheSameJoinAndLeaveEvents() {
        join(0, "a");
        List<List<String>> watchers = List.of(watch(0), watch(1), watch(2));
        PresenceService.Registration first = join(1, "b");
        PresenceService.Registration second = join(2, "b");
        first.close();
        join(2, "c");
        second.close();
        cluster.deliver();
        advance(GRACE_MILLIS);
        assertThat(watchers).containsOnly(List.of("+b 2", "+c 3", "-b 2"));
    }

    @Test
    void roomMemberLimitIsEnforcedAcrossNodes() {
        IntStream.range(0, 3).forEach(node -> join(node, "m" + node));
        assertThatThrownBy(() -> join(1, "late")).hasMessageContaining("presence.members_max");
    }

    @Test
    void leaderWithFullHeapRejectsPresenceJoinOfClientConnectedToAFollower() {
        PresenceService.Registration hold = nodes.get(1).join(ROOM, "late", Bytes.EMPTY);
        try (FakeHeap heap = new FakeHeap()) {
            heap.collected(62, 0);
            cluster.deliver();
        }

        assertThatThrownBy(hold::confirm).hasMessageContaining("heap");
        assertThat(nodes.getFirst().totalMembers()).isZero();
    }

    /** Returns a list that collects the errors that end the hold. The hold is closed on error. */
    private List<String> refusals(PresenceService.Registration hold, PresenceService.Registration... others) {
        List<String> seen = new ArrayList<>();
        hold.onRefusal(reason -> cluster.loop().execute(() -> {
            seen.add(reason.code().name());
            hold.close();
            List.of(others).forEach(PresenceService.Registration::close);
        }));
        return seen;
    }

    private List<String> refusalsOfAWatcher(int node) {
        PresenceService.Registration watch = nodes.get(node).watch(ROOM, _ -> {});
        List<String> seen = refusals(nodes.get(node).registerObserver(ROOM), watch);
        cluster.deliver();
        return seen;
    }

    private static void withHeap(int percent, Runnable action) {
        try (FakeHeap heap = new FakeHeap()) {
            heap.collected(percent, 0);
            action.run();
        }
    }

    @Test
    void newLeaderSlightlyOverHeapLimitStillKeepsExistingPresenceMembers() {
        List<String> refusals = refusals(join(2, "a"));
        cluster.elect(1);
        withHeap(62, () -> cluster.link(0, 2));

        assertThat(nodes.get(1).memberCount(ROOM)).isEqualTo(1);
        assertThat(refusals).isEmpty();
    }

    @Test
    void presenceSubscriptionsEndWithAnErrorIfNewLeadersHeapIsFull() {
        List<List<String>> refusals = List.of(refusals(join(2, "a")), refusalsOfAWatcher(0));
        cluster.elect(1);
        withHeap(70, () -> cluster.link(0, 2));

        assertThat(refusals).containsOnly(List.of("LIMIT_REACHED"));
        assertThat(nodes.get(1).totalMembers()).isZero();
        join(2, "later");
        assertThat(nodes.get(2).memberCount(ROOM)).isEqualTo(1);
    }

    @Test
    void followerEndsPresenceSubscriptionsOnFullHeapAndReloadsMembersForNextSubscriber() {
        List<List<String>> refusals = List.of(refusals(join(1, "a")), refusalsOfAWatcher(1));
        nodes.getFirst().join(ROOM, "b", Bytes.EMPTY);
        withHeap(70, cluster::deliver);

        assertThat(refusals).containsOnly(List.of("LIMIT_REACHED"));
        assertThat(nodes.get(1).totalMembers()).isZero();
        watch(1);
        assertThat(nodes.get(1).list(ROOM, null, 9))
                .extracting(PresentMember::id)
                .containsExactly("a", "b");
    }

    @Test
    void followerRejectsNewPresenceJoinsAfterAFullHeapMadeItDropTheMemberList() {
        join(1, "a");
        nodes.getFirst().join(ROOM, "b", Bytes.EMPTY);
        withHeap(70, cluster::deliver);

        assertThatThrownBy(() -> nodes.get(1).registerObserver(ROOM)).hasMessageContaining("heap");
        assertThatThrownBy(() -> nodes.get(1).join(ROOM, "c", Bytes.EMPTY)).hasMessageContaining("heap");
    }

    @Test
    void followerWithFullHeapStillAcceptsInfoUpdateOfAUserWhoIsAlreadyPresent() {
        join(0, "a");
        List<String> refusals = refusalsOfAWatcher(1);
        nodes.getFirst().join(ROOM, "a", Bytes.utf8("{}"));
        withHeap(70, cluster::deliver);

        assertThat(refusals).isEmpty();
        assertThat(nodes.get(1).memberCount(ROOM)).isEqualTo(1);
    }

    @Test
    void largePresenceListReachesFollowerIntactDespiteConcurrentJoinsAndLeaves() {
        cluster.close();
        cluster = new SteppedMemberLinks();
        nodes.clear();
        start(3_000);
        cluster.limitQueues(1 << 20);
        PresenceService leader = nodes.getFirst();
        Bytes info = Bytes.utf8("1".repeat(PresenceLimits.INFO_BYTES_MAX));
        List<PresenceService.Registration> holds = IntStream.range(1_000, 3_000)
                .mapToObj(i -> leader.join(ROOM, "m" + i, info))
                .toList();
        holds.getFirst().close();
        holds.getLast().close();
        now += GRACE_MILLIS;

        List<String> joins = new ArrayList<>();
        nodes.get(1).watch(ROOM, change -> {
            if (change.joined()) {
                joins.add(change.member().id() + " " + change.members());
            }
        });
        // It runs after the first page is queued.
        cluster.loop().execute(() -> {
            leader.removeExpiredMembers();
            leader.join(ROOM, "a", info);
            leader.join(ROOM, "z", info);
        });
        CompletionStage<Integer> atConfirmation = Objects.requireNonNull(
                        nodes.get(1).whenLeaderAcknowledged())
                .thenApply(_ -> nodes.get(1).memberCount(ROOM));
        cluster.deliver();

        assertThat(atConfirmation).isCompletedWithValue(2_000);
        assertThat(joins).containsExactly("a 1999", "z 2000");
        assertThat(nodes.get(1).list(ROOM, null, 3_000))
                .extracting(PresentMember::id)
                .isEqualTo(leader.list(ROOM, null, 3_000).stream()
                        .map(PresentMember::id)
                        .toList());
    }

    @Test
    void failoverCausesNoJoinOrLeaveEventsIfNodesReconnectWithinGracePeriod() {
        IntStream.range(0, 3).forEach(node -> join(node, "m" + node));
        List<List<String>> watchers = List.of(watch(0), watch(1), watch(2));
        cluster.elect(1);
        cluster.link(2);
        advance(GRACE_MILLIS - 1);
        cluster.link(0);
        advance(2 * GRACE_MILLIS);
        assertThat(watchers).containsOnly(List.of());
        assertThat(nodes.get(1).list(ROOM, null, 9))
                .extracting(PresentMember::connections)
                .containsExactly(1, 1, 1);
    }

    @Test
    void leaveEventsAreEmittedForClientsOfCrashedLeaderEvenIfNewLeaderNeverSawThem() {
        join(0, "gone");
        join(0, "moves");
        List<String> seen = watch(2);
        cluster.elect(1);
        join(1, "meanwhile");
        cluster.link(2);
        advance(GRACE_MILLIS - 1);
        join(1, "moves");
        advance(1);
        assertThat(seen).containsExactly("+meanwhile 3", "-gone 2");
    }

    @Test
    void leaveEventsAreEmittedForClientsOfCrashedFollowerAfterGracePeriod() {
        join(1, "gone");
        List<String> seen = watch(2);
        cluster.cut(1);
        advance(GRACE_MILLIS);
        assertThat(seen).containsExactly("-gone 0");
    }

    @Test
    void followerDropsCachedPresenceListWhenLastLocalClientLeavesTheRoom() {
        join(0, "a");
        join(1, "b").close();
        cluster.deliver();
        assertThat(nodes.get(1).totalMembers()).isZero();
    }
}
