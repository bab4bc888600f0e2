package io.synap.logs.query.index;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class IndexRefreshCoordinatorTest {
    private static final Duration WAIT = Duration.ofHours(1);

    private final IndexRefreshCoordinator coordinator = new IndexRefreshCoordinator(Duration.ZERO);

    /** This state occurs when stream history is unreadable, because the indexer retries only after a minute. */
    @Test
    void searchDoesNotWaitForLaggingIndexIfNothingChangedSinceLastRefresh() {
        coordinator.markStale();
        coordinator.publish(LogIndexView.NONE);

        assertThat(coordinator.view("shop", _ -> false, _ -> true, WAIT)).isEqualTo(LogIndexView.NONE);
    }

    @Test
    void searchDoesNotWaitForLaggingIndexThatWasRefreshedRecently() {
        IndexRefreshCoordinator recent = new IndexRefreshCoordinator(WAIT);
        recent.publish(LogIndexView.NONE);
        recent.markStale();

        assertThat(recent.view("shop", _ -> false, _ -> true, WAIT)).isEqualTo(LogIndexView.NONE);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void searchOnAStaleIndexWaitsForExactlyOneRefresh(boolean hasCaughtUp) throws Exception {
        coordinator.publish(LogIndexView.NONE);
        coordinator.markStale();
        LogIndexView refreshed = new LogIndexView(Map.of("shop", ProjectCoverage.NONE));
        FutureTask<LogIndexView> search = new FutureTask<>(
                () -> coordinator.view("shop", view -> hasCaughtUp && view.equals(refreshed), _ -> true, WAIT));
        Thread.startVirtualThread(search);

        assertThat(coordinator.await(WAIT.toNanos())).isTrue();
        assertThat(coordinator.takeRequestedProjects()).containsExactly("shop");
        coordinator.publish(refreshed);

        assertThat(search.get()).isEqualTo(refreshed);
    }
}
