package io.synap.bench.system;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The TCP connections of some processes and the bytes that these have sent on them, from {@code ss}. A connection
 * between two of them counts for both. Immutable.
 */
public record TcpSocketStats(int count, long sentBytes) {
    public static final String PROGRAM = "ss";

    private static final Pattern PROCESS = Pattern.compile("\\bpid=(\\d+),");
    private static final Pattern SENT = Pattern.compile("\\bbytes_sent:(\\d+)");

    public static TcpSocketStats of(ChildProcessRegistry children, Set<Long> pids)
            throws IOException, InterruptedException {
        return parse(
                ExecutableFinder.output(
                        children,
                        new ProcessBuilder(PROGRAM, "-tinpOH", "state", "established"),
                        Duration.ofSeconds(30)),
                pids);
    }

    static TcpSocketStats parse(List<String> lines, Set<Long> pids) {
        int count = 0;
        long sentBytes = 0;
        for (String line : lines) {
            Matcher process = PROCESS.matcher(line);
            if (process.find() && pids.contains(Long.parseLong(process.group(1)))) {
                Matcher sent = SENT.matcher(line);
                count++;
                sentBytes += sent.find() ? Long.parseLong(sent.group(1)) : 0;
            }
        }
        return new TcpSocketStats(count, sentBytes);
    }
}
