package io.synap.testoutput;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Timer;
import java.util.TimerTask;
import java.util.concurrent.TimeUnit;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * Writes the output of each test class to a file, and prints one line when the class ends. If the class has failed, it also prints the
 * file. The file is not buffered, so it is complete after a crash of the JVM.
 *
 * <p>Thread-safe, but the classes of a JVM must run one after the other.
 */
final class TestClassReporter implements TestExecutionListener {
    private static final long PROGRESS_INTERVAL_MILLIS = TimeUnit.MINUTES.toMillis(5);

    private final Path folder;
    private final PrintStream console;
    private final LogStream log;
    private final Timer progress = new Timer("test-progress", true);
    private final List<ClassRun> finishedRuns = new ArrayList<>();
    private @Nullable ClassRun running;

    TestClassReporter(Path folder, PrintStream console) {
        this.folder = folder;
        this.console = console;
        this.log = new LogStream(console);
    }

    /** The stream to the file of the class that has started last. Before the first class, it leads to the console. */
    PrintStream log() {
        return log;
    }

    /** Prints the totals of the classes that have ended since the last call, if there are any. */
    synchronized void printTotals() {
        if (!finishedRuns.isEmpty()) {
            console.println("total of this JVM: " + sum(run -> run.passed) + " passed, " + sum(run -> run.skipped)
                    + " skipped, " + sum(run -> run.failed) + " failed");
            finishedRuns.clear();
        }
    }

    private int sum(ToIntFunction<ClassRun> count) {
        return finishedRuns.stream().mapToInt(count).sum();
    }

    @Override
    public synchronized void executionStarted(TestIdentifier test) {
        if (isTopLevelClass(test)) {
            running = new ClassRun(test.getLegacyReportingName());
            log.switchTo(running.file);
            progress.schedule(running, PROGRESS_INTERVAL_MILLIS, PROGRESS_INTERVAL_MILLIS);
        } else if (running != null) {
            log.println("--- " + test.getDisplayName());
        }
    }

    @Override
    public synchronized void executionSkipped(TestIdentifier test, String reason) {
        if (running != null) {
            running.skipped++;
        }
    }

    @Override
    public synchronized void executionFinished(TestIdentifier test, TestExecutionResult result) {
        ClassRun run = running;
        if (run == null) {
            return;
        }
        switch (result.getStatus()) {
            case SUCCESSFUL -> run.passed += test.isTest() ? 1 : 0;
            case ABORTED -> run.skipped++;
            case FAILED -> run.failed++;
        }
        result.getThrowable().ifPresent(cause -> {
            log.println("--- " + result.getStatus() + ": " + test.getDisplayName());
            cause.printStackTrace(log);
        });
        if (isTopLevelClass(test)) {
            running = null;
            run.cancel();
            finishedRuns.add(run);
            run.report();
        }
    }

    /** The ID of such a class has one segment for the engine and one for the class. */
    private static boolean isTopLevelClass(TestIdentifier test) {
        return test.getUniqueIdObject().getSegments().size() == 2;
    }

    /**
     * The results of one test class. It is also the timer task that periodically reports the class as still running, to
     * identify a hang.
     */
    private final class ClassRun extends TimerTask {
        private final String name;
        private final Path file;
        private final long startNanos = System.nanoTime();
        private int passed;
        private int skipped;
        private int failed;

        ClassRun(String name) {
            this.name = name;
            this.file = folder.resolve(name + ".log");
        }

        @Override
        public void run() {
            console.println(name + " is still running; its log is " + file);
        }

        void report() {
            if (failed > 0) {
                printLog();
            }
            console.println(String.format(
                    Locale.ROOT,
                    "%-6s %6.1f s  %s: %d passed%s%s",
                    failed > 0 ? "FAILED" : "ok",
                    (System.nanoTime() - startNanos) / 1e9,
                    name,
                    passed,
                    skipped > 0 ? ", " + skipped + " skipped" : "",
                    failed > 0 ? ", " + failed + " failed" : ""));
        }

        private void printLog() {
            console.println("=== " + file + ", with -Dsynap.seed=" + System.getProperty("synap.seed"));
            // Unlike Files.lines, this reader accepts bytes that are not UTF-8.
            try (BufferedReader lines = new BufferedReader(new InputStreamReader(Files.newInputStream(file), UTF_8))) {
                lines.lines().forEach(console::println);
            } catch (IOException unreadable) {
                console.println("the log cannot be read: " + unreadable);
            }
        }
    }

    /** A stream whose target can be replaced. */
    private static final class LogStream extends PrintStream {
        LogStream(OutputStream console) {
            super(console, true, UTF_8);
        }

        synchronized void switchTo(Path file) {
            try {
                if (out instanceof FileOutputStream previous) {
                    previous.close();
                }
                Files.createDirectories(file.getParent());
                // A file channel would be closed when an interrupted thread logs.
                out = new FileOutputStream(file.toFile());
            } catch (IOException failed) {
                throw new UncheckedIOException(failed);
            }
        }

        /** Stays open, because later classes need the stream even if a test closes standard output. */
        @Override
        public void close() {
            flush();
        }
    }
}
