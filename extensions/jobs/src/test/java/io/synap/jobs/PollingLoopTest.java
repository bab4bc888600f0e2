package io.synap.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Iterator;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.event.EventRecordingLogger;
import org.slf4j.event.SubstituteLoggingEvent;
import org.slf4j.helpers.SubstituteLogger;

class PollingLoopTest {
    @Test
    @Timeout(60)
    void onlyTheFirstOfConsecutiveFailuresIsLogged() throws InterruptedException {
        Queue<SubstituteLoggingEvent> lines = new ConcurrentLinkedQueue<>();
        Iterator<String> failures =
                List.of("first", "second", "", "third", "fourth").iterator();
        Semaphore steps = new Semaphore(0);
        PollingLoop loop = new PollingLoop(
                "history",
                () -> {
                    steps.release();
                    String failure = failures.hasNext() ? failures.next() : "";
                    if (!failure.isEmpty()) {
                        throw new IllegalStateException(failure);
                    }
                    return Long.MAX_VALUE;
                },
                new EventRecordingLogger(new SubstituteLogger("loop", lines, false), lines));
        loop.start();
        for (int i = 0; i < 6; i++) {
            steps.acquire();
            loop.wake();
        }
        loop.stop();

        assertThat(lines)
                .extracting(line -> line.getArgumentArray()[1])
                .containsExactly("java.lang.IllegalStateException: first", "java.lang.IllegalStateException: third");
    }
}
