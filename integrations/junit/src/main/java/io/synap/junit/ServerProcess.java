package io.synap.junit;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Runs an installed Synap as a child process that ends with this JVM. Thread-safe. */
final class ServerProcess {
    private static final System.Logger LOG = System.getLogger(ServerProcess.class.getName());

    /**
     * The shell becomes the server, and a subshell stops it when standard input ends. The kernel closes that pipe even if
     * this JVM is killed, when no shutdown hook runs.
     */
    private static final String WATCHDOG = "exec 3<&0; (read -r line <&3; kill $$) >/dev/null 2>&1 & exec \"$@\"";

    private static final Pattern READY = Pattern.compile("ready http=\\S+:(\\d+)(?: resp=\\S+:(\\d+))? .*");
    private static final Set<String> LAUNCHER_VARIABLES = Set.of("SYNAP_JAVA_OPTS", "SYNAP_AOT");
    private static final String ADVICE =
            "Put an installed synap on the PATH, set the system property synap.test.launcher or synap.test.image, or"
                    + " use Java 25.";
    private static final int COMMAND_NOT_FOUND = 127;
    private static final int OUTPUT_LINES_MAX = 50;
    /** The launcher of a checkout builds the server on first use. */
    private static final int START_SECONDS_MAX = 300;

    private static final int STOP_SECONDS_MAX = 30;

    private final Process process;
    private final CompletableFuture<RunningServer> ready = new CompletableFuture<>();

    private ServerProcess(Process process) {
        this.process = process;
    }

    static RunningServer start(String launcher, List<String> arguments) throws IOException {
        ProcessBuilder builder = new ProcessBuilder("sh", "-c", WATCHDOG, "sh", launcher).redirectErrorStream(true);
        builder.command().addAll(arguments);
        // The settings of an installed service or of the developer's shell must not apply.
        builder.command().addAll(List.of("--config", "/dev/null"));
        builder.environment()
                .keySet()
                .removeIf(name -> name.startsWith("SYNAP_") && !LAUNCHER_VARIABLES.contains(name));
        return new ServerProcess(builder.start()).awaitReady();
    }

    private RunningServer awaitReady() throws IOException {
        Thread reader = new Thread(this::readOutput, "synap-test-output");
        reader.setDaemon(true);
        reader.start();
        try {
            return ready.get(START_SECONDS_MAX, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            stop();
            throw new IOException(Objects.requireNonNull(e.getCause()).getMessage(), e);
        } catch (TimeoutException e) {
            stop();
            throw new IOException("Synap has not opened its HTTP port in " + START_SECONDS_MAX + " seconds", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            stop();
            throw new InterruptedIOException("the start was interrupted");
        }
    }

    /** Reads to the end, so that the server never blocks on a full pipe. */
    private void readOutput() {
        Deque<String> tail = new ArrayDeque<>();
        try (BufferedReader output = process.inputReader(StandardCharsets.UTF_8)) {
            for (String line = output.readLine(); line != null; line = output.readLine()) {
                Matcher ports = READY.matcher(line);
                if (ports.matches()) {
                    int respPort = ports.group(2) == null ? 0 : Integer.parseInt(ports.group(2));
                    ready.complete(new RunningServer(
                            RunningServer.LOOPBACK, Integer.parseInt(ports.group(1)), respPort, this::stop));
                } else {
                    LOG.log(System.Logger.Level.INFO, line);
                }
                tail.addLast(line);
                if (tail.size() > OUTPUT_LINES_MAX) {
                    tail.removeFirst();
                }
            }
            int exitCode = process.onExit().join().exitValue();
            if (exitCode == COMMAND_NOT_FOUND) {
                tail.addLast(ADVICE);
            }
            ready.completeExceptionally(
                    new IOException("Synap has exited with code " + exitCode + ":\n" + String.join("\n", tail)));
        } catch (IOException e) {
            ready.completeExceptionally(e);
        }
    }

    private void stop() throws IOException {
        process.getOutputStream().close();
        try {
            if (!process.waitFor(STOP_SECONDS_MAX, TimeUnit.SECONDS)) {
                process.destroyForcibly();
                throw new IOException("Synap has not stopped in " + STOP_SECONDS_MAX + " seconds, and was killed");
            }
        } catch (InterruptedException e) {
            process.destroyForcibly();
            Thread.currentThread().interrupt();
        }
    }
}
