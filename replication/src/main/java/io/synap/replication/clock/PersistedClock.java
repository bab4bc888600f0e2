package io.synap.replication.clock;

import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.files.ChecksummedTextFile;
import io.synap.replication.files.FileStore;
import java.io.IOException;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The offsets of the state machine's monotonic time, as stored at the last stop. They let the next start continue that
 * time even if the wall clock was changed.
 *
 * @param boot identifies the operating system boot during which the server ran; empty if unknown
 * @param bootedMillis the state machine time at which the operating system booted
 * @param wallAheadMillis how far the wall clock was ahead of the state machine time; negative if it was behind
 * @param shownAheadMillis how far the clock that clients see was ahead; in a cluster it can differ from the wall clock
 * @param correctionId see {@link ClusterTime#correctionId}
 */
public record PersistedClock(
        String boot, long bootedMillis, long wallAheadMillis, long shownAheadMillis, long correctionId) {
    /** The name of the file. */
    public static final String NAME = "CLOCK";

    /** The value if the server has never run or its file is missing. */
    public static final PersistedClock NONE = new PersistedClock("", 0, 0);

    private static final Logger LOG = LoggerFactory.getLogger(PersistedClock.class);
    private static final String HEADER = "synap-clock 1";

    /** The time of a server whose clients see the wall clock. */
    public PersistedClock(String boot, long bootedMillis, long wallAheadMillis) {
        this(boot, bootedMillis, wallAheadMillis, wallAheadMillis);
    }

    /** A time that includes no correction. */
    public PersistedClock(String boot, long bootedMillis, long wallAheadMillis, long shownAheadMillis) {
        this(boot, bootedMillis, wallAheadMillis, shownAheadMillis, 0);
    }

    /** Replaces the file in the directory durably. */
    public void write(FileStore files, Path directory) throws IOException {
        String correction = correctionId == 0 ? "" : "correction " + correctionId + "\n";
        ChecksummedTextFile.write(
                files,
                directory,
                NAME,
                "%s\nboot %d %s\nwall-ahead %d\nshown-ahead %d\n%s"
                        .formatted(HEADER, bootedMillis, boot, wallAheadMillis, shownAheadMillis, correction));
    }

    /** Returns the largest difference between corresponding fields of this clock and another. */
    public long differenceMillis(PersistedClock other) {
        return Math.max(
                Math.abs(bootedMillis - other.bootedMillis),
                Math.max(
                        Math.abs(wallAheadMillis - other.wallAheadMillis),
                        Math.abs(shownAheadMillis - other.shownAheadMillis)));
    }

    /** Reads the file; {@link #NONE} if it is missing or damaged. */
    public static PersistedClock read(FileStore files, Path directory) {
        Path path = directory.resolve(NAME);
        try {
            return files.exists(path) ? parse(ChecksummedTextFile.read(files, path)) : NONE;
        } catch (IOException | IllegalArgumentException | IndexOutOfBoundsException e) {
            String reason = e instanceof CorruptDataException corrupt ? corrupt.problem() : e.getMessage();
            LOG.warn("{} is ignored: {}; the time continues with the wall clock", path, reason);
            return NONE;
        }
    }

    private static PersistedClock parse(String text) {
        String[] lines = text.split("\n", -1);
        if (!lines[0].equals(HEADER)) {
            throw new IllegalArgumentException("unknown format: " + lines[0]);
        }
        String[] booted = lines[1].split(" ", -1);
        long ahead = value(lines[2]);
        long shownAhead = lines[3].isEmpty() ? ahead : value(lines[3]);
        long correctionId = lines.length > 4 && !lines[4].isEmpty() ? value(lines[4]) : 0;
        return new PersistedClock(booted[2], Long.parseLong(booted[1]), ahead, shownAhead, correctionId);
    }

    private static long value(String line) {
        return Long.parseLong(line.split(" ", -1)[1]);
    }
}
