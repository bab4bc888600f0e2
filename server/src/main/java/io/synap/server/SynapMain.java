package io.synap.server;

import io.synap.server.cli.ExitCodes;
import io.synap.server.cli.ServerProgram;
import io.synap.server.cli.SynapCommand;

/** The entry of the server program. */
public final class SynapMain {
    private SynapMain() {}

    public static void main(String[] arguments) {
        Thread.currentThread().setUncaughtExceptionHandler((_, error) -> abort(error));
        System.exit(ServerProgram.run(arguments).orElseGet(() -> SynapCommand.run(arguments)));
    }

    /** The threads of a server that has partly started would keep the process alive, and its data folder locked. */
    private static void abort(Throwable error) {
        try {
            error.printStackTrace(System.err);
        } finally {
            Runtime.getRuntime().halt(ExitCodes.FAULT);
        }
    }
}
