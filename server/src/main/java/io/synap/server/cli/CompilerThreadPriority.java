package io.synap.server.cli;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.io.IOException;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.invoke.MethodHandle;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lowers the scheduling priority of the C2 compiler, which otherwise delays the hand-offs of a commit (design decision
 * 132). The JVM's own option would lower that of C1 too. This works only on Linux, where each thread has its own nice
 * value. Stateless.
 */
final class CompilerThreadPriority {
    private static final Logger LOG = LoggerFactory.getLogger(CompilerThreadPriority.class);

    /** The system property with the increment of the nice value. The launcher sets it. */
    private static final String INCREMENT_PROPERTY = "synap.c2_nice";

    private static final Path THREADS = Path.of("/proc/self/task");

    /** The name in a thread's stat file, which Linux truncates to 15 bytes. */
    private static final String C2_NAME = "(C2 CompilerThre) ";

    /** The index of the nice value among the fields after the name. */
    private static final int NICE_FIELD = 16;

    private static final int PRIO_PROCESS = 0;

    private CompilerThreadPriority() {}

    /** Applies the increment to the running C2 threads. A failure costs only speed, and is logged. */
    static void lowerIfConfigured() {
        int increment = Integer.getInteger(INCREMENT_PROPERTY, 0);
        if (increment <= 0 || !Files.isDirectory(THREADS)) {
            return;
        }
        try (DirectoryStream<Path> threads = Files.newDirectoryStream(THREADS)) {
            for (Path thread : threads) {
                lowerIfC2(thread, increment);
            }
        } catch (IOException | DirectoryIteratorException e) {
            LOG.info("the C2 compiler keeps its priority: {}", e.toString());
        }
    }

    private static void lowerIfC2(Path thread, int increment) throws IOException {
        String stat;
        try {
            stat = Files.readString(thread.resolve("stat"), StandardCharsets.ISO_8859_1);
        } catch (IOException e) {
            LOG.debug("the thread {} has ended", thread.getFileName(), e);
            return;
        }
        int name = stat.indexOf(C2_NAME);
        if (name < 0) {
            return;
        }
        int nice = Integer.parseInt(stat.substring(name + C2_NAME.length()).split(" ", -1)[NICE_FIELD]);
        // Linux clamps the value to its maximum of 19.
        if (setPriority(Integer.parseInt(thread.getFileName().toString()), nice + increment) != 0) {
            throw new IOException("setpriority has failed");
        }
    }

    private static int setPriority(int threadId, int nice) {
        Linker linker = Linker.nativeLinker();
        MethodHandle function = linker.downcallHandle(
                linker.defaultLookup().findOrThrow("setpriority"),
                FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT, JAVA_INT));
        try {
            return (int) function.invokeExact(PRIO_PROCESS, threadId, nice);
        } catch (Error e) {
            throw e;
        } catch (Throwable e) {
            throw new AssertionError("setpriority cannot be called", e);
        }
    }
}
