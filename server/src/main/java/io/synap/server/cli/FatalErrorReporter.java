package io.synap.server.cli;

import io.synap.protocol.text.FilePaths;
import io.synap.replication.UnusableDataDirectoryException;
import io.synap.server.config.ConfigException;
import io.synap.server.core.logging.LoggingSetup;
import java.io.IOException;
import java.io.PrintWriter;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** Reports why the program ends. Stateless. */
final class FatalErrorReporter {
    private FatalErrorReporter() {}

    /**
     * Reports the failure and returns the exit code. Errors that a user can fix get a short message; only internal
     * errors get a stack trace.
     */
    static int report(Exception failure, PrintWriter err) {
        return switch (failure) {
            case ConfigException configError -> print(err, configError.getMessage(), ServerExitCodes.USAGE);
            case UnusableDataDirectoryException directoryError ->
                print(
                        err,
                        "synap: " + directoryError.getMessage(),
                        directoryError.isDamage() ? ServerExitCodes.DAMAGED : ServerExitCodes.FAILED);
            case IOException ioError -> print(err, "synap: " + FilePaths.explain(ioError), ServerExitCodes.FAILED);
            default -> {
                // The logger is created lazily, because initializing logging takes longer than most commands run.
                LoggerFactory.getLogger(RootCliCommand.class).error("the program failed", failure);
                LoggingSetup.stop();
                yield ServerExitCodes.FAULT;
            }
        };
    }

    static int print(PrintWriter err, @Nullable String message, int exitCode) {
        err.println(message);
        return exitCode;
    }
}
