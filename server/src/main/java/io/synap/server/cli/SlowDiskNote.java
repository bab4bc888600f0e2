package io.synap.server.cli;

import io.synap.replication.log.FsyncPolicy;
import io.synap.server.config.SynapConfig;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Measures the fsync latency of the data folder's disk, and explains it if it limits clients. Thread-safe, no state. */
final class SlowDiskNote {
    private static final Logger LOG = LoggerFactory.getLogger(SlowDiskNote.class);
    private static final Duration SLOW_FSYNC = Duration.ofMillis(1);
    private static final Duration MEASUREMENT_MAX = Duration.ofMillis(200);
    private static final int SAMPLES_MAX = 8;
    private static final int BLOCK_BYTES = 4096;

    private SlowDiskNote() {}

    /**
     * Returns the explanation; empty if the disk is fast, or if replies do not wait for it. Call it before the server
     * starts, because the preparation of log segments slows the disk.
     */
    static Optional<String> measure(SynapConfig config) {
        boolean waitsForDisk =
                config.cluster().enabled() || config.persistence().fsync() == FsyncPolicy.ALWAYS;
        if (!config.persistence().enabled() || !waitsForDisk) {
            return Optional.empty();
        }
        Path folder = config.persistence().dir().toAbsolutePath();
        while (!Files.exists(folder) && folder.getParent() != null) {
            folder = folder.getParent();
        }
        try {
            return describe(fastestFsync(folder));
        } catch (IOException e) {
            // The folder may be read-only or full. That is no reason to refuse a check or a start.
            LOG.debug("the fsync latency of {} is not known", folder, e);
            return Optional.empty();
        }
    }

    static Optional<String> describe(Duration fsync) {
        if (fsync.compareTo(SLOW_FSYNC) < 0) {
            return Optional.empty();
        }
        return Optional.of(String.format(
                Locale.ROOT,
                "an fsync takes %.1f ms on this disk, so a client that waits for each reply can write at most %d times"
                        + " a second; pipelined and concurrent writes share an fsync",
                fsync.toNanos() / 1e6,
                Math.max(1, Duration.ofSeconds(1).dividedBy(fsync))));
    }

    /** Overwrites one block, as the log does. The fastest sample is the one that other programs have disturbed least. */
    private static Duration fastestFsync(Path folder) throws IOException {
        Path path = Files.createTempFile(folder, "fsync", ".preparing");
        try (FileChannel file = FileChannel.open(path, StandardOpenOption.WRITE, StandardOpenOption.DELETE_ON_CLOSE)) {
            long deadline = System.nanoTime() + MEASUREMENT_MAX.toNanos();
            long fastest = Long.MAX_VALUE;
            for (int i = 0; i < SAMPLES_MAX && fastest >= SLOW_FSYNC.toNanos(); i++) {
                var _ = file.write(ByteBuffer.allocate(BLOCK_BYTES), 0);
                long start = System.nanoTime();
                file.force(false);
                long end = System.nanoTime();
                fastest = Math.min(fastest, end - start);
                if (end - deadline > 0) {
                    break;
                }
            }
            return Duration.ofNanos(fastest);
        }
    }
}
