package io.synap.bench.soak;

import java.io.IOException;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/** A load whose writes a consumer must receive and pass to the verifier. Confined to its runner's thread. */
record DeliveryCheckedLoad(AckedWriteVerifier writeVerifier, AckedWriteVerifier.Write write) implements SoakLoad {
    /** Longer than a restart, and than all leases and retries of a message. */
    static final Duration PATIENCE = Duration.ofSeconds(90);

    /** The consumer's required lead over a write, which leaves time for retries after an outage. */
    private static final int LATER_WRITES = 500;

    private static final Duration PAUSE = Duration.ofMillis(100);

    @Override
    public void step() throws IOException, InterruptedException {
        writeVerifier.missingBefore(System.nanoTime() - PATIENCE.toNanos(), LATER_WRITES);
        writeVerifier.write(write);
    }

    @Override
    public void finish() throws IOException, InterruptedException {
        finish(() -> {});
    }

    /** Waits for the last writes. One more shows that the consumer has passed them. */
    void finish(Runnable meanwhile) throws IOException, InterruptedException {
        writeVerifier.write(write);
        await(() -> {
            meanwhile.run();
            return writeVerifier.open().stream().noneMatch(writeVerifier::expects);
        });
        writeVerifier.end();
    }

    /** Returns when the condition holds, or the timeout expires. */
    static void await(BooleanSupplier condition) throws InterruptedException {
        long deadline = System.nanoTime() + PATIENCE.toNanos();
        while (!condition.getAsBoolean() && System.nanoTime() - deadline < 0) {
            Thread.sleep(PAUSE);
        }
    }
}
