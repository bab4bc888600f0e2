package io.synap.server.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.server.Eventually;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.nio.channels.ClosedChannelException;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

class TransportLifecycleTest {
    @Test
    void listenerStartupIsAwaitedWithoutTimeout() throws Exception {
        Promise<Integer> listening = Promise.promise();
        FutureTask<Integer> start =
                new FutureTask<>(() -> TransportLifecycle.await(listening.future(), "resp", "localhost", 1));
        Thread thread = Thread.ofPlatform().daemon().start(start);
        // With a timeout it would be TIMED_WAITING.
        Eventually.until(() -> thread.getState() == Thread.State.WAITING);
        listening.complete(1);
        assertThat(start.get()).isEqualTo(1);
    }

    @Test
    void startupFailureWithoutMessageReportsTheExceptionClass() {
        for (Throwable cause : List.of(new ClosedChannelException(), new OutOfMemoryError())) {
            assertThatThrownBy(() -> TransportLifecycle.await(Future.failedFuture(cause), "resp", "localhost", 1))
                    .hasMessageContaining(cause.getClass().getName())
                    .hasMessageNotContaining("null");
        }
    }
}
