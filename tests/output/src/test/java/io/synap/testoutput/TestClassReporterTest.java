package io.synap.testoutput;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

final class TestClassReporterTest {
    private static final ScopedValue<PrintStream> LOG = ScopedValue.newInstance();

    @Test
    void passingTestClassPrintsOneSummaryLineAndWritesItsLogToAFile(@TempDir Path folder) {
        assertThat(run(folder, Passing.class)).matches("ok .*Passing: 1 passed, 1 skipped\\Rtotal .*\\R");
        assertThat(folder.resolve(Passing.class.getName() + ".log")).content().contains("a harmless warning");
    }

    @Test
    void failingTestClassPrintsItsLogWithTheRandomSeedAndStackTrace(@TempDir Path folder) {
        assertThat(run(folder, Passing.class, Failing.class))
                .containsSubsequence("-Dsynap.seed=", "seed 42", "FAILED: fails()", "wrong result", "\tat ", "1 failed")
                .contains("total of this JVM: 1 passed, 1 skipped, 1 failed")
                .doesNotContain("a harmless warning");
    }

    @Test
    void exceptionInTestClassSetupIsPrintedAndCountedAsAFailure(@TempDir Path folder) {
        assertThat(run(folder, FailingSetup.class)).containsSubsequence("no server", "0 passed, 1 failed");
    }

    private static String run(Path folder, Class<?>... samples) {
        ByteArrayOutputStream console = new ByteArrayOutputStream();
        TestClassReporter reporter = new TestClassReporter(folder, new PrintStream(console, true, UTF_8));
        LauncherConfig isolated = LauncherConfig.builder()
                .enableLauncherSessionListenerAutoRegistration(false)
                .build();
        for (Class<?> sample : samples) {
            var request = LauncherDiscoveryRequestBuilder.request()
                    .selectors(selectClass(sample))
                    .build();
            ScopedValue.where(LOG, reporter.log())
                    .run(() -> LauncherFactory.create(isolated).execute(request, reporter));
        }
        reporter.printTotals();
        return console.toString(UTF_8);
    }

    static final class Passing {
        @Test
        void passes() {
            LOG.get().println("a harmless warning");
            LOG.get().close();
        }

        @Test
        void skips() {
            Assumptions.abort("a program is missing");
        }
    }

    static final class Failing {
        @Test
        void fails() {
            LOG.get().write(0xff);
            LOG.get().println("seed 42");
            throw new AssertionError("wrong result");
        }
    }

    static final class FailingSetup {
        @BeforeAll
        static void start() {
            Assertions.fail("no server");
        }

        @Test
        void neverRuns() {}
    }
}
