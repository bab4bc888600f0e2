package io.synap.bench.system;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** Sends diagnostic commands to a JVM. Thread-safe, no state. */
public final class Jcmd {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private Jcmd() {}

    /** Runs a command, and returns its output. */
    public static List<String> run(ChildProcessRegistry children, long pid, String command)
            throws IOException, InterruptedException {
        ProcessBuilder jcmd = new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "jcmd").toString(),
                "-J-XX:TieredStopAtLevel=1",
                "-J-XX:+UseSerialGC",
                Long.toString(pid),
                command);
        return ExecutableFinder.output(children, jcmd, TIMEOUT);
    }
}
