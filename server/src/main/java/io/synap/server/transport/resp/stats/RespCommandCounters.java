package io.synap.server.transport.resp.stats;

import io.synap.server.core.command.CommandCatalogue;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** One event loop's command counts since the start, for INFO. Only that loop writes; others may see stale values. */
public final class RespCommandCounters {
    /**
     * The maximum number of distinct error prefixes. As in Redis there is a limit, because scripts can return arbitrary
     * prefixes.
     */
    private static final int PREFIXES_MAX = 128;

    private static final int PREFIX_CHARS_MAX = 32;

    /** The number of calls, indexed by the command's position in the catalogue, as are the next two arrays. */
    public final long[] calls = new long[CommandCatalogue.ALL.size()];

    public final long[] failures = new long[calls.length];
    public final long[] nanos = new long[calls.length];
    public final Map<String, Long> errors = new ConcurrentHashMap<>();

    /** The time of the commands of the fast path, which are measured together. */
    public long fastPathNanos;

    public long receivedBytes;
    public long sentBytes;

    /** Counts an error reply by its first word. */
    public void recordError(String line) {
        int end = line.indexOf(' ');
        String prefix = end > 0 && end <= PREFIX_CHARS_MAX ? line.substring(0, end) : "ERR";
        errors.merge(errors.size() < PREFIXES_MAX || errors.containsKey(prefix) ? prefix : "ERR", 1L, Long::sum);
    }
}
