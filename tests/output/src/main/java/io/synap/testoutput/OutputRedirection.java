package io.synap.testoutput;

import java.nio.file.Path;
import java.util.Optional;
import org.junit.platform.launcher.LauncherSession;
import org.junit.platform.launcher.LauncherSessionListener;

/**
 * Redirects standard output and standard error to a {@link TestClassReporter}, if the system property {@code synap.test_logs} names a
 * folder. JUnit loads this class as a service. Thread-safe.
 */
public final class OutputRedirection implements LauncherSessionListener {
    /** All sessions of a JVM share the reporter, because loggers keep the stream that they find first. */
    private static final Optional<TestClassReporter> REPORTER = redirect(System.getProperty("synap.test_logs", ""));

    private static Optional<TestClassReporter> redirect(String folder) {
        if (folder.isEmpty()) {
            return Optional.empty();
        }
        TestClassReporter reporter = new TestClassReporter(Path.of(folder), System.out);
        System.setOut(reporter.log());
        System.setErr(reporter.log());
        return Optional.of(reporter);
    }

    @Override
    public void launcherSessionOpened(LauncherSession session) {
        REPORTER.ifPresent(session.getLauncher()::registerTestExecutionListeners);
    }

    @Override
    public void launcherSessionClosed(LauncherSession session) {
        REPORTER.ifPresent(TestClassReporter::printTotals);
    }
}
