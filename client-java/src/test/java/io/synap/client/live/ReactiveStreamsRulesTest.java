package io.synap.client.live;

import static io.synap.client.AwaitilityDefaults.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.client.error.ClientFault;
import io.synap.client.error.SynapClientException;
import io.synap.client.transport.Command;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.WireEvent;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Subscriptions follow the Reactive Streams specification 1.0.4. The comments contain the numbers of its rules. */
final class ReactiveStreamsRulesTest {
    private static final int BUFFER = 16;
    private static final ItemReader<Integer> NUMBERS = event -> event.type().equals("event")
            ? Optional.of(Math.toIntExact(event.get("n").integer()))
            : Optional.empty();

    private final FakeFeed server = new FakeFeed();
    private final ManualStepExecutor steps = new ManualStepExecutor();
    private final RecordingSubscriber<Integer> subscriber = new RecordingSubscriber<>();

    private LivePublisher<Integer> publisher(Executor executor, ItemReader<Integer> reader) {
        return new LivePublisher<>(
                server, executor, Command.repeatable("test.subscribe"), Arguments.none(), BUFFER, reader);
    }

    private void subscribe(ItemReader<Integer> reader) {
        publisher(steps, reader).subscribe(subscriber);
        steps.run();
        server.opened();
    }

    private void subscribe() {
        subscribe(NUMBERS);
    }

    /** Rule 1.1: the publisher emits no more items than requested. */
    @Test
    void subscriberReceivesNoMoreItemsThanItRequested() {
        subscribe();
        assertThat(server.send(5)).isEqualTo(5);
        steps.run();
        assertThat(subscriber.items).isEmpty();
        subscriber.request(2);
        steps.run();
        assertThat(subscriber.items).containsExactly(0, 1);
        subscriber.request(Long.MAX_VALUE);
        subscriber.request(Long.MAX_VALUE);
        steps.run();
        assertThat(subscriber.items).containsExactly(0, 1, 2, 3, 4);
    }

    /** Rule 1.3: signals are serialized, regardless of the number of threads. */
    @Test
    void theSubscriberIsCalledByOneThreadAtATime() {
        RecordingSubscriber<Integer> many = new RecordingSubscriber<>();
        many.whenSubscribed = opened -> opened.request(Long.MAX_VALUE);
        publisher(task -> Thread.ofVirtual().start(task), NUMBERS).subscribe(many);
        server.opened();
        int sent = 0;
        while (sent < 5000) {
            sent += server.send(5000 - sent);
            Thread.onSpinWait();
        }
        await().until(() -> many.items.size() == 5000);
        assertThat(many.told).doesNotContain("two at once");
        assertThat(many.items).isEqualTo(IntStream.range(0, 5000).boxed().toList());
    }

    /** 1.4, 1.7: a failure is reported once, after earlier items, and nothing follows. */
    @Test
    void bufferedItemsAreDeliveredBeforeOnError() {
        subscribe();
        server.send(2);
        server.end(Optional.of(SynapClientException.of(ClientFault.CLIENT_CLOSED)));
        subscriber.request(5);
        server.send(FakeFeed.event("event", 9));
        server.end(Optional.empty());
        steps.run();
        assertThat(subscriber.told).containsExactly("subscribed", "next", "next", "error");
        assertThat(subscriber.failure).hasMessageContaining("CLIENT_CLOSED");
    }

    /** 1.5: a subscription that ends without an error is completed. */
    @Test
    void onCompleteIsSignaledWithoutDemand() {
        subscribe();
        server.end(Optional.empty());
        steps.run();
        assertThat(subscriber.told).containsExactly("subscribed", "complete");
    }

    /** 1.9: onSubscribe is the first call, even if only a failure follows; null is rejected. */
    @Test
    void onSubscribeIsSignalledBeforeOnNextAndOnError() {
        publisher(steps, NUMBERS).subscribe(subscriber);
        server.opened();
        server.send(1);
        server.end(Optional.of(SynapClientException.of(ClientFault.CLIENT_CLOSED)));
        assertThat(subscriber.told).isEmpty();
        subscriber.whenSubscribed = opened -> opened.request(1);
        steps.run();
        assertThat(subscriber.told).containsExactly("subscribed", "next", "error");
        assertThatThrownBy(() -> publisher(steps, NUMBERS).subscribe(noSubscriber()))
                .isInstanceOf(NullPointerException.class);
    }

    @SuppressWarnings({"NullAway", "TypeParameterUnusedInFormals"}) // The test passes null on purpose.
    private static Flow.Subscriber<Integer> noSubscriber() {
        return null;
    }

    /** 2.13: a subscriber that throws an exception counts as cancelled. */
    @Test
    void exceptionInOnNextCancelsTheSubscriptionWithoutFurtherSignals() {
        subscriber.whenNext = item -> {
            throw new IllegalStateException("the subscriber's own");
        };
        subscribe();
        server.send(3);
        subscriber.request(3);
        steps.run();
        assertThat(subscriber.told).containsExactly("subscribed", "next");
        assertThat(server.closed()).isEqualTo(1);
    }

    /** Rule 2.13 also applies to an exception from onSubscribe. */
    @Test
    void aSubscriberThatThrowsInOnSubscribeReceivesNothing() {
        subscriber.whenSubscribed = opened -> {
            throw new IllegalStateException("the subscriber's own");
        };
        subscribe();
        server.send(3);
        steps.run();
        assertThat(subscriber.told).containsExactly("subscribed");
        assertThat(server.closed()).isEqualTo(1);
    }

    /** 3.2, 3.3: requests inside a call are allowed and do not cause nested calls. */
    @Test
    void requestInsideOnNextDoesNotRecurse() {
        subscriber.whenNext = item -> subscriber.request(1);
        subscriber.whenSubscribed = opened -> opened.request(1);
        subscribe();
        for (int i = 0; i < 100; i++) {
            server.send(BUFFER);
            steps.run();
        }
        assertThat(subscriber.items).hasSizeGreaterThan(50 * BUFFER / 2);
        assertThat(subscriber.told).doesNotContain("two at once");
    }

    /** 3.5, 3.6, 3.7: cancelling takes effect once, and later calls have no effect. */
    @Test
    void cancelIsIdempotentAndLaterRequestsAreIgnored() {
        subscribe();
        server.send(3);
        subscriber.cancel();
        subscriber.cancel();
        subscriber.request(5);
        subscriber.request(-1);
        server.send(FakeFeed.event("event", 9));
        server.end(Optional.empty());
        steps.run();
        assertThat(subscriber.told).containsExactly("subscribed");
        assertThat(server.closed()).isEqualTo(1);
    }

    /** 2.8, 3.12: cancelling inside a call drops the waiting items at once. */
    @Test
    void cancelInsideOnNextDropsBufferedItems() {
        subscriber.whenNext = item -> subscriber.cancel();
        subscribe();
        server.send(3);
        subscriber.request(3);
        steps.run();
        assertThat(subscriber.items).containsExactly(0);
    }

    /** 3.9: requesting zero items is an error. */
    @Test
    void requestOfZeroItemsSignalsOnError() {
        subscribe();
        server.send(1);
        subscriber.request(0);
        steps.run();
        assertThat(subscriber.told).containsExactly("subscribed", "error");
        assertThat(subscriber.failure)
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("3.9");
        assertThat(server.closed()).isEqualTo(1);
    }

    /** 3.13: a cancelled subscription does not keep a reference to its subscriber. */
    @Test
    void subscriberCanBeGarbageCollectedAfterCancel() {
        List<Flow.Subscription> held = new ArrayList<>();
        WeakReference<Object> forgotten = cancelled(held);
        await().until(() -> {
            System.gc();
            return forgotten.refersTo(null);
        });
        assertThat(held).hasSize(1);
    }

    private WeakReference<Object> cancelled(List<Flow.Subscription> held) {
        RecordingSubscriber<Integer> gone = new RecordingSubscriber<>();
        publisher(steps, NUMBERS).subscribe(gone);
        steps.run();
        gone.cancel();
        steps.run();
        Flow.Subscription subscription = gone.subscription;
        if (subscription != null) {
            held.add(subscription);
        }
        return new WeakReference<>(gone);
    }

    @Test
    void subscriberGetsOnErrorIfTheExecutorHasBeenShutDown() {
        subscribe();
        steps.run();
        steps.refuse();
        server.send(1);
        subscriber.request(1);
        await().until(() -> subscriber.last().equals("error"));
        assertThat(subscriber.failure).hasMessageContaining("executor");
        assertThat(server.closed()).isEqualTo(1);
    }

    @Test
    void itemsAreStillDeliveredAfterTheExecutorTemporarilyRejectsTasks() {
        subscribe();
        steps.run();
        steps.refuse(3);
        server.send(2);
        subscriber.request(2);
        await().until(steps::hasTasks);
        steps.run();
        assertThat(subscriber.told).containsExactly("subscribed", "next", "next");
        assertThat(server.closed()).isZero();
    }

    @Test
    void decodingErrorIsSignaledOnlyAfterEarlierItemsAreDelivered() {
        subscribe(event -> {
            if (event.get("n").integer() == 2) {
                throw new NumberFormatException("not today");
            }
            return NUMBERS.item(event);
        });
        server.send(4);
        subscriber.request(9);
        steps.run();
        assertThat(subscriber.told).containsExactly("subscribed", "next", "next", "error");
        assertThat(subscriber.failure).hasMessageContaining("CODEC_FAILED").hasMessageContaining("not today");
        assertThat(server.closed()).isEqualTo(1);
    }

    @Test
    void flowControlCreditIsReturnedToServerOnceHalfTheBufferIsConsumed() {
        subscribe();
        assertThat(server.send(100)).isEqualTo(BUFFER);
        subscriber.request(BUFFER / 2 - 1);
        steps.run();
        assertThat(server.credit()).isZero();
        subscriber.request(1);
        steps.run();
        assertThat(server.credit()).isEqualTo(BUFFER / 2);
    }

    @Test
    void eventsSkippedByTheDecoderDoNotExhaustFlowControlCredit() {
        subscribe(event -> event.get("n").integer() % 2 == 0 ? NUMBERS.item(event) : Optional.empty());
        subscriber.request(Long.MAX_VALUE);
        int sent = 0;
        for (int i = 0; i < 50; i++) {
            sent += server.send(BUFFER);
            steps.run();
        }
        assertThat(sent).isGreaterThan(40 * BUFFER / 2);
        assertThat(subscriber.items).hasSize((sent + 1) / 2);
    }

    /**
     * However often the connection is lost, the waiting events and those that the server may send never exceed one
     * buffer.
     */
    @Test
    void reconnectsDoNotGrantCreditBeyondTheBufferSize() {
        subscribe();
        int sent = 0;
        for (int i = 0; i < 20; i++) {
            sent += server.send(100);
            server.reconnect();
        }
        assertThat(sent).isEqualTo(BUFFER);
        assertThat(server.credit()).isZero();
        subscriber.request(BUFFER);
        steps.run();
        assertThat(subscriber.items).hasSize(BUFFER);
        assertThat(server.credit()).isEqualTo(BUFFER);
        server.reconnect();
        assertThat(server.credit()).isEqualTo(BUFFER);
    }

    @Test
    void itemsConsumedWhileDisconnectedLetTheServerSendMoreAfterReconnect() {
        subscribe();
        server.send(100);
        server.interrupt();
        subscriber.request(BUFFER);
        steps.run();
        assertThat(server.credit()).isZero();
        server.reconnect();
        assertThat(server.credit()).isEqualTo(BUFFER);
    }

    @Test
    void subscriptionCanBeConfiguredToDropBufferedItemsOnDisconnect() {
        subscribe(new ItemReader<>() {
            @Override
            public Optional<Integer> item(WireEvent event) {
                return NUMBERS.item(event);
            }

            @Override
            public boolean dropsWhenInterrupted() {
                return true;
            }
        });
        server.send(100);
        server.reconnect();
        assertThat(server.credit()).isEqualTo(BUFFER);
        server.send(1);
        subscriber.request(5);
        steps.run();
        assertThat(subscriber.items).containsExactly(BUFFER);
    }

    @Test
    void eachConsumedItemOfABatchReturnsOneFlowControlCreditToTheServer() {
        subscribe(new ItemReader<>() {
            @Override
            public Optional<Integer> item(WireEvent event) {
                return Optional.empty();
            }

            @Override
            public void items(WireEvent event, Consumer<? super Integer> into) {
                for (int i = 0; i < 4; i++) {
                    into.accept(4 * Math.toIntExact(event.get("n").integer()) + i);
                }
            }

            @Override
            public int credit(WireEvent event) {
                return 4;
            }
        });
        server.send(FakeFeed.event("event", 0));
        server.send(FakeFeed.event("event", 1));
        subscriber.request(8);
        steps.run();
        assertThat(subscriber.items).containsExactly(0, 1, 2, 3, 4, 5, 6, 7);
        assertThat(server.credit()).isEqualTo(BUFFER + 8);
    }

    @Test
    void notificationsAboutMissedEventsConsumeNoFlowControlCredit() {
        subscribe(event -> Optional.of(-1));
        for (int i = 0; i < 100; i++) {
            server.send(FakeFeed.event("gap", i));
        }
        subscriber.request(100);
        steps.run();
        assertThat(subscriber.items).hasSize(100);
        assertThat(server.credit()).isEqualTo(BUFFER);
    }
}
