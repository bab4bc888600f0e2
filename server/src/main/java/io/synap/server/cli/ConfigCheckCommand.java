package io.synap.server.cli;

import io.synap.server.config.ConfigSource;
import io.synap.server.config.SynapConfig;
import io.synap.server.lifecycle.SynapServer;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Validates a configuration file with the checks that the server runs at startup. */
@Command(
        name = "check",
        description = "Check a configuration file, and the files that it names, without a server. Exit code 2 if it has"
                + " errors.",
        mixinStandardHelpOptions = true)
final class ConfigCheckCommand implements Callable<Integer> {
    @Parameters(paramLabel = "FILE", description = "The file; - is standard input.")
    private Path file = Path.of("config.yml");

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() throws Exception {
        SynapConfig config = ConfigSource.of(file, System.getenv(), List.of())
                .load()
                .config()
                .withListener();
        SynapServer.check(config);
        PrintWriter out = spec.commandLine().getOut();
        out.println(file + ": no problems");
        return ServerExitCodes.OK;
    }
}
