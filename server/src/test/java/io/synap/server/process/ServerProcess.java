package io.synap.server.process;

import io.synap.server.Eventually;
import io.synap.server.TestPorts;
import io.synap.server.testkit.TestServer;
import io.synap.testoutput.TestJvm;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A Synap server in a process of its own, on ports where it can restart. Its log goes to a file. */
public final class ServerProcess implements AutoCloseable {
    private static final Pattern READY = Pattern.compile("ready .*http=\\S+:(\\d+).*resp=\\S+:(\\d+).*");
    private static final long START_SECONDS_MAX = 120;
    private static final long DUMP_SECONDS_MAX = 15;

    /** They save collections and page faults at the start. Single servers lack them, because tests measure their resident memory. */
    private static final List<String> MEMBER_OPTIONS = List.of(
            "-Xms128m",
            "-XX:MetaspaceSize=96m",
            "-XX:ReservedCodeCacheSize=240m",
            "-XX:+IgnoreUnrecognizedVMOptions",
            "-XX:+UseTransparentHugePages",
            "-Xlog:pagesize=off");

    private final Process process;
    private final Path log;
    private final int httpPort;
    private final int respPort;

    private ServerProcess(Process process, Path log, int httpPort, int respPort) {
        this.process = process;
        this.log = log;
        this.httpPort = httpPort;
        this.respPort = respPort;
    }

    /** Starts a server on a data directory and waits until it serves. */
    public static ServerProcess start(Path data, String... settings) {
        return start(List.of(), data, settings);
    }

    /** As {@link #start}, in a process that may have so many files open. */
    public static ServerProcess startWithFiles(int filesMax, Path data, String... settings) {
        return start(withFiles(filesMax), data, settings);
    }

    /** As {@link #start}, with traces that are sent to a collector. */
    public static ServerProcess startTraced(String collector, Path data, String... settings) {
        return start(List.of("env", "OTEL_EXPORTER_OTLP_ENDPOINT=" + collector), data, settings);
    }

    public static List<String> withFiles(int filesMax) {
        return List.of("bash", "-c", "ulimit -n " + filesMax + "; exec \"$@\"", "bash");
    }

    /**
     * As {@link #start}, by another command.
     *
     * @param before what comes before the command of the server
     */
    public static ServerProcess start(List<String> before, Path data, String... settings) {
        return start(before, ClassDataArchive.OF_THIS_RUN.options(), data, settings);
    }

    /** @param classes the options of the JVM for its classes */
    public static ServerProcess start(List<String> before, List<String> classes, Path data, String... settings) {
        Path log = data.resolveSibling(data.getFileName() + ".log");
        try {
            Process process = launch(before, classes, data, log, settings);
            CompletableFuture<String> ready =
                    CompletableFuture.supplyAsync(() -> readyLine(process.inputReader()), Thread::startVirtualThread);
            String line = ready.completeOnTimeout("", START_SECONDS_MAX, TimeUnit.SECONDS)
                    .get();
            Matcher ports = READY.matcher(line);
            if (!ports.matches()) {
                String threads = new ServerProcess(process, log, 0, 0).threadDump();
                process.destroyForcibly().waitFor();
                throw new IllegalStateException(
                        "the server did not start, said '" + line + "':\n" + Files.readString(log) + threads);
            }
            return new ServerProcess(process, log, Integer.parseInt(ports.group(1)), Integer.parseInt(ports.group(2)));
        } catch (Exception e) {
            throw new IllegalStateException("cannot start a server: " + e.getMessage(), e);
        }
    }

    /** Starts a server that is expected to refuse, and returns what it printed. */
    public static String startRefused(Path data, String... settings) {
        return startRefused(List.of(), data, settings);
    }

    /** As {@link #startRefused}, in a process that may have so many files open. */
    public static String refusedWithFiles(int filesMax, Path data, String... settings) {
        return startRefused(withFiles(filesMax), data, settings);
    }

    private static String startRefused(List<String> before, Path data, String... settings) {
        Path log = data.resolveSibling(data.getFileName() + ".refused.log");
        try {
            Process process = launch(before, ClassDataArchive.OF_THIS_RUN.options(), data, log, settings);
            String out = readyLine(process.inputReader());
            if (out.startsWith("ready")) {
                process.destroyForcibly().waitFor();
                throw new IllegalStateException("the server started");
            }
            if (process.waitFor() == 0) {
                throw new IllegalStateException("the server refused, but with exit code 0");
            }
            return out + Files.readString(log);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    private static Process launch(List<String> before, List<String> classes, Path data, Path log, String... settings)
            throws IOException {
        List<String> command = new ArrayList<>(before);
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(classes);
        command.addAll(JavaAgents.options(data));
        command.addAll(TestJvm.jitOptions());
        if (List.of(settings).contains("cluster.enabled=true")) {
            command.addAll(MEMBER_OPTIONS);
        }
        command.addAll(List.of(
                "-Xmx128m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "--enable-native-access=ALL-UNNAMED",
                "--sun-misc-unsafe-memory-access=allow",
                "io.synap.server.SynapMain",
                "server",
                "--data",
                data.toString(),
                "--set",
                "replication.port=0",
                "--set",
                TestServer.TRUST_LOCAL_USERS));
        // An option goes before a setting.
        if (Stream.of(settings).noneMatch(each -> each.startsWith("http.port="))) {
            command.addAll(List.of("--http-port", Integer.toString(TestPorts.free())));
        }
        if (Stream.of(settings).noneMatch(each -> each.startsWith("resp.port="))) {
            command.addAll(List.of("--resp-port", Integer.toString(TestPorts.free())));
        }
        for (String setting : settings) {
            command.add("--set");
            command.add(setting);
        }
        return new ProcessBuilder(command).redirectError(log.toFile()).start();
    }

    private static String readyLine(BufferedReader out) {
        StringBuilder seen = new StringBuilder();
        try {
            String line = out.readLine();
            while (line != null) {
                if (line.startsWith("ready")) {
                    return line;
                }
                seen.append(line).append('\n');
                line = out.readLine();
            }
            return seen.toString();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public int httpPort() {
        return httpPort;
    }

    public int respPort() {
        return respPort;
    }

    public long pid() {
        return process.pid();
    }

    public Process process() {
        return process;
    }

    public String log() {
        try {
            return Files.readString(log, StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The output of {@code jcmd Thread.print}, or why there is none. */
    String threadDump() {
        if (!process.isAlive()) {
            return "the process has exited";
        }
        Path dump = log.resolveSibling(log.getFileName() + ".threads");
        Path program = Path.of(System.getProperty("java.home"), "bin", "jcmd");
        try {
            Process jcmd = new ProcessBuilder(program.toString(), Long.toString(pid()), "Thread.print")
                    .redirectErrorStream(true)
                    .redirectOutput(dump.toFile())
                    .start();
            try {
                return jcmd.waitFor(DUMP_SECONDS_MAX, TimeUnit.SECONDS) ? Files.readString(dump) : "jcmd has timed out";
            } finally {
                jcmd.destroyForcibly();
            }
        } catch (IOException e) {
            return e.toString();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return e.toString();
        }
    }

    /** Stops all threads until {@link #resume}. They can run for some time after the signal. */
    public void pause() throws IOException, InterruptedException {
        signal("STOP");
        Eventually.until(() -> {
            try (Stream<Path> threads = Files.list(Path.of("/proc", Long.toString(pid()), "task"))) {
                return threads.allMatch(ServerProcess::isStopped);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    public void resume() throws IOException, InterruptedException {
        signal("CONT");
    }

    private static boolean isStopped(Path thread) {
        try {
            String state = Files.readString(thread.resolve("stat"));
            return state.startsWith(" T", state.lastIndexOf(')') + 1);
        } catch (IOException e) {
            return true;
        }
    }

    /** Sends a signal such as HUP. */
    public void signal(String name) throws IOException, InterruptedException {
        Process kill = new ProcessBuilder("kill", "-" + name, Long.toString(pid())).start();
        if (kill.waitFor() != 0) {
            throw new IOException("the process " + pid() + " cannot be sent " + name);
        }
    }

    /** SIGKILL: the process gets no chance to do anything. */
    public void kill() {
        process.destroyForcibly();
        join();
    }

    /** SIGTERM, and waits for the clean stop; returns the exit code. */
    public int stop() {
        process.destroy();
        return join();
    }

    private int join() {
        try {
            if (!process.waitFor(60, TimeUnit.SECONDS)) {
                process.destroyForcibly();
                throw new IllegalStateException("the server did not stop:\n" + log());
            }
            return process.exitValue();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    @Override
    public void close() {
        if (process.isAlive()) {
            kill();
        }
    }
}
