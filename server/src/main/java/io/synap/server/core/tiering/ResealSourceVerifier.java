package io.synap.server.core.tiering;

import io.synap.protocol.tiering.HistoryFileId;
import io.synap.replication.tiering.DiskHistoryFileStore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Verifies a history file (an immutable file of older stream events) before it is resealed, that is, rewritten without
 * its removed events. A reseal gives the file an ID that no backup contains, so a damaged or missing file must keep its
 * ID until it is restored.
 *
 * <p>One file at a time is read on a separate thread. The methods are confined to the sealing thread, and never block.
 */
final class ResealSourceVerifier {
    /** A file is verified again if its reseal has had to wait this long. */
    private static final long VALID_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final DiskHistoryFileStore store;
    private final Runnable onVerified;

    /** The file that is being verified or waits for its reseal; null if there is none. */
    private @Nullable HistoryFileId fileId;

    // Also written by the thread that reads the file.
    private volatile boolean isReading;
    private volatile long verifiedNanos;

    ResealSourceVerifier(DiskHistoryFileStore store, Runnable onVerified) {
        this.store = store;
        this.onVerified = onVerified;
    }

    /**
     * Returns true, once, if this file has just passed verification. Otherwise starts to verify it, unless another
     * verification is pending, and returns false.
     */
    boolean pollVerified(HistoryFileId candidate) {
        if (isReading || !store.isStored(candidate)) {
            return false;
        }
        if (!isPending()) {
            start(candidate);
            return false;
        }
        boolean isVerified = candidate.equals(fileId);
        fileId = isVerified ? null : fileId;
        return isVerified;
    }

    /** Whether a file is being verified, or is intact and waits for its reseal. */
    boolean isPending() {
        return isReading
                || (fileId != null && store.isStored(fileId) && System.nanoTime() - verifiedNanos < VALID_NANOS);
    }

    /** Whether a file is intact and waits for its reseal. */
    boolean hasVerifiedFile() {
        return !isReading && isPending();
    }

    /** Forgets a verified file that is no longer due, for example after a trim, so that it does not block others. */
    void discardVerifiedFile() {
        fileId = null;
        onVerified.run();
    }

    private void start(HistoryFileId candidate) {
        fileId = candidate;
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
