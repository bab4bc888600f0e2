package io.synap.cli.command;

import io.synap.client.error.ClientFault;
import io.synap.client.error.SynapClientException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** Waits between two requests. Stateless. */
public final class PollDelay {
    private PollDelay() {}

    /**
     * Sleeps for the specified time.
     *
     * @throws SynapClientException if the thread is interrupted
     */
    public static void sleep(Duration time) {
        try {
            var _ = new CountDownLatch(1).await(time.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw SynapClientException.of(ClientFault.INTERRUPTED);
        }
    }
}
