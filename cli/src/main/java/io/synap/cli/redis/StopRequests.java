package io.synap.cli.redis;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jline.utils.Signals;

/** Counts Ctrl-C, SIGTERM and SIGHUP, which do not end the process while this is open. Confined to the waiting thread. */
final class StopRequests implements AutoCloseable {

    private final Semaphore signals = new Semaphore(0);
    private final Map<String, Object> previousHandlers = new HashMap<>();
    private int count;

    StopRequests() {
        for (String name : List.of("INT", "TERM", "HUP")) {
            previousHandlers.put(name, Signals.register(name, signals::release));
        }
    }

    /**
     * Waits up to the given time for a stop request. A thread interrupt also counts, because the interactive shell
     * delivers Ctrl-C that way.
     */
    void await(Duration time) {
        try {
            count += signals.tryAcquire(time.toMillis(), TimeUnit.MILLISECONDS) ? 1 : 0;
        } catch (InterruptedException e) {
            count++;
        }
    }

    int count() {
        return count;
    }

    @Override
    public void close() {
        previousHandlers.forEach(Signals::unregister);
    }
}
