package io.synap.protocol.tiering;

import java.util.List;

/** A read needs fields that are only on disk. Nothing has changed: {@linkplain RunStore#load load} them, and repeat it. */
public final class RunCacheMissException extends RuntimeException {
    private final transient List<RunRange> ranges;

    public RunCacheMissException(List<RunRange> ranges) {
        super("the events are not in the cache of the history", null, false, false);
        this.ranges = ranges;
    }

    public List<RunRange> ranges() {
        return ranges;
    }
}
