package io.synap.server.cli;

import io.synap.server.lifecycle.ClusterWiring;
import io.synap.server.lifecycle.SynapServer;
import java.io.IOException;
import java.io.OutputStream;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import picocli.CommandLine;

/**
 * Runs a server as a child process of {@link LocalClusterSupervisor}. Stateless. It prints each role change, and stops
 * when its standard input ends. The kernel closes that pipe whenever the parent exits, even after SIGKILL.
 */
final class LocalMemberMain {
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private LocalMemberMain() {}

    static void main(String[] options) {
        FastServerLauncher.haltOnUncaughtError();
        RunServerCommand server = new RunServerCommand(CommandLine.populateCommand(new ConfigCliOptions(), options));
        Thread.ofPlatform().name("synap-parent-watch").daemon().start(LocalMemberMain::exitWithParent);
        Thread.ofPlatform().name("synap-role-report").daemon().start(() -> reportRole(server));
        System.exit(FastServerLauncher.run(server));
    }

    private static void exitWithParent() {
        try {
            System.in.transferTo(OutputStream.nullOutputStream());
        } catch (IOException e) {
            System.err.println("synap: the pipe from the parent process failed: " + e.getMessage());
        }
        System.exit(ServerExitCodes.OK);
    }

    private static void reportRole(RunServerCommand command) {
        String reported = "";
        while (true) {
            SynapServer server = command.running();
            String role = server == null ? "" : ClusterWiring.role(server);
            if (!role.isEmpty() && !role.equals(reported)) {
                System.out.println(role);
                reported = role;
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
    }
}
