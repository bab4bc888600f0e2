package io.synap.server.data.pubsub;

import static io.synap.server.data.pubsub.ChannelPatternTest.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.channel.DefaultEventLoop;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.Eventually;
import io.synap.server.core.dispatch.PartialGather;
import io.synap.server.core.security.EffectivePermissions;
import io.synap.server.core.security.PermissionGrant;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Delivery on and between event loops. */
class PubSubServiceTest {
    private final DefaultEventLoop first = new DefaultEventLoop();
    private final DefaultEventLoop second = new DefaultEventLoop();
    private PubSubService pubSub = new PubSubService(new PubSubLimits(1000, 64, 1 << 20), Clock.systemUTC(), 0);

    @AfterEach
    void stop() {
        first.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
        second.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }

    /** A subscriber that records the messages that it receives. */
    private static final class Reader implements PubSubSubscriber {
        final EventExecutor loop;
        final List<String> got = Collections.synchronizedList(new ArrayList<>());
        volatile int flushes;
        volatile boolean full;
        volatile EffectivePermissions permissions = EffectivePermissions.ALL;
        volatile int gaps;

        Reader(EventExecutor loop) {
            this.loop = loop;
        }

        @Override
        public EventExecutor loop() {
            return loop;
        }

        @Override
        public void receive(PubSubMessage message, PubSubSubscription subscription) {
            got.add(subscription.pattern().text() + " " + new String(message.payload(), StandardCharsets.UTF_8));
        }

        @Override
        @SuppressWarnings("NonAtomicVolatileUpdate") // One thread writes.
        public void flush() {
            flushes++;
        }

        @Override
        @SuppressWarnings("NonAtomicVolatileUpdate") // One thread writes.
        public void onMessagesDropped() {
            gaps++;
        }

        @Override
        public EffectivePermissions permissions() {
            return permissions;
        }

        @Override
        public boolean isFull() {
            return full;
        }
    }

    private static <T> T on(EventExecutor loop, Callable<T> action) {
        return loop.submit(action).syncUninterruptibly().getNow();
    }

    private PubSubSubscription subscribe(Reader reader, ChannelPattern pattern, @Nullable String group) {
        return on(reader.loop, () -> pubSub.subscribe(reader, pattern, group));
    }

    private void unsubscribe(PubSubSubscription subscription) {
        on(subscription.subscriber().loop(), () -> {
            pubSub.unsubscribe(subscription);
            return true;
        });
    }

    private int publish(EventExecutor loop, String channel, String payload) {
        return on(loop, () -> {
            PubSubDispatcher own = pubSub.dispatcher(loop);
            return own.publish(pubSub.createMessage(bytes(channel), bytes(payload), Map.of()));
        });
    }

    /** Waits for in-flight messages. Each cross-loop delivery is a task that runs after the earlier tasks. */
    private void settle() {
        for (int i = 0; i < 3; i++) {
            on(first, () -> true);
            on(second, () -> true);
        }
    }

    @Test
    void statisticsCountAChannelOnceThatSeveralReportsOmit() {
        Reader reader = new Reader(first);
        Stream.of("a", "b", "c", "d.*").forEach(name -> subscribe(reader, ChannelPattern.levels(name), null));
        // This size fits four fingerprints, and no name.
        SubscriptionReport report = SubscriptionReport.of(pubSub, new PubSubRpcs.ReportRequest(Optional.empty(), 32));
        SubscriptionReport cut = SubscriptionReport.of(pubSub, new PubSubRpcs.ReportRequest(Optional.empty(), 24));

        SubscriptionReport.Merged merged = SubscriptionReport.merge(
                new PartialGather<>(Map.of(2, report, 3, report, 4, cut), List.of()),
                Stream.of(ChannelPattern.levels("a")));

        assertThat(merged.sum().omittedChannels()).isEqualTo(2);
        assertThat(merged.sum().omittedWildcards()).isEqualTo(1);
        assertThat(merged.missingGroups()).containsExactly(4);
    }

    @Test
    void queueGroupKeepsDeliveringAfterOtherSubscribersOfItsPatternLeave() {
        ChannelPattern jobs = ChannelPattern.levels("jobs");
        List<Reader> readers = List.of(new Reader(first), new Reader(first), new Reader(first));
        List<PubSubSubscription> members =
                readers.stream().map(each -> subscribe(each, jobs, "workers")).toList();
        unsubscribe(subscribe(new Reader(first), jobs, null));
        unsubscribe(members.get(0));
        unsubscribe(members.get(2));
        assertThat(publish(first, "jobs", "1")).isEqualTo(1);
        unsubscribe(subscribe(new Reader(first), jobs, "others"));
        assertThat(publish(first, "jobs", "2")).isEqualTo(1);
        settle();
        assertThat(readers.get(1).got).containsExactly("jobs 1", "jobs 2");
    }

    @Test
    void messageIsDeliveredOncePerMatchingChannelOrPatternSubscription() {
        Reader reader = new Reader(first);
        subscribe(reader, ChannelPattern.channel(bytes("a.b")), null);
        subscribe(reader, ChannelPattern.levels("a.*"), null);
        subscribe(reader, ChannelPattern.glob(bytes("a*")), null);
        subscribe(reader, ChannelPattern.glob(bytes("b*")), null);
        subscribe(reader, ChannelPattern.shardChannel(bytes("a.b")), null);
        assertThat(publish(first, "a.b", "1")).isEqualTo(3);
        assertThat(publish(first, "x", "2")).isZero();
        assertThat(reader.got).containsExactly("a.b 1", "a.* 1", "a* 1");
        settle();
        assertThat(reader.flushes).isEqualTo(1);
    }

    private List<Reader> crowd(String... channels) {
        List<Reader> readers =
                Stream.generate(() -> new Reader(first)).limit(300).toList();
        for (String channel : channels) {
            on(
                    first,
                    () -> readers.stream()
                            .map(each -> pubSub.subscribe(each, ChannelPattern.levels(channel), null))
                            .toList());
        }
        return readers;
    }

    private int publishOnFirst(String channel, String payload) {
        return pubSub.dispatcher(first).publish(pubSub.createMessage(bytes(channel), bytes(payload), Map.of()));
    }

    @Test
    void broadcastYieldsAndWritesABurstOnceInPublicationOrder() {
        List<Reader> readers = crowd("a", "b");
        Reader both = readers.get(200);
        subscribe(both, ChannelPattern.levels("private"), null);
        Reader late = new Reader(first);

        var servedBeforeNextTask = on(first, () -> {
            assertThat(publishOnFirst("a", "1")).isEqualTo(300);
            publishOnFirst("b", "2");
            publishOnFirst("private", "3");
            pubSub.subscribe(late, ChannelPattern.levels("a"), null);
            publishOnFirst("a", "4");
            return first.submit(
                    () -> readers.stream().filter(each -> each.flushes > 0).count());
        });

        assertThat(servedBeforeNextTask.syncUninterruptibly().getNow()).isBetween(1L, 150L);
        Eventually.until(() -> late.flushes == 1);
        assertThat(late.got).containsExactly("a 4");
        assertThat(both.got).containsExactly("a 1", "b 2", "private 3", "a 4");
        assertThat(readers).filteredOn(each -> !each.equals(both)).allSatisfy(each -> {
            assertThat(each.got).containsExactly("a 1", "b 2", "a 4");
            assertThat(each.flushes).isEqualTo(1);
        });
    }

    @Test
    void publisherThatOutrunsABroadcastDeliversItItself() {
        List<Reader> readers = crowd("a");
        // The header makes a message large, but is not recorded.
        Map<String, String> padding = Map.of("p", "x".repeat((int) BroadcastQueue.LAG_BYTES_MAX / 10));

        int slowest = on(first, () -> {
            for (int i = 0; i < 100; i++) {
                pubSub.dispatcher(first).publish(pubSub.createMessage(bytes("a"), bytes("" + i), padding));
            }
            return readers.stream().mapToInt(each -> each.got.size()).min().orElseThrow();
        });

        assertThat(slowest).isGreaterThanOrEqualTo(80);
        List<String> sent = IntStream.range(0, 100).mapToObj(i -> "a " + i).toList();
        Eventually.until(() -> readers.stream().allMatch(each -> each.got.equals(sent)));
    }

    @Test
    void messagesReachOtherEventLoopsInOrder() {
        Reader near = new Reader(first);
        Reader far = new Reader(second);
        subscribe(near, ChannelPattern.channel(bytes("c")), null);
        subscribe(far, ChannelPattern.channel(bytes("c")), null);
        List<String> sent = IntStream.range(0, 1000).mapToObj(i -> "c " + i).toList();
        on(first, () -> {
            PubSubDispatcher dispatcher = pubSub.dispatcher(first);
            for (int i = 0; i < 1000; i++) {
                assertThat(dispatcher.publish(pubSub.createMessage(bytes("c"), bytes("" + i), Map.of())))
                        .isEqualTo(2);
            }
            return true;
        });
        assertThat(near.got).isEqualTo(sent);
        settle();
        assertThat(far.got).hasSize(1000);
        assertThat(far.got).isEqualTo(sent);
        settle();
        assertThat(far.flushes).isGreaterThan(0);
        assertThat(far.flushes).isLessThan(5);
    }

    @Test
    void publishOrderIsPreservedAcrossPublisherThreads() {
        Reader byName = new Reader(second);
        Reader byPattern = new Reader(second);
        Reader inGroup = new Reader(second);
        subscribe(byName, ChannelPattern.channel(bytes("c")), null);
        subscribe(byPattern, ChannelPattern.levels("*"), null);
        subscribe(inGroup, ChannelPattern.levels(">"), "workers");
        on(first, () -> {
            pubSub.dispatcher(first).publish(pubSub.createMessage(bytes("c"), bytes("1"), Map.of()));
            // The first loop has not come to its other tasks, and the second publishes to its own subscribers.
            assertThat(publish(second, "c", "2")).isEqualTo(3);
            return pubSub.dispatcher(first).publish(pubSub.createMessage(bytes("c"), bytes("3"), Map.of()));
        });
        assertThat(pubSub.publish(pubSub.createMessage(bytes("c"), bytes("4"), Map.of())))
                .isEqualTo(3);
        settle();
        assertThat(byName.got).containsExactly("c 1", "c 2", "c 3", "c 4");
        assertThat(byPattern.got).containsExactly("* 1", "* 2", "* 3", "* 4");
        assertThat(inGroup.got).containsExactly("> 1", "> 2", "> 3", "> 4");
    }

    @Test
    void publishFromAnExternalThreadReachesEveryEventLoop() {
        Reader near = new Reader(first);
        Reader far = new Reader(second);
        subscribe(near, ChannelPattern.levels(">"), null);
        subscribe(far, ChannelPattern.levels(">"), null);
        assertThat(pubSub.publish(pubSub.createMessage(bytes("c"), bytes("1"), Map.of())))
                .isEqualTo(2);
        settle();
        assertThat(near.got).hasSize(1);
        assertThat(far.got).hasSize(1);
        assertThat(pubSub.publishedCount()).isEqualTo(1);
        settle();
        assertThat(pubSub.deliveryCount()).isEqualTo(2);
    }

    @Test
    void keyspaceNotificationReachesOnlyClientsThatMayReadTheKey() {
        Reader all = new Reader(first);
        Reader some = new Reader(second);
        some.permissions = EffectivePermissions.of(List.of(PermissionGrant.of("kv:a*", List.of("read"))), "");
        for (Reader each : List.of(all, some)) {
            subscribe(each, ChannelPattern.channel(bytes("c")), null);
            subscribe(each, ChannelPattern.levels("c"), "workers");
        }
        for (String key : List.of("b1", "b2", "a")) {
            on(
                    first,
                    () -> pubSub.publish(pubSub.createServerNotification(
                            bytes("c"), bytes(key), PermissionDomain.KV, bytes(key), false)));
        }
        on(
                first,
                () -> pubSub.publish(pubSub.createServerNotification(
                        bytes("c"), bytes("room a"), PermissionDomain.STREAM, bytes("a"), false)));
        settle();
        assertThat(some.got).contains("c a").allMatch("c a"::equals);
        assertThat(all.got).contains("c b1", "c b2", "c a", "c room a");
        assertThat(Collections.frequency(all.got, "c b1") + Collections.frequency(all.got, "c b2"))
                .as("the group selects a member that may read the key")
                .isEqualTo(4);
    }

    @Test
    void queueGroupDeliversRoundRobinAndSkipsFullSubscribers() {
        List<Reader> readers = List.of(new Reader(first), new Reader(second), new Reader(first));
        ChannelPattern pattern = ChannelPattern.levels("jobs.*");
        readers.forEach(reader -> subscribe(reader, pattern, "workers"));
        for (int i = 0; i < 30; i++) {
            assertThat(publish(first, "jobs.x", "" + i)).isEqualTo(1);
        }
        settle();
        readers.forEach(reader -> assertThat(reader.got).hasSize(10));
        readers.get(1).full = true;
        for (int i = 0; i < 30; i++) {
            publish(first, "jobs.x", "" + i);
        }
        assertThat(readers.get(1).got).hasSize(10);
    }

    @Test
    void unsubscribeStopsDeliveryAndIsIdempotent() {
        Reader reader = new Reader(first);
        PubSubSubscription one = subscribe(reader, ChannelPattern.channel(bytes("a")), null);
        PubSubSubscription two = subscribe(reader, ChannelPattern.glob(bytes("*")), null);
        unsubscribe(one);
        unsubscribe(one);
        publish(first, "a", "1");
        unsubscribe(two);
        assertThat(publish(first, "a", "2")).isZero();
        assertThat(reader.got).containsExactly("* 1");
        assertThat(pubSub.subscriptionCount()).isZero();
        assertThat(pubSub.patternCount()).isZero();
        assertThat(pubSub.channels(null, false)).isEmpty();
    }

    @Test
    void subscriberGetsNoMessagePublishedBeforeItSubscribed() {
        Reader early = new Reader(second);
        Reader late = new Reader(second);
        subscribe(early, ChannelPattern.channel(bytes("a")), null);
        on(first, () -> {
            pubSub.dispatcher(first).publish(pubSub.createMessage(bytes("a"), bytes("1"), Map.of()));
            // The message is still on its way to the other loop.
            subscribe(late, ChannelPattern.channel(bytes("a")), null);
            pubSub.dispatcher(first).publish(pubSub.createMessage(bytes("a"), bytes("2"), Map.of()));
            return true;
        });
        settle();
        assertThat(early.got).hasSize(2);
        assertThat(late.got).hasSize(1);
        assertThat(late.got).containsExactly("a 2");
    }

    @Test
    void subscriptionCountChannelLengthAndMessageSizeLimitsAreEnforced() {
        pubSub = new PubSubService(new PubSubLimits(2, 8, 16), Clock.systemUTC(), 0);
        Reader reader = new Reader(first);
        subscribe(reader, ChannelPattern.channel(bytes("a")), null);
        PubSubSubscription second = subscribe(reader, ChannelPattern.channel(bytes("b")), null);
        assertThatThrownBy(() -> subscribe(reader, ChannelPattern.channel(bytes("c")), null))
                .isInstanceOfSatisfying(
                        SynapException.class, error -> assertThat(error.code()).isEqualTo(ErrorCode.OVERLOADED));
        unsubscribe(second);
        subscribe(reader, ChannelPattern.channel(bytes("c")), null);
        assertThatThrownBy(() -> subscribe(reader, ChannelPattern.channel(new byte[9]), null))
                .isInstanceOfSatisfying(
                        SynapException.class, error -> assertThat(error.code()).isEqualTo(ErrorCode.CHANNEL_TOO_LONG));
        assertThatThrownBy(() -> pubSub.createMessage(bytes("c"), new byte[17], Map.of()))
                .isInstanceOfSatisfying(
                        SynapException.class, error -> assertThat(error.code()).isEqualTo(ErrorCode.MESSAGE_TOO_LARGE));
    }

    @Test
    void backloggedEventLoopDropsMessagesAndNotifiesItsSubscribersOfTheGap() {
        pubSub = new PubSubService(new PubSubLimits(10, 64, 32 << 20), Clock.systemUTC(), 0);
        Reader far = new Reader(second);
        subscribe(far, ChannelPattern.channel(bytes("a")), null);
        CountDownLatch busy = new CountDownLatch(1);
        Future<Boolean> held = second.submit(() -> {
            busy.await();
            return true;
        });
        for (int i = 0; i < 5; i++) {
            pubSub.publish(pubSub.createMessage(bytes("a"), new byte[20 << 20], Map.of()));
        }
        busy.countDown();
        assertThat(held.syncUninterruptibly().isSuccess()).isTrue();
        settle();
        assertThat(far.got).hasSize(3);
        assertThat(far.gaps).isEqualTo(1);
        assertThat(pubSub.droppedCount(MessageDropReason.LOOP_BACKLOG)).isEqualTo(2);
        pubSub.publish(pubSub.createMessage(bytes("a"), bytes("after"), Map.of()));
        settle();
        assertThat(far.got).hasSize(4);
    }

    @Test
    void unsubscribingManyChannelsAndPatternsLeavesNoState() {
        Map<String, PubSubSubscription> standing = new HashMap<>();
        Reader reader = new Reader(first);
        on(first, () -> {
            for (int i = 0; i < 300; i++) {
                standing.put("c" + i, pubSub.subscribe(reader, ChannelPattern.channel(bytes("c" + i)), null));
                standing.put("l" + i, pubSub.subscribe(reader, ChannelPattern.levels("l" + i + ".*.x"), null));
                standing.put("g" + i, pubSub.subscribe(reader, ChannelPattern.glob(bytes("g" + i + "*")), null));
            }
            return true;
        });
        assertThat(publish(first, "c7", "1")).isEqualTo(1);
        assertThat(publish(first, "l7.y.x", "2")).isEqualTo(1);
        assertThat(publish(first, "g299.z", "3")).isEqualTo(3);
        assertThat(pubSub.patternCount()).isEqualTo(600);
        standing.values().forEach(this::unsubscribe);
        assertThat(publish(first, "c7", "1")).isZero();
        assertThat(publish(first, "l7.y.x", "2")).isZero();
        assertThat(publish(first, "g299.z", "3")).isZero();
        assertThat(pubSub.isEmpty()).isTrue();
    }
}
