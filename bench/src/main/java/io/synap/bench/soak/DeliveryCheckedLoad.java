package io.synap.bench.soak;

import java.io.IOException;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/**
 * A soak test load whose writes are verified by delivery: a consumer must receive each write and pass it to the
 * verifier. Confined to its runner's thread.
 */
record DeliveryCheckedLoad(AckedWriteVerifier writeVerifier, AckedWriteVerifier.Write write) implements SoakLoad {
    /** The time allowed for a delivery. It exceeds a restart, and all leases and retries of a message. */
    static final Duration DELIVERY_TIMEOUT = Duration.ofSeconds(90);

    /**
     * An undelivered write counts as lost only after the consumer has received one that is this many writes newer. This
     * leaves time for redeliveries after an outage.
     */
    private static final int CONSUMER_LEAD_MIN = 500;

    private static final Duration PAUSE = Duration.ofMillis(100);

    @Override
    public void step() throws IOException, InterruptedException {
        writeVerifier.markMissingBefore(System.nanoTime() - DELIVERY_TIMEOUT.toNanos(), CONSUMER_LEAD_MIN);
        writeVerifier.write(write);
    }

    @Override
    public void finish() throws IOException, InterruptedException {
        finish(() -> {});
    }

    /**
     * Sends a final marker write, whose delivery shows that the consumer has passed the earlier ones, and waits for all
     * deliveries.
     */
    void finish(Runnable onPoll) throws IOException, InterruptedException {
        writeVerifier.write(write);
        await(() -> {
            onPoll.run();
            return writeVerifier.unverified().stream().noneMatch(writeVerifier::isStillExpected);
        });
        writeVerifier.end();
    }

    /** Returns when the condition holds, or the timeout expires. */
    static void await(BooleanSupplier condition) throws InterruptedException {
        long deadline = System.nanoTime() + DELIVERY_TIMEOUT.toNanos();
        while (!condition.getAsBoolean() && System.nanoTime() - deadline < 0) {
            Thread.sleep(PAUSE);
        }
    }
}
