package io.synap.protocol.tiering;

import java.util.List;

/**
 * Thrown when a read needs event fields that are only in a history file on disk. The read has changed nothing, so the
 * caller {@linkplain HistoryFileStore#loadAndPin loads} the ranges and retries.
 */
public final class HistoryFileCacheMissException extends RuntimeException {
    private final transient List<HistoryFileRange> ranges;

    public HistoryFileCacheMissException(List<HistoryFileRange> ranges) {
        super("the events are not in the cache of the history", null, false, false);
        this.ranges = ranges;
    }

    public List<HistoryFileRange> ranges() {
        return ranges;
    }
}
