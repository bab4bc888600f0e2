package io.synap.server.data.pubsub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.util.concurrent.ImmediateEventExecutor;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.Eventually;
import io.synap.server.data.pubsub.PubSubRpcs.InterestRequest;
import io.synap.server.data.pubsub.PubSubRpcs.InterestUpdate;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Tests which messages are forwarded to another shard group. Invalidations are recorded but not delivered, so each test
 * also covers a lost invalidation.
 */
class RemoteGroupInterestTest {
    private static final int SENDER = 2;

    private final List<Integer> invalidated = new ArrayList<>();
    private final List<Integer> responseBytes = new ArrayList<>();
    private final RemoteGroupInterest copy = new RemoteGroupInterest(SENDER, this::call);
    private Leader leader = new Leader();
    private @Nullable ErrorCode failure;

    /** The leader of the receiving group. */
    private final class Leader {
        final PubSubService pubSub = new PubSubService(new PubSubLimits(100_000, 256, 1024), Clock.systemUTC(), 0);
        final ShardGroupInterestLog log = new ShardGroupInterestLog(pubSub.index(), invalidated::add);
        final PubSubSubscriber subscriber =
                new ConnectionlessSubscribers.NoOpSubscriber(ImmediateEventExecutor.INSTANCE);

        Leader() {
            pubSub.index().setListener(log);
        }
    }

    private Optional<InterestUpdate> call(InterestRequest request) {
        if (failure != null) {
            throw new SynapException(failure);
        }
        try {
            var codec = PubSubRpcs.INTEREST.responseCodec().apply(request);
            byte[] response = codec.encode(leader.log.respond(request));
            responseBytes.add(response.length);
            return codec.decode(response);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private PubSubSubscription subscribe(ChannelPattern pattern) {
        return leader.pubSub.subscribe(leader.subscriber, pattern, null);
    }

    private PubSubSubscription subscribe(String pattern) {
        return subscribe(ChannelPattern.levels(pattern));
    }

    private List<PubSubSubscription> subscribeMany(int count) {
        return IntStream.range(0, count).mapToObj(i -> subscribe("user." + i)).toList();
    }

    private ForwardedPubSubMessage message(String channel, boolean sharded) {
        return new ForwardedPubSubMessage(leader.pubSub.createMessage(utf8(channel), utf8("text"), Map.of()), sharded);
    }

    /** Publishes one batch and returns the channels of the forwarded messages. */
    private List<String> forwardedChannels(boolean outdated, String... channels) throws Exception {
        return copy
                .filterSubscribed(
                        Stream.of(channels).map(each -> message(each, false)).toList(), outdated)
                .stream()
                .map(each -> new String(each.message().channel(), StandardCharsets.UTF_8))
                .toList();
    }

    @Test
    void onlyMessagesWithRemoteSubscribersAreForwardedInOrder() throws Exception {
        subscribe("news");
        subscribe("orders.*.paid");
        subscribe(ChannelPattern.glob(utf8("h?llo*")));
        subscribe(ChannelPattern.shardChannel(utf8("sharded")));

        assertThat(forwardedChannels(false, "hello!", "sport", "orders.eu.paid", "orders.eu", "sharded", "news"))
                .containsExactly("hello!", "orders.eu.paid", "news");
        assertThat(copy.hasSubscriber(message("sharded", true))).isTrue();
        assertThat(copy.hasSubscriber(message("news", true))).isFalse();
        assertThat(copy.hasSubscriber(message("hello", true))).isFalse();
    }

    @Test
    void newRemoteSubscriberGetsFirstMessageDespiteStaleSubscriptionCacheOnSender() throws Exception {
        subscribe("old");
        assertThat(forwardedChannels(false, "old", "news")).containsExactly("old");

        subscribe("news");
        subscribe("orders.>");

        assertThat(forwardedChannels(false, "news", "old", "orders.eu")).containsExactly("news", "old", "orders.eu");
        assertThat(invalidated).containsExactly(SENDER);
    }

    @Test
    void messageIsNotForwardedToRemoteSubscriberThatSubscribedAfterItWasPublished() throws Exception {
        assertThat(forwardedChannels(false, "news")).isEmpty();
        // A stalled thread makes the estimate of the subscription's time earlier.
        Eventually.holds(() -> {
            ForwardedPubSubMessage early = message("news", false);
            Eventually.until(() -> System.nanoTime() - early.createdNanos() > 5_000_000);
            PubSubSubscription news = subscribe("news");
            ForwardedPubSubMessage late = message("news", false);
            List<ForwardedPubSubMessage> selected = copy.filterSubscribed(List.of(early, late), true);
            leader.pubSub.unsubscribe(news);
            assertThat(selected).contains(late);
            return selected.size() == 1;
        });
    }

    @Test
    void publisherWaitsOnlyForAKnownSubscriberOrAStaleCopy() throws Exception {
        subscribe("news");
        assertThat(copy.mayHaveSubscriber(message("sport", false))).isTrue();

        assertThat(forwardedChannels(true, "sport")).isEmpty();
        assertThat(copy.mayHaveSubscriber(message("sport", false))).isFalse();
        assertThat(copy.mayHaveSubscriber(message("news", false))).isTrue();

        copy.markStale();
        assertThat(copy.mayHaveSubscriber(message("sport", false))).isTrue();
    }

    @Test
    void forwardingStopsAfterTheLastUnsubscribe() throws Exception {
        PubSubSubscription first = subscribe("orders.>");
        PubSubSubscription second = subscribe("orders.>");
        leader.pubSub.unsubscribe(first);
        assertThat(forwardedChannels(true, "orders.eu")).containsExactly("orders.eu");

        leader.pubSub.unsubscribe(second);

        assertThat(invalidated).containsExactly(SENDER);
        assertThat(forwardedChannels(true, "orders.eu")).isEmpty();
    }

    @Test
    void cachedSubscriptionsOfRemoteShardGroupAreReloadedWhenItsLeaderChanges() throws Exception {
        subscribe("before");
        assertThat(forwardedChannels(false, "before", "after")).containsExactly("before");

        leader = new Leader();
        subscribe("after");

        assertThat(forwardedChannels(false, "before", "after")).containsExactly("after");
    }

    @Test
    void subscriberRestoredAfterRemoteLeaderElectionGetsMessagesPublishedMeanwhile() throws Exception {
        assertThat(forwardedChannels(false, "news")).isEmpty();
        ForwardedPubSubMessage waiting = message("news", false);
        Eventually.until(() -> System.nanoTime() - waiting.createdNanos() > 20_000_000);

        leader.log.startEpoch();
        subscribe("news");

        assertThat(copy.filterSubscribed(List.of(waiting), false)).containsExactly(waiting);
    }

    @Test
    void remoteSubscriptionCacheIsUpdatedWithDeltasUnlessFarBehind() throws Exception {
        assertThat(forwardedChannels(false, "user.0")).isEmpty();
        subscribeMany(5_000);
        assertThat(forwardedChannels(false, "user.0", "user.4999", "news")).containsExactly("user.0", "user.4999");

        subscribe("news");

        assertThat(forwardedChannels(false, "user.0", "news")).containsExactly("user.0", "news");
        assertThat(responseBytes.getLast()).isLessThan(100);
    }

    @Test
    void allMessagesAreForwardedWhileRemoteGroupHasTooManySubscriptionsToCache() throws Exception {
        List<PubSubSubscription> many = subscribeMany(8_000);
        assertThat(forwardedChannels(false, "news")).containsExactly("news");
        assertThat(responseBytes).containsExactly(1);

        many.subList(1, many.size()).forEach(leader.pubSub::unsubscribe);

        assertThat(forwardedChannels(true, "news", "user.0", "user.1")).containsExactly("user.0");
    }

    @Test
    void failureToFetchRemoteSubscriptionsThrowsInsteadOfDroppingMessages() throws Exception {
        assertThat(forwardedChannels(false, "news")).isEmpty();

        failure = ErrorCode.NO_LEADER;

        assertThatThrownBy(() -> forwardedChannels(false, "news")).isInstanceOf(SynapException.class);
    }
}
