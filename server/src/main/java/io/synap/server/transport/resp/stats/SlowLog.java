package io.synap.server.transport.resp.stats;

import io.synap.protocol.resp.RespArguments;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/**
 * The latest slow commands of all event loops, for SLOWLOG. Thread-safe. Long arguments are shortened as in Redis, so
 * that an entry takes a few kilobytes at most.
 */
public final class SlowLog {
    private static final int ARGUMENTS_MAX = 32;
    private static final int ARGUMENT_BYTES_MAX = 128;

    /**
     * A slow command.
     *
     * @param seconds time of execution, in seconds since 1970
     * @param micros duration
     * @param arguments the name and the shortened arguments
     */
    public record Entry(
            long id, long seconds, long micros, List<byte[]> arguments, String address, String clientName) {}

    private final ArrayDeque<Entry> newestFirst = new ArrayDeque<>();
    private long nextId;

    public synchronized void add(
            long nowMillis, long nanos, List<byte[]> arguments, String address, String clientName, int entriesMax) {
        if (entriesMax > 0) {
            newestFirst.addFirst(new Entry(nextId++, nowMillis / 1000, nanos / 1000, arguments, address, clientName));
        }
        while (newestFirst.size() > entriesMax) {
            newestFirst.removeLast();
        }
    }

    /** The latest entries, newest first. */
    public synchronized List<Entry> latest(long countMax) {
        List<Entry> latest = new ArrayList<>();
        Iterator<Entry> entries = newestFirst.iterator();
        while (entries.hasNext() && latest.size() < countMax) {
            latest.add(entries.next());
        }
        return latest;
    }

    public synchronized int size() {
        return newestFirst.size();
    }

    public synchronized void clear() {
        newestFirst.clear();
    }

    /** The shortened arguments of a command. */
    public static List<byte[]> truncateArguments(RespArguments arguments) {
        List<byte[]> truncated = new ArrayList<>();
        int count = arguments.count();
        int shown = count > ARGUMENTS_MAX ? ARGUMENTS_MAX - 1 : count;
        for (int i = 0; i < shown; i++) {
            int omittedBytes = arguments.length(i) - ARGUMENT_BYTES_MAX;
            truncated.add(bytes(arguments.latin1Prefix(i, ARGUMENT_BYTES_MAX)
                    + (omittedBytes <= 0 ? "" : "... (" + omittedBytes + " more bytes)")));
        }
        if (shown < count) {
            truncated.add(bytes("... (" + (count - shown) + " more arguments)"));
        }
        return truncated;
    }

    public static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }
}
