package io.synap.client.live;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.client.error.ClientFault;
import io.synap.client.error.SynapClientException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class PagePublisherTest {
    /** Serves the numbers from 0 to count - 1 in pages of three. */
    private static final class Numbers implements PageReader<Integer> {
        final int count;
        final List<String> requestedCursors = new ArrayList<>();

        Numbers(int count) {
            this.count = count;
        }

        @Override
        public CompletableFuture<Page<Integer>> page(Optional<String> from) {
            requestedCursors.add(from.orElse("first"));
            int begin = Integer.parseInt(from.orElse("0"));
            List<Integer> items =
                    IntStream.range(begin, Math.min(begin + 3, count)).boxed().toList();
            Optional<String> next = begin + 3 < count ? Optional.of(Integer.toString(begin + 3)) : Optional.empty();
            return CompletableFuture.completedFuture(new Page<>(items, next));
        }
    }

    /** A subscriber that records the signals it receives. */
    private static final class Notes implements Flow.Subscriber<Integer> {
        final List<String> signals = new ArrayList<>();
        private Flow.@Nullable Subscription subscription;

        Flow.Subscription subscription() {
            Flow.Subscription subscribed = subscription;
            if (subscribed == null) {
                throw new IllegalStateException("not subscribed");
            }
            return subscribed;
        }

        @Override
        public void onSubscribe(Flow.Subscription subscribed) {
            subscription = subscribed;
            signals.add("subscribed");
        }

        @Override
        public void onNext(Integer item) {
            signals.add(item.toString());
        }

        @Override
        public void onError(Throwable failure) {
            signals.add("failed: " + failure.getMessage());
        }

        @Override
        public void onComplete() {
            signals.add("complete");
        }
    }

    private static Notes subscribed(PageReader<Integer> reader) {
        Notes notes = new Notes();
        new PagePublisher<>(Runnable::run, reader).subscribe(notes);
        return notes;
    }

    @Test
    void pagesAreFetchedLazilyOnDemand() {
        Numbers numbers = new Numbers(7);
        Notes notes = subscribed(numbers);
        assertThat(numbers.requestedCursors).isEmpty();
        notes.subscription().request(2);
        assertThat(numbers.requestedCursors).containsExactly("first");
        notes.subscription().request(2);
        assertThat(numbers.requestedCursors).containsExactly("first", "3");
        assertThat(notes.signals).containsExactly("subscribed", "0", "1", "2", "3");
        notes.subscription().request(Long.MAX_VALUE);
        notes.subscription().request(Long.MAX_VALUE);
        assertThat(notes.signals).containsExactly("subscribed", "0", "1", "2", "3", "4", "5", "6", "complete");
    }

    @Test
    void emptyResultCompletesWithoutItems() {
        Notes notes = subscribed(new Numbers(0));
        notes.subscription().request(1);
        assertThat(notes.signals).containsExactly("subscribed", "complete");
    }

    @Test
    void cancelledSubscriptionFetchesNoMorePages() {
        Numbers numbers = new Numbers(7);
        Notes notes = subscribed(numbers);
        notes.subscription().request(1);
        notes.subscription().cancel();
        notes.subscription().cancel();
        notes.subscription().request(5);
        assertThat(notes.signals).containsExactly("subscribed", "0");
        assertThat(numbers.requestedCursors).containsExactly("first");
    }

    @Test
    void failedPageFetchSignalsOnError() {
        SynapClientException lost = SynapClientException.of(ClientFault.CONNECTION_LOST);
        Notes notes = subscribed(from -> CompletableFuture.failedFuture(lost));
        notes.subscription().request(1);
        assertThat(notes.signals).containsExactly("subscribed", "failed: " + lost.getMessage());
        assertThatThrownBy(() -> new PagePublisher<Integer>(Runnable::run, from -> CompletableFuture.failedFuture(lost))
                        .stream().count())
                .isInstanceOf(SynapClientException.class)
                .hasCause(lost);
    }

    @Test
    void exceptionWhileFetchingAPageIsPassedToOnError() {
        Notes notes = subscribed(from -> {
            throw new IllegalStateException("broken");
        });
        notes.subscription().request(1);
        assertThat(notes.signals).containsExactly("subscribed", "failed: broken");
    }

    @Test
    void subscriberThatRequestsZeroItemsReceivesOnError() {
        Notes notes = subscribed(new Numbers(7));
        notes.subscription().request(0);
        assertThat(notes.signals).containsExactly("subscribed", "failed: request 0: must be positive");
    }

    @Test
    void executorRejectionSignalsOnError() {
        Notes notes = new Notes();
        ManualStepExecutor stopped = new ManualStepExecutor();
        stopped.refuse();
        new PagePublisher<>(stopped, new Numbers(7)).subscribe(notes);
        assertThat(notes.signals).containsExactly("subscribed", "failed: the executor is shut down");
        notes.subscription().request(1);
        assertThat(notes.signals).hasSize(2);
    }

    @Test
    void streamFetchesOnlyThePagesItConsumes() {
        Numbers numbers = new Numbers(1_000_000);
        assertThat(new PagePublisher<>(Runnable::run, numbers).stream().limit(7))
                .containsExactly(0, 1, 2, 3, 4, 5, 6);
        assertThat(numbers.requestedCursors).containsExactly("first", "3", "6");
    }
}
