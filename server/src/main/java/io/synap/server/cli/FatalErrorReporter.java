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

    /** Errors that a user can fix are short messages; only internal errors have a stack trace. */
    static int explain(Exception failure, PrintWriter err) {
        return switch (failure) {
            case ConfigException wrong -> print(err, wrong.getMessage(), ServerExitCodes.USAGE);
            case UnusableDataDirectoryException refused ->
                print(
                        err,
                        "synap: " + refused.getMessage(),
                        refused.isDamage() ? ServerExitCodes.DAMAGED : ServerExitCodes.FAILED);
            case IOException io -> print(err, "synap: " + FilePaths.explain(io), ServerExitCodes.FAILED);
            default -> {
                // Created only when needed, because logging takes longer to start than most commands to run.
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
