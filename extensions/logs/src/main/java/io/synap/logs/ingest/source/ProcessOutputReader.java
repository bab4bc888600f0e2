package io.synap.logs.ingest.source;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.synap.logs.parse.LogLineReader;
import io.synap.logs.parse.RawLogLine;
import io.synap.logs.store.IngestProblem;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs a configured command repeatedly, and reads its output. Confined to one thread at a time. */
final class ProcessOutputReader implements LogSourceReader {
    private static final Logger LOG = LoggerFactory.getLogger(ProcessOutputReader.class);
    private static final long END_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(1_500);
    /** The other variables of the server can be secrets. */
    private static final Pattern INHERITED = Pattern.compile("PATH|HOME|USER|LOGNAME|LANG|LC_\\w+|TZ|TMPDIR");

    /**
     * Runs the command in $1, and ends its process group when it exits or when the standard input is closed. The system
     * closes that also if the server is killed. The group exists only if setsid has made it.
     */
    private static final String GUARD = """
        exec 3<&0 4>&1 5>&2 </dev/null >/dev/null 2>&1
        (trap '' TERM; read -r line <&3; kill -s TERM -- -$$; sleep 1; kill -s KILL -- -$$) 4>&- 5>&- &
        guard=$!
        trap 'stopped=1' TERM
        (exec /bin/sh -c "$1" >&4 2>&5 3<&- 4>&- 5>&-)
        status=$?
        exec 4>&- 5>&-
        [ -n "$stopped" ] || kill -s KILL $guard
        wait $guard
        kill -s TERM -- -$$
        exit $status
        """;

    private final String command;
    private final long intervalMillis;
    private final LogSourceHeapBudget memory;
    private final UncommittedLineBuffer outbox;
    private @Nullable Process process;
    private List<Thread> readers = List.of();

    /** @param intervalMillis between the end of a run and the next one; 0 if the command should not end */
    ProcessOutputReader(String command, long intervalMillis, LogSourceHeapBudget memory, UncommittedLineBuffer outbox) {
        this.command = command;
        this.intervalMillis = intervalMillis;
        this.memory = memory;
        this.outbox = outbox;
    }

    @Override
    public long step() throws IOException {
        Process running = process == null ? start() : process;
        process = running;
        boolean hasEnded = !running.isAlive() && readers.stream().noneMatch(Thread::isAlive);
        long pauseMillis = outbox.deliver();
        if (!hasEnded || !outbox.isEmpty()) {
            return pauseMillis;
        }
        process = null;
        if (intervalMillis == 0 || running.exitValue() != 0) {
            throw new IOException("the command has ended with the status " + running.exitValue());
        }
        return intervalMillis;
    }

    private Process start() throws IOException {
        List<String> words = new ArrayList<>();
        Stream.of("/usr/bin/setsid", "/bin/setsid")
                .filter(path -> Files.isExecutable(Path.of(path)))
                .findFirst()
                .ifPresent(words::add);
        words.addAll(List.of("/bin/sh", "-c", GUARD, "synap-source", command));
        ProcessBuilder builder = new ProcessBuilder(words);
        builder.environment().keySet().removeIf(name -> !INHERITED.matcher(name).matches());
        Process started = builder.start();
        readers = List.of(read("stdout", started.getInputStream()), read("stderr", started.getErrorStream()));
        return started;
    }

    /** A virtual thread would occupy its carrier while it waits for a pipe. */
    private Thread read(String stream, InputStream pipe) {
        Map<String, String> attributes = Map.of("log.iostream", stream);
        return Thread.ofPlatform()
                .daemon()
                .name("synap-source-" + stream)
                .start(() -> MessageFramer.read(pipe, MessageFramer.Framing.LINES, memory, (bytes, length, cut) -> {
                    outbox.count(IngestProblem.CUT, cut ? 1 : 0);
                    outbox.put(
                            new RawLogLine(LogLineReader.text(bytes, 0, length, UTF_8), stream, 0, attributes, false));
                }));
    }

    @Override
    public LogSourceStatus status() {
        return outbox.status();
    }

    @Override
    public void close() {
        outbox.close(() -> {
            if (process != null) {
                end(process);
            }
        });
    }

    /** The command has a moment to write its last lines. */
    private void end(Process running) {
        // Also those that have left the group, and on a system without setsid.
        List<ProcessHandle> all = Stream.concat(Stream.of(running.toHandle()), running.descendants())
                .toList();
        all.forEach(ProcessHandle::destroy);
        try {
            running.getOutputStream().close();
            long deadline = System.nanoTime() + END_NANOS_MAX;
            for (Thread each : readers) {
                var _ = each.join(Duration.ofNanos(deadline - System.nanoTime()));
            }
        } catch (IOException failed) {
            LOG.warn("the input of a command cannot be closed, so it is killed", failed);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
        all.forEach(ProcessHandle::destroyForcibly);
    }
}
