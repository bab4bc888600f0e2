package io.synap.server.core.tiering;

import io.synap.protocol.tiering.HistoryFileId;
import io.synap.replication.tiering.DiskHistoryFileStore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Verifies a history file before it is resealed, one file at a time. Confined to the sealing thread, which it never
 * blocks. A reseal gives the file an ID that no backup has, so a damaged or missing file must keep its ID until it is
 * restored.
 */
final class ResealSourceVerifier {
    /** How long a verification stays valid. After that it is outdated, or its file was trimmed. */
    private static final long VALID_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final DiskHistoryFileStore store;
    private final Runnable onVerified;
    private @Nullable HistoryFileId fileId;

    // Also written by the thread that reads the file.
    private volatile boolean isReading;
    private volatile long verifiedNanos;

    ResealSourceVerifier(DiskHistoryFileStore store, Runnable onVerified) {
        this.store = store;
        this.onVerified = onVerified;
    }

    /** Whether the file was just verified. Otherwise this starts its verification, unless another one is pending. */
    boolean isIntact(HistoryFileId candidate) {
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
