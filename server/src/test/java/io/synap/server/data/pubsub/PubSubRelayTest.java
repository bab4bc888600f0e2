package io.synap.server.data.pubsub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.util.concurrent.EventExecutor;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.SynapException;
import io.synap.server.cluster.forwarding.SteppedMemberLinks;
import io.synap.server.control.account.SteppedClock;
import io.synap.server.core.dispatch.SubscriptionEvent;
import io.synap.server.core.dispatch.SubscriptionSink;
import io.synap.server.core.limit.FakeHeap;
import io.synap.server.core.node.ShardBusyException;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.security.EffectivePermissions;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Channels across three members, of which the first one leads. */
class PubSubRelayTest {
    private static final byte[] NEWS = utf8("news");

    private final SteppedMemberLinks cluster = new SteppedMemberLinks();
    private final List<PubSubService> hubs = new ArrayList<>();
    private final SteppedClock clock = new SteppedClock();
    private final List<Runnable> timeouts = new ArrayList<>();

    private final class Reader implements PubSubSubscriber {
        final List<String> got = new ArrayList<>();
        final PubSubSubscription subscription;
        EffectivePermissions permissions = EffectivePermissions.ALL;

        Reader(int member, String pattern, @Nullable String group) {
            subscription = hubs.get(member).subscribe(this, ChannelPattern.levels(pattern), group);
        }

        Reader(int member) {
            this(member, "news", null);
        }

        @Override
        public EventExecutor loop() {
            return cluster.loop();
        }

        @Override
        public void receive(PubSubMessage message, PubSubSubscription subscription) {
            got.add(new String(message.payload(), StandardCharsets.UTF_8));
        }

        @Override
        public void onInterrupted(boolean byFailover) {
            got.add(byFailover ? "failover" : "lost link");
        }

        @Override
        public void flush() {
            // It has no buffer.
        }

        @Override
        public EffectivePermissions permissions() {
            return permissions;
        }
    }

    /** A client in the queue group "g" that takes as many messages as it has credit. */
    private final class Worker implements SubscriptionSink {
        final ChannelSubscription subscription;
        final List<SynapException> ends = new ArrayList<>();
        int credit;

        Worker(int member) {
            this(member, "news", "g");
            subscription.resume();
        }

        /** Its client has no confirmation yet. */
        Worker(int member, String channel, String group) {
            subscription = new ChannelSubscription(
                    new ChannelSubscriptionSource(
                            hubs.get(member), new SlowSubscriberLimits(99, 1 << 20, false), 1, new SplittableRandom(1)),
                    new ChannelSubscription.Options("worker", List.of(channel), group, 99, false, false),
                    this,
                    () -> ClientIdentity.OPEN);
            subscription.subscribe();
        }

        @Override
        public EventExecutor loop() {
            return cluster.loop();
        }

        @Override
        public int capacity() {
            return credit;
        }

        @Override
        public void send(SubscriptionEvent event) {
            credit--;
        }

        @Override
        public void flush(long awaitedPosition) {
            // It has no buffer.
        }

        @Override
        public void end(SynapException reason) {
            ends.add(reason);
        }
    }

    @BeforeEach
    void start() {
        for (int i = 0; i < 3; i++) {
            hubs.add(new PubSubService(new PubSubLimits(5_000, 64, 1024), clock, 0));
            PubSubRelay.install(hubs.getLast(), cluster.add(), cluster::loop, timeouts::add);
        }
        cluster.elect(0);
        cluster.link(1, 2);
        timeouts.removeLast().run();
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private int publish(int leader, String text) {
        PubSubService pubSub = hubs.get(leader);
        pubSub.ensureSubscribersKnown();
        return pubSub.publish(pubSub.createMessage(NEWS, utf8(text), Map.of()));
    }

    @Test
    void publishSendsOneCopyPerNodeButReturnsTheTotalSubscriberCount() {
        List<Reader> readers = List.of(
                new Reader(0), new Reader(1), new Reader(1), new Reader(1, "*", null), new Reader(1, "news", "g"));
        cluster.deliver();
        assertThat(hubs.getFirst().channelSubscriptionCount(NEWS, false)).isEqualTo(4);
        assertThat(publish(0, "a")).isEqualTo(5);
        assertThat(cluster.deliver()).isEqualTo(1);
        assertThat(readers).allSatisfy(each -> assertThat(each.got).containsExactly("a"));

        hubs.get(1).unsubscribe(readers.get(1).subscription);
        cluster.deliver();
        assertThat(publish(0, "b")).isEqualTo(4);
        cluster.cut(1);
        assertThat(publish(0, "c")).isEqualTo(1);
    }

    @Test
    void followerConfirmsSubscribeOnlyAfterNewLeaderHasAllItsSubscriptions() {
        IntStream.range(0, 4_000)
                .forEach(i -> List.of(1, 2).forEach(member -> new Reader(member, "channel-" + i, null)));
        CompletionStage<Integer> known = Objects.requireNonNull(hubs.get(1).whenRegisteredWithLeader())
                .thenApply(_ -> hubs.get(2).subscriptionCount());
        cluster.elect(2);
        cluster.link(1);
        // The limit applies to each member.
        assertThat(known).isCompletedWithValue(8_000);
    }

    @Test
    void subscribeOnFollowerFailsWhileLeadersHeapIsFull() {
        IntStream.range(0, 4_000).forEach(i -> new Reader(1, "channel-" + i, null));
        CompletionStage<Integer> takenAtRefusal = Objects.requireNonNull(new Worker(1).subscription.ready())
                .handle((_, refusal) -> {
                    assertThat(refusal).hasMessageContaining("heap");
                    return hubs.getFirst().subscriptionCount();
                });
        deliverToAFullHeap();

        assertThat(takenAtRefusal.toCompletableFuture().join()).isLessThan(4_000);
        assertThatThrownBy(() -> new Reader(1)).hasMessageContaining("heap");
        clock.advance(Duration.ofSeconds(1));
        CompletionStage<Void> later = new Worker(1).subscription.ready();
        cluster.deliver();
        assertThat(later).isCompleted();
    }

    @Test
    void leaderWithFullHeapStillAcceptsSubscriberIfItsNodeAlreadyReceivesThatChannel() {
        Reader first = new Reader(1);
        cluster.deliver();
        Reader second = new Reader(1);
        deliverToAFullHeap();
        Reader third = new Reader(1);

        publish(0, "a");
        cluster.deliver();
        assertThat(List.of(first, second, third))
                .allSatisfy(each -> assertThat(each.got).containsExactly("a"));
    }

    private void deliverToAFullHeap() {
        withHeap(62, cluster::deliver);
    }

    private static void withHeap(int percent, Runnable action) {
        try (FakeHeap heap = new FakeHeap()) {
            heap.collected(percent, 0);
            action.run();
        }
    }

    @Test
    void newLeaderSlightlyOverHeapLimitStillKeepsExistingSubscriptions() {
        Worker worker = new Worker(2);
        cluster.deliver();
        cluster.elect(1);
        withHeap(62, () -> cluster.link(0, 2));

        assertThat(publish(1, "a")).isEqualTo(1);
        assertThat(worker.ends).isEmpty();
    }

    @Test
    void subscriptionsEndWithAnErrorIfNewLeadersHeapIsFull() {
        List<Worker> workers = List.of(new Worker(2), new Worker(2, "news", ""), new Worker(2, "news.*", ""));
        workers.forEach(each -> each.subscription.resume());
        Worker unconfirmed = new Worker(2, "news", "");
        cluster.deliver();
        cluster.elect(1);
        withHeap(70, () -> cluster.link(0, 2));

        assertThat(hubs.get(1).subscriptionCount()).isZero();
        assertThat(hubs.get(2).subscriptionCount()).isZero();
        assertThat(unconfirmed.ends).isEmpty();
        unconfirmed.subscription.resume();
        assertThat(Stream.concat(workers.stream(), Stream.of(unconfirmed)))
                .allSatisfy(
                        each -> assertThat(each.ends).singleElement().asString().contains("heap"));
        clock.advance(Duration.ofSeconds(1));
        Reader later = new Reader(2);
        cluster.deliver();
        publish(1, "a");
        cluster.deliver();
        assertThat(later.got).containsExactly("a");
    }

    @Test
    void rejectedSubscriptionDoesNotEndRegisteredSubscriptions() {
        Worker known = new Worker(1);
        cluster.deliver();
        Worker sameGroup = new Worker(1);
        Worker refused = new Worker(1, "news", "other");
        refused.subscription.resume();
        withHeap(70, cluster::deliver);

        assertThat(refused.ends).hasSize(1);
        assertThat(List.of(known.ends, sameGroup.ends)).containsOnly(List.of());
        assertThat(publish(0, "a")).isEqualTo(1);
    }

    @Test
    void queueGroupSpreadsMessagesEvenlyOverSubscribersOnDifferentNodes() {
        List<Reader> readers = IntStream.of(0, 1, 1, 2)
                .mapToObj(member -> new Reader(member, "news", "g"))
                .toList();
        cluster.deliver();
        IntStream.range(0, 8).forEach(i -> assertThat(publish(0, "m" + i)).isEqualTo(1));
        cluster.deliver();
        assertThat(readers).allSatisfy(each -> assertThat(each.got).hasSize(2));
        assertThat(readers.stream().flatMap(each -> each.got.stream())).doesNotHaveDuplicates();
    }

    @Test
    void queueGroupSkipsBackpressuredSubscriberOnAnotherNode() {
        Worker slow = new Worker(1);
        Reader fast = new Reader(2, "news", "g");
        assertThat(shareOfTen(fast)).isEqualTo(9);
        slow.credit = 6;
        slow.subscription.resume();
        assertThat(shareOfTen(fast)).isEqualTo(5);
        assertThat(shareOfTen(fast)).isEqualTo(9);
        slow.subscription.close();
        assertThat(shareOfTen(new Reader(1, "news", "g"))).isEqualTo(5);
    }

    private int shareOfTen(Reader reader) {
        cluster.deliver();
        reader.got.clear();
        for (int i = 0; i < 10; i++) {
            publish(0, "m" + i);
            cluster.deliver();
        }
        return reader.got.size();
    }

    @Test
    void abortedLeadershipTransferSendsFailoverNoticeToSubscribers() {
        Reader reader = new Reader(1);
        cluster.abortHandover(0);
        cluster.link(1, 2);
        assertThat(reader.got).containsExactly("failover");
    }

    @Test
    void failoverOfAnotherShardGroupReachesMembersThatDoNotWatchIt() {
        List<Reader> readers = List.of(new Reader(0), new Reader(1));
        cluster.deliver();

        hubs.getFirst().notifyOtherGroupFailover();
        cluster.deliver();
        publish(0, "after");
        cluster.deliver();

        assertThat(readers).allSatisfy(each -> assertThat(each.got).containsExactly("failover", "after"));
    }

    @Test
    void keyspaceNotificationEmittedOnEveryNodeIsDeliveredOnce() {
        Reader plain = new Reader(1);
        Reader forbidden = new Reader(1, "news", "g");
        Reader shared = new Reader(1, "news", "g");
        forbidden.permissions = EffectivePermissions.NONE;
        cluster.deliver();
        hubs.forEach(pubSub -> pubSub.dispatcher(cluster.loop())
                .publish(pubSub.createServerNotification(NEWS, utf8("set"), PermissionDomain.KV, utf8("key"), false)));
        cluster.deliver();
        assertThat(plain.got).containsExactly("set");
        assertThat(shared.got).containsExactly("set");
        assertThat(forbidden.got).isEmpty();
    }

    @Test
    void newLeaderHoldsPublishesUntilAllFollowersHaveResentTheirSubscriptions() {
        List<Reader> readers = List.of(new Reader(0), new Reader(1), new Reader(2));
        cluster.deliver();
        publish(0, "before");
        cluster.deliver();
        cluster.elect(1);
        cluster.link(2);
        assertThatThrownBy(() -> publish(1, "early")).isInstanceOf(ShardBusyException.class);
        cluster.link(0);
        assertThat(publish(1, "after")).isEqualTo(3);
        cluster.deliver();
        assertThat(readers).allSatisfy(each -> assertThat(each.got).containsExactly("before", "failover", "after"));
    }

    @Test
    void newLeaderAcceptsPublishesAfterTimeoutIfADeadFollowerNeverResubscribes() {
        cluster.elect(1);
        cluster.link(2);
        timeouts.removeLast().run();
        assertThat(publish(1, "a")).isZero();
    }

    @Test
    void followerReconnectWarnsSubscribersOfPossibleLossAndCausesNoDuplicateDelivery() {
        Reader reader = new Reader(1);
        cluster.deliver();
        cluster.link(1);
        assertThat(publish(0, "a")).isEqualTo(1);
        cluster.deliver();
        assertThat(reader.got).containsExactly("lost link", "a");
    }

    @Test
    void dropInAnotherShardGroupIsReportedBetweenTheMessagesToAffectedSubscribersOnAllMembers() {
        List<Reader> affected = List.of(new Reader(0), new Reader(0, "*", "g"));
        Reader onFollower = new Reader(1);
        List<Reader> unaffected = List.of(new Reader(0, "sport", null), new Reader(2, "sport", null));
        cluster.deliver();
        publish(0, "a");
        cluster.deliver();

        hubs.getFirst().notifyDroppedByOtherGroup(List.of(ChannelPattern.channel(NEWS)));
        publish(0, "b");
        cluster.deliver();

        assertThat(hubs.getFirst().channelSubscriptionCount(NEWS, false))
                .as("subscriptions after the leader has closed the follower's link")
                .isOne();
        cluster.link(1);
        assertThat(affected).allSatisfy(each -> assertThat(each.got).containsExactly("a", "lost link", "b"));
        assertThat(onFollower.got).containsExactly("a", "lost link");
        assertThat(unaffected).allSatisfy(each -> assertThat(each.got).isEmpty());
    }

    @Test
    void dropOfTooManyChannelsToListIsReportedToAllSubscribers() {
        Reader reader = new Reader(0, "sport", null);

        hubs.getFirst().notifyDroppedByOtherGroup(List.of());
        cluster.deliver();

        assertThat(reader.got).containsExactly("lost link");
    }

    @Test
    void followerThatFindsTheSameLeaderAgainReportsALostLinkInsteadOfAFailover() {
        Reader reader = new Reader(1);
        cluster.deliver();
        cluster.rediscoverLeader(1, 0);
        assertThat(reader.got).containsExactly("lost link");
    }
}
