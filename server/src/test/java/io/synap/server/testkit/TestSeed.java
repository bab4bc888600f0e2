package io.synap.server.testkit;

import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;

/**
 * The seed of random tests, which {@code -Dsynap.seed=N} sets. JUnit applies this extension to all classes, and it adds the seed to the
 * stack trace of each failed test. Stateless.
 */
public final class TestSeed implements TestExecutionExceptionHandler {
    public static long get() {
        return Long.getLong("synap.seed", 1);
    }

    @Override
    public void handleTestExecutionException(ExtensionContext context, Throwable failure) throws Throwable {
        Throwable hint = new Throwable("repeat this test with -Dsynap.seed=" + get());
        hint.setStackTrace(new StackTraceElement[0]);
        failure.addSuppressed(hint);
        throw failure;
    }
}
