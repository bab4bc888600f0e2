package io.synap.server.core.tiering;

import io.synap.protocol.tiering.RunId;
import io.synap.replication.tiering.FileRunStore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Verifies the file of a run before it is resealed, one at a time. Confined to the sealing thread, which it never blocks. A reseal gives
 * the run a name that no backup has, so a damaged or missing file must keep its name until it is restored.
 */
final class ResealSourceVerifier {
    /** After this a result is dropped, because it is outdated or its run was trimmed. */
    private static final long VALID_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final FileRunStore store;
    private final Runnable onVerified;
    private @Nullable RunId run;

    // Also written by the thread that reads the file.
    private volatile boolean isReading;
    private volatile long verifiedNanos;

    ResealSourceVerifier(FileRunStore store, Runnable onVerified) {
        this.store = store;
        this.onVerified = onVerified;
    }

    /** Whether the file was just verified. Otherwise this starts its verification, unless another one is pending. */
    boolean isIntact(RunId candidate) {
        if (isReading || !store.isStored(candidate)) {
            return false;
        }
        if (!isPending()) {
            start(candidate);
            return false;
        }
        boolean isVerified = candidate.equals(run);
        run = isVerified ? null : run;
        return isVerified;
    }

    /** Whether a file is being verified, or is intact and waits for its reseal. */
    boolean isPending() {
        return isReading || (run != null && store.isStored(run) && System.nanoTime() - verifiedNanos < VALID_NANOS);
    }

    private void start(RunId candidate) {
        run = candidate;
        isReading = true;
        Thread.ofPlatform().name("synap-reseal-verifier").daemon().start(() -> {
            try {
                store.verify(candidate);
                verifiedNanos = System.nanoTime();
            } finally {
                isReading = false;
                onVerified.run();
            }
        });
    }
}
