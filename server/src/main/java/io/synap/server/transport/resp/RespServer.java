package io.synap.server.transport.resp;

import io.synap.server.core.command.AccessControl;
import io.synap.server.core.dispatch.CommandMetricsRecorder;
import io.synap.server.core.dispatch.RedisCommandBridge;
import io.synap.server.core.limit.ConnectionBufferBudget;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.socket.SharedEphemeralPorts;
import io.synap.server.core.tls.ListenerTls;
import io.synap.server.core.tls.PeerTls;
import io.synap.server.transport.resp.limit.BufferOvercommitPermit;
import io.synap.server.transport.resp.limit.RespDynamicSettings;
import io.synap.server.transport.resp.limit.RespSettings;
import io.synap.server.transport.resp.stats.RespCommandMetrics;
import io.synap.server.transport.resp.stats.SlowLog;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The server of the Redis protocol: several event loops that share one port. Thread-safe.
 *
 * <p>If the node fails, it closes all connections within a second.
 */
public final class RespServer {
    /** The external port cannot be opened. */
    public static final class ExternalPortException extends IOException {
        ExternalPortException(RespSettings settings, Throwable cause) {
            super(
                    "cannot listen on " + settings.host() + ":" + settings.externalPort()
                            + " (cluster.external_resp_port): " + cause.getMessage(),
                    cause);
        }
    }

    private final Vertx vertx;
    private final RespSharedState shared;
    private final ListenerTls tls;
    private final PeerTls peerTls;
    private final Supplier<RespCommandMetrics> metrics;
    private volatile @Nullable String deploymentId;

    /**
     * Creates a server that does not listen yet.
     *
     * @param peerTls the TLS settings for connections to the RESP port of other cluster members
     * @param metrics creates the counters of an event loop
     */
    public RespServer(
            Vertx vertx,
            RespSettings settings,
            ListenerTls tls,
            PeerTls peerTls,
            DataNode node,
            AccessControl accessControl,
            RespHandlerProvider handlers,
            Supplier<RespCommandMetrics> metrics) {
        this.vertx = vertx;
        this.shared = new RespSharedState(settings, node, accessControl, handlers);
        this.tls = tls;
        this.peerTls = peerTls;
        this.metrics = metrics;
    }

    /** Starts to listen; completes with the port. */
    public Future<Integer> start() {
        int port = SharedEphemeralPorts.orFree(shared.settings().port());
        DeploymentOptions options =
                new DeploymentOptions().setInstances(shared.settings().eventLoops());
        return vertx.deployVerticle(() -> new RespVerticle(shared, port, tls, peerTls, metrics.get()), options)
                .map(id -> {
                    deploymentId = id;
                    return shared.port();
                });
    }

    /** Returns the bridge through which other transports execute Redis commands. It works without {@link #start}. */
    public RedisCommandBridge.Source commandBridge() {
        return (access, loop, replyBytesMax) ->
                new InProcessRespExecutor(shared, metrics.get(), access, loop, replyBytesMax);
    }

    /**
     * Stops the long-running script. If it has written, waits for it to finish, at most for its time limit. Blocks, so
     * it must not be called on an event loop.
     */
    public void finishScript() {
        shared.handlers().stopScripts().join();
    }

    /** Ends long scripts, stops listening and closes all connections. */
    public Future<Void> stop() {
        return Future.fromCompletionStage(shared.handlers().stopScripts()).compose(_ -> undeploy());
    }

    private Future<Void> undeploy() {
        String id = deploymentId;
        if (id == null) {
            return Future.succeededFuture();
        }
        deploymentId = null;
        return vertx.undeploy(id);
    }

    /** Changes settings while it runs; open connections stay open. */
    public void updateSettings(RespDynamicSettings dynamicSettings) {
        shared.updateSettings(dynamicSettings);
    }

    /** The buffers of all connections. */
    public ConnectionBufferBudget buffers() {
        return shared.buffers();
    }

    BufferOvercommitPermit replyOvercommit() {
        return shared.replyOvercommit;
    }

    /** The number of open connections. */
    public int connectionCount() {
        return shared.connectionRegistry().openCount();
    }

    public SlowLog slowLog() {
        return shared.slowLog();
    }

    /** Implements {@link CommandMetricsRecorder.SlicedCommandListener}. The entry shows only the command's name. */
    public void logIfSlow(String command, String host, long nanos) {
        shared.logIfSlow(nanos, List.of(SlowLog.bytes(command)), host + ":0", /* clientName= */ "");
    }

    /** The open connections, oldest first. */
    public List<RespClientListEntry> clients(long nowMillis) {
        return shared.connectionRegistry().all().stream()
                .map(connection -> RespClientListEntry.of(connection.client(), nowMillis))
                .sorted(Comparator.comparingLong(RespClientListEntry::id))
                .toList();
    }
}
