package io.synap.server.transport.resp.stats;

import io.synap.protocol.error.ErrorCode;
import io.synap.server.core.command.CommandCatalogue;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** One event loop's command counts since the start, for INFO. Only that loop writes; others may see stale values. */
public final class RespCommandCounters {
    /**
     * The maximum number of distinct error prefixes. As in Redis there is a limit, because scripts can return arbitrary
     * prefixes.
     */
    private static final int PREFIXES_MAX = 128;

    private static final int PREFIX_CHARS_MAX = 32;

    /** The errors that Redis finds before it executes a command. */
    private static final Set<ErrorCode> REJECTIONS = Set.of(
            ErrorCode.WRONG_ARITY,
            ErrorCode.UNAUTHENTICATED,
            ErrorCode.NO_PERMISSION,
            ErrorCode.OUT_OF_MEMORY,
            ErrorCode.READ_ONLY,
            ErrorCode.STARTING,
            ErrorCode.MOVED,
            ErrorCode.CROSS_SLOT);

    /** The calls on the general path, indexed by the command's position in the catalogue, as are the other arrays. */
    public final long[] calls = new long[CommandCatalogue.ALL.size()];

    public final long[] failures = new long[calls.length];
    /** The requests that were refused instead of executed, which do not count as calls. */
    public final long[] rejections = new long[calls.length];

    public final long[] nanos = new long[calls.length];
    public final Map<String, Long> errors = new ConcurrentHashMap<>();

    public final long[] fastPathCalls = new long[calls.length];
    /** The time of the commands of the fast path, which are measured together. */
    public long fastPathNanos;

    public long receivedBytes;
    public long sentBytes;

    /** Counts a command that has ended with an error, whose code is null if it has none. */
    public void recordFailure(int commandIndex, @Nullable ErrorCode code) {
        if (code != null && REJECTIONS.contains(code)) {
            rejections[commandIndex]++;
        } else {
            calls[commandIndex]++;
            failures[commandIndex]++;
        }
    }

    /** Counts an error reply by its first word. */
    public void recordError(String line) {
        int end = line.indexOf(' ');
        String prefix = end > 0 && end <= PREFIX_CHARS_MAX ? line.substring(0, end) : "ERR";
        errors.merge(errors.size() < PREFIXES_MAX || errors.containsKey(prefix) ? prefix : "ERR", 1L, Long::sum);
    }
}
