package io.synap.server.cli;

import io.synap.server.config.LoadedConfig;
import io.synap.server.core.limit.RequestHeapBudget;
import io.synap.server.core.limit.RetainedHeapLimit;
import io.synap.server.core.logging.LoggingSetup;
import io.synap.server.lifecycle.ServerVersion;
import io.synap.server.lifecycle.SynapServer;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Runs the server until it is stopped. */
@Command(name = "server", description = "Run the server until SIGTERM or SIGINT.", mixinStandardHelpOptions = true)
final class RunServerCommand implements Callable<Integer> {
    private static final Logger LOG = LoggerFactory.getLogger(RunServerCommand.class);

    @Mixin
    private ConfigCliOptions options;

    RunServerCommand() {
        this(new ConfigCliOptions());
    }

    RunServerCommand(ConfigCliOptions options) {
        this.options = options;
    }

    private volatile @Nullable SynapServer running;
    /** Guarded by this. */
    private boolean stopping;

    @Override
    public Integer call() throws Exception {
        var _ = Thread.ofPlatform().name("synap-native").daemon().start(NativeFunctionPreloader::link);
        LoadedConfig loaded = options.loadWithPlaces();
        LoggingSetup.start(loaded.config().withListener().logging(), ServerVersion.current());
        // First, because the signal would end a server that loads its data.
        SighupHandler.reload(this::running);
        SynapServer server = start(loaded);
        running = server;
        RetainedHeapLimit.watch(loaded.config().cluster().enabled(), RequestHeapBudget.OF_PROCESS::taken);
        Thread hook = Thread.ofPlatform().name("synap-stop").unstarted(this::stopRunning);
        Runtime.getRuntime().addShutdownHook(hook);
        LoggingSetup.started();
        long uptimeMillis = ManagementFactory.getRuntimeMXBean().getUptime();
        System.out.println(server.describe() + " in " + uptimeMillis + " ms");
        System.out.flush();
        server.awaitEnd();
        while (server.wantsRestart() && server.close() && startAgain(server)) {
            server = Objects.requireNonNull(running);
            server.awaitEnd();
        }
        return server.failed() || server.wantsRestart() ? ServerExitCodes.FAULT : ServerExitCodes.OK;
    }

    /** Null while the server starts or restarts. */
    @Nullable
    SynapServer running() {
        return running;
    }

    /** Returns false if the process is being stopped. A signal waits until the server has started, to stop it cleanly. */
    private synchronized boolean startAgain(SynapServer closed) throws IOException {
        if (!stopping) {
            // If the start fails, the clean stop before it must not decide the exit code.
            running = null;
            SynapServer server = closed.startAgain();
            running = server;
            LOG.info("{}, after a restart within the process", server.describe());
        }
        return !stopping;
    }

    private void stopRunning() {
        synchronized (this) {
            stopping = true;
        }
        stop(running);
    }

    private static SynapServer start(LoadedConfig loaded) throws IOException {
        try {
            return SynapServer.start(loaded);
        } catch (IOException failed) {
            // The lines before the failure help to explain it.
            LoggingSetup.stop();
            throw failed;
        }
    }

    /** The shutdown hook, which runs after signals and after the end of {@link #call}. */
    private static void stop(@Nullable SynapServer server) {
        boolean clean = server != null && server.close();
        LoggingSetup.stop();
        // A clean stop after a signal is no failure. Without this, the JVM would exit with 128 + signal.
        Runtime.getRuntime().halt(clean ? ServerExitCodes.OK : ServerExitCodes.FAULT);
    }
}
