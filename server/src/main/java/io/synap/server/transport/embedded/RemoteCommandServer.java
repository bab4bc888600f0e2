package io.synap.server.transport.embedded;

import io.synap.client.error.SynapClientException;
import io.synap.client.transport.Call;
import io.synap.client.transport.Command;
import io.synap.client.wire.Arguments;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.cluster.sharding.ShardGroupRpcClient;
import io.synap.server.core.dispatch.CommandMetricsRecorder;
import io.synap.server.core.dispatch.CommandRpcs;
import io.synap.server.core.dispatch.RemoteCommand;
import io.synap.server.core.rpc.NoBody;
import io.synap.server.core.security.ClientIdentity;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Executes the {@link RemoteCommand}s of the shard groups as an in-process client. The sender counts them in its command
 * metrics and rate limits. Thread-safe.
 */
public final class RemoteCommandServer implements AutoCloseable {
    /** Shorter than the timeout of an RPC, so that no command continues after its sender has given up. */
    private static final Duration TIMEOUT = Duration.ofMillis(4_500);

    /** The errors after which the sender must find the leader again. */
    private static final Set<ErrorCode> ROLE_ERRORS =
            Set.of(ErrorCode.READ_ONLY, ErrorCode.STARTING, ErrorCode.SHUTTING_DOWN, ErrorCode.LEADER_LOST);

    private final EmbeddedCommandProvider services;

    // Guarded by this. The first command creates the endpoint.
    private @Nullable EmbeddedEndpoint endpoint;
    private final Map<ClientIdentity, EmbeddedTransport> transports = new HashMap<>();
    private boolean closed;

    public RemoteCommandServer(EmbeddedCommandProvider services) {
        this.services = services;
    }

    public void registerRpcHandlers(ShardGroupRpcClient rpcClient) {
        rpcClient.registerHandler(CommandRpcs.PROBE, request -> request);
        rpcClient.registerHandler(CommandRpcs.EXECUTE_ONCE, this::execute);
        rpcClient.registerHandler(CommandRpcs.EXECUTE, command -> {
            requireServedShards(command);
            byte[] result = execute(command);
            // An in-process client may read on a follower, so confirm that this node still leads.
            rpcClient.awaitCommitted();
            requireServedShards(command);
            return result;
        });
    }

    private void requireServedShards(RemoteCommand command) {
        if (command.servedShards() != 0
                && command.servedShards() != services.node().groups().servedShards()) {
            throw new SynapException(ErrorCode.CROSS_SLOT);
        }
    }

    private byte[] execute(RemoteCommand command) throws IOException, InterruptedException {
        EmbeddedTransport client = transport(
                command.route().equals(RemoteCommand.SERVER_ROUTE) ? ClientIdentity.SERVER : ClientIdentity.OPEN);
        Call<NoBody> completion = new Call<>(
                Command.once(command.name()),
                Arguments.none(),
                _ -> NoBody.INSTANCE,
                System.nanoTime() + TIMEOUT.toNanos());
        RemoteCommandCall call = new RemoteCommandCall(client, completion, command);
        client.home().submit(call);
        try {
            var _ = completion.get();
            return call.result();
        } catch (ExecutionException e) {
            for (ErrorCode code : ErrorCode.values()) {
                if (e.getCause() instanceof SynapClientException error
                        && error.is(code)
                        && !ROLE_ERRORS.contains(code)) {
                    throw new SynapException(code, error.detail());
                }
            }
            throw new IOException(Objects.requireNonNullElse(e.getCause(), e).getMessage(), e);
        }
    }

    private synchronized EmbeddedTransport transport(ClientIdentity identity) throws IOException {
        if (closed) {
            throw new IOException("the server is stopping");
        }
        if (endpoint == null) {
            endpoint = new EmbeddedEndpoint(
                    services, () -> CommandMetricsRecorder.NONE, /* subscriptionsMax= */ 0, /* loopCount= */ 1);
        }
        EmbeddedEndpoint current = endpoint;
        return transports.computeIfAbsent(identity, _ -> current.open(identity, /* forwardedShards= */ 0));
    }

    /** No command executes after this method has returned. */
    @Override
    public synchronized void close() {
        closed = true;
        if (endpoint != null) {
            endpoint.close();
        }
    }
}
