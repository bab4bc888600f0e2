package io.synap.replication.raft;

import io.synap.replication.segment.WalSegmentPreallocator;
import java.io.File;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Extends the open segment of the Raft log with zeros, in small writes. Ratis would use writes of 1 MiB. Linux caches
 * those as large folios, which make every later append and fsync more expensive (decision 29).
 *
 * <p>Ratis is configured to extend the file by only {@link #FILL_BYTES}. Each time it has done so, this class adds the
 * next step. Confined to Ratis' log worker, which is the only other writer of the file.
 */
final class RaftSegmentPreallocator {
    static final int FILL_BYTES = WalSegmentPreallocator.FILL_BYTES;

    /** On a full disk, the rest of a step lets a leader append while it transfers its leadership. */
    static final int STEP_BYTES = 4 << 20;

    private final Path directory;
    private @Nullable File segment;
    private long segmentBytes;

    RaftSegmentPreallocator(Path directory) {
        this.directory = directory;
    }

    /** Called before each fsync of the segment, which also makes the zeros durable. */
    void extendIfExhausted() throws IOException {
        // Ratis renames a segment when it closes it, and a missing file has the length 0.
        if (segment != null && segment.length() == segmentBytes) {
            return;
        }
        try (DirectoryStream<Path> openSegments =
                Files.newDirectoryStream(directory, RaftLogSegment.OPEN_PREFIX + "*")) {
            for (Path path : openSegments) {
                extend(path.toFile());
            }
        }
    }

    private void extend(File file) throws IOException {
        byte[] zeros = new byte[FILL_BYTES];
        long writes = Math.min(STEP_BYTES, RatisProperties.SEGMENT_BYTES_MAX - file.length()) / FILL_BYTES;
        // Unlike a channel, a stream does not fail when Ratis interrupts its log worker.
        try (OutputStream out = new FileOutputStream(file, /* append= */ true)) {
            for (long i = 0; i < writes; i++) {
                out.write(zeros);
            }
        }
        segment = file;
        segmentBytes = file.length();
    }
}
