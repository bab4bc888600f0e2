package io.synap.logs.ingest.source;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.synap.logs.parse.LogLineReader;
import io.synap.logs.parse.RawLogLine;
import io.synap.protocol.text.TextEncoding;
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
    private static final long STOP_TIMEOUT_NANOS = TimeUnit.MILLISECONDS.toNanos(1_500);
    /** The environment variables that the command inherits. The server's other variables can hold secrets. */
    private static final Pattern INHERITED_VARIABLES = Pattern.compile("PATH|HOME|USER|LOGNAME|LANG|LC_\\w+|TZ|TMPDIR");

    /**
     * Runs the command in $1, and kills its process group when the command exits or stdin closes. The OS also closes
     * stdin if the server is killed. The process group exists only if setsid created it.
     *
     * <p>Descriptors 3, 4 and 5 save stdin, stdout and stderr. The background subshell ({@code guard}) is a watchdog:
     * it waits for EOF on stdin, then sends the group SIGTERM and, a second later, SIGKILL.
     */
    private static final String WRAPPER_SCRIPT = """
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
    private final TextEncoding encoding;
    private final long intervalMillis;
    private final LogSourceHeapBudget heapBudget;
    private final UncommittedLineBuffer lineBuffer;
    private @Nullable Process process;
    private List<Thread> readers = List.of();

    /** @param intervalMillis the delay between runs; 0 if the command is expected to run forever */
    ProcessOutputReader(
            String command,
            TextEncoding encoding,
            long intervalMillis,
            LogSourceHeapBudget heapBudget,
            UncommittedLineBuffer lineBuffer) {
        this.encoding = encoding;
        this.command = command;
        this.intervalMillis = intervalMillis;
        this.heapBudget = heapBudget;
        this.lineBuffer = lineBuffer;
    }

    /**
     * Starts the command if necessary and commits its buffered output. Returns the milliseconds until the next step.
     */
    @Override
    public long step() throws IOException {
        Process running = process == null ? start() : process;
        process = running;
        boolean hasEnded = !running.isAlive() && readers.stream().noneMatch(Thread::isAlive);
        long pauseMillis = lineBuffer.flush();
        if (!hasEnded || !lineBuffer.isEmpty()) {
            return pauseMillis;
        }
        process = null;
        if (intervalMillis == 0 || running.exitValue() != 0) {
            throw new IOException("the command has ended with the status " + running.exitValue());
        }
        return intervalMillis;
    }

    private Process start() throws IOException {
        List<String> arguments = new ArrayList<>();
        Stream.of("/usr/bin/setsid", "/bin/setsid")
                .filter(path -> Files.isExecutable(Path.of(path)))
                .findFirst()
                .ifPresent(arguments::add);
        arguments.addAll(List.of("/bin/sh", "-c", WRAPPER_SCRIPT, "synap-source", command));
        ProcessBuilder builder = new ProcessBuilder(arguments);
        builder.environment()
                .keySet()
                .removeIf(name -> !INHERITED_VARIABLES.matcher(name).matches());
        Process started = builder.start();
        readers = List.of(
                startReader("stdout", started.getInputStream()), startReader("stderr", started.getErrorStream()));
        return started;
    }

    /** Uses a platform thread, because a virtual thread would pin its carrier while blocked on a pipe. */
    private Thread startReader(String stream, InputStream pipe) {
        Map<String, String> attributes = Map.of("log.iostream", stream);
        MessageFramer.Receiver receiver = (bytes, length, isRest, _) -> {
            String text = LogLineReader.text(bytes, 0, length);
            lineBuffer.put(new RawLogLine(text, stream, 0, attributes, /* whole= */ false).asRestIf(isRest));
        };
        return Thread.ofPlatform()
                .daemon()
                .name("synap-source-" + stream)
                .start(() -> MessageFramer.read(
                        encoding.toUtf8(pipe), MessageFramer.Framing.LINES, UTF_8, heapBudget, receiver));
    }

    @Override
    public LogSourceStatus status() {
        return lineBuffer.status();
    }

    @Override
    public void close() {
        lineBuffer.close(() -> {
            if (process != null) {
                terminate(process);
            }
        });
    }

    /** Terminates the command, with a grace period for its last output. */
    private void terminate(Process running) {
        // Signal each descendant, to cover processes that left the group and systems without setsid.
        List<ProcessHandle> processes = Stream.concat(Stream.of(running.toHandle()), running.descendants())
                .toList();
        processes.forEach(ProcessHandle::destroy);
        try {
            running.getOutputStream().close();
            long deadline = System.nanoTime() + STOP_TIMEOUT_NANOS;
            for (Thread reader : readers) {
                var _ = reader.join(Duration.ofNanos(deadline - System.nanoTime()));
            }
        } catch (IOException e) {
            LOG.warn("the input of a command cannot be closed, so it is killed", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        processes.forEach(ProcessHandle::destroyForcibly);
    }
}
