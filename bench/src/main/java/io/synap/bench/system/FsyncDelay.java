package io.synap.bench.system;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;

/**
 * Simulates a slower disk with a preloaded library that sleeps in each fsync and fdatasync. Other system calls cost
 * nothing extra, unlike with a tracer. It has no effect on programs that bypass the C library, such as those in Go.
 * Thread-safe, no state.
 */
public final class FsyncDelay {
    public static final String COMPILER = "cc";

    private static final String SOURCE = "fsync-delay.c";
    private static final Duration COMPILE_TIMEOUT = Duration.ofMinutes(1);

    private FsyncDelay() {}

    /** Compiles the library, and preloads it into all servers that the registry starts from now on. */
    public static void install(ChildProcessRegistry children, int millis) throws IOException, InterruptedException {
        Path folder = children.temporaryFolder("synap-bench-fsync-delay-");
        Path source = folder.resolve(SOURCE);
        try (InputStream text = Objects.requireNonNull(FsyncDelay.class.getResourceAsStream(SOURCE))) {
            Files.copy(text, source);
        }
        Path library = folder.resolve("fsync-delay.so").toAbsolutePath();
        ProcessBuilder compiler = new ProcessBuilder(
                COMPILER, "-shared", "-fPIC", "-DDELAY_MILLIS=" + millis, "-o", library.toString(), source.toString());
        var _ = children.startGenerator(compiler).awaitSuccess(COMPILER, COMPILE_TIMEOUT);
        children.preloadIntoServers(library);
        // The dynamic loader only prints a warning if it cannot load a library, for example from a noexec mount.
        var _ = children.start(new ProcessBuilder("grep", "-q", "fsync-delay.so", "/proc/self/maps"))
                .awaitSuccess("preloading " + library, COMPILE_TIMEOUT);
    }
}
