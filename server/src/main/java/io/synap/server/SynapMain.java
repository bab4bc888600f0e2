package io.synap.server;

import io.synap.server.cli.ServerProgram;
import io.synap.server.cli.SynapCommand;

/** The entry of the server program. */
public final class SynapMain {
    private SynapMain() {}

    public static void main(String[] arguments) {
        ServerProgram.haltOnUncaughtError();
        System.exit(ServerProgram.run(arguments).orElseGet(() -> SynapCommand.run(arguments)));
    }
}
