package io.synap.server.cli;

import io.synap.server.config.ContainerMemory;
import io.synap.server.config.LoadedConfig;
import io.synap.server.config.LogFormat;
import io.synap.server.config.SynapConfig;
import io.synap.server.core.limit.RequestHeapBudget;
import io.synap.server.core.limit.RetainedHeapLimit;
import io.synap.server.core.logging.LoggingSetup;
import io.synap.server.core.logging.StandardStream;
import io.synap.server.core.metrics.ProcessMetrics;
import io.synap.server.core.node.ProcessMemoryGuard;
import io.synap.server.core.tls.OutboundTls;
import io.synap.server.lifecycle.ServerVersion;
import io.synap.server.lifecycle.SynapServer;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.function.LongSupplier;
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
        LoadedConfig loaded = options.loadWithOrigins();
        LoggingSetup.start(
                loaded.config().withListener().logging(),
                OutboundTls.load(loaded.config().tls()),
                ServerVersion.current());
        // Register the handler first: an unhandled SIGHUP would kill the server while it loads its data.
        SighupHandler.install(this::running);
        CompilerThreadPriority.lowerIfConfigured();
        String diskNote =
                SlowDiskNote.measure(loaded.config()).map(note -> "; " + note).orElse("");
        SynapServer server = start(loaded);
        running = server;
        RetainedHeapLimit.watch(server.isClusterMember(), RequestHeapBudget.GLOBAL::reservedBytes);
        startMemoryGuard();
        Thread hook = Thread.ofPlatform().name("synap-stop").unstarted(this::stopRunning);
        Runtime.getRuntime().addShutdownHook(hook);
        LoggingSetup.started();
        long uptimeMillis = ManagementFactory.getRuntimeMXBean().getUptime();
        System.out.println(server.describe() + " in " + uptimeMillis + " ms" + diskNote);
        if (server.httpPort() != 0
                && loaded.config().logging().format() != LogFormat.JSON
                && StandardStream.OUT.isTerminal(System.getenv())) {
            System.out.println("Console: " + consoleUrl(loaded.config(), server.httpPort()));
        }
        System.out.flush();
        server.awaitEnd();
        while (server.wantsRestart() && server.close() && restart(server)) {
            server = Objects.requireNonNull(running);
            server.awaitEnd();
        }
        return server.failed() || server.wantsRestart() ? ServerExitCodes.FAULT : ServerExitCodes.OK;
    }

    /** Returns the console's address for a browser on this machine. */
    static String consoleUrl(SynapConfig config, int port) {
        String host = config.http().host();
        String urlHost = switch (host) {
            case "0.0.0.0", "::" -> "localhost";
            default -> host.contains(":") && !host.startsWith("[") ? "[" + host + "]" : host;
        };
        return (config.tls().http() ? "https://" : "http://") + urlHost + ":" + port;
    }

    /** Returns the running server, or null while it starts or restarts. */
    @Nullable
    SynapServer running() {
        return running;
    }

    /**
     * Restarts the server within this process, or returns false if the process is stopping. The shutdown hook waits for
     * the restart to finish, so that it can stop the server cleanly.
     */
    private synchronized boolean restart(SynapServer closedServer) throws IOException {
        if (!stopping) {
            // If the start fails, the clean stop before it must not decide the exit code.
            running = null;
            SynapServer server = closedServer.startAgain();
            running = server;
            if (server.isClusterMember() && !closedServer.isClusterMember()) {
                RetainedHeapLimit.watch(/* isMember= */ true, RequestHeapBudget.GLOBAL::reservedBytes);
            }
            LOG.info("{}, after a restart within the process", server.describe());
        }
        return !stopping;
    }

    /** Clients can fill the buffers within milliseconds, so their whole budget counts as used. */
    private void startMemoryGuard() {
        LongSupplier processBytes = () -> {
            SynapServer current = running;
            return ProcessMetrics.anonymousBytes()
                    + ContainerMemory.kernelSocketBytes()
                    + (current == null ? 0 : current.freeRespBufferBytes());
        };
        new ProcessMemoryGuard(processBytes, ProcessMetrics::memoryLimitBytes).start(() -> {
            SynapServer current = running;
            return current == null ? null : current.dataNode();
        });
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
        } catch (IOException e) {
            // Flush the log, because the lines before the failure help to explain it.
            LoggingSetup.stop();
            throw e;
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
