package io.synap.server.simulation.raft;

import io.synap.replication.raft.ClusterMember;
import io.synap.server.simulation.network.MessageConnection;
import io.synap.server.simulation.network.SimulatedNetwork;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.exceptions.TimeoutIOException;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.util.IOUtils;
import org.jspecify.annotations.Nullable;

/**
 * A connection to one Raft server, which is opened on demand like a gRPC channel. A request that was sent can still
 * arrive after its caller has given up. Confined to the simulation; simulator events complete the futures.
 */
final class RpcChannel {
    record Request(long id, Object body) {}

    /** The body is the result or an {@link IOException}. */
    record Response(long id, Object body) {}

    private record Call(Request request, CompletableFuture<Object> result) {}

    private final SimulatedNetwork network;
    private final ClusterMember target;
    private final Map<Long, Call> calls = new LinkedHashMap<>();
    private @Nullable CompletableFuture<MessageConnection> connecting;
    private @Nullable MessageConnection connection;
    private long lastId;

    RpcChannel(SimulatedNetwork network, RaftPeer peer) {
        this.network = network;
        this.target = new ClusterMember("", peer.getAddress());
    }

    CompletableFuture<Object> call(Object body) {
        Call call = new Call(new Request(++lastId, body), new CompletableFuture<>());
        calls.put(lastId, call);
        if (connection != null) {
            connection.send(call.request());
        } else if (connecting == null) {
            connecting = network.open(target.host(), target.port());
            var _ = connecting.whenComplete((opened, failure) -> {
                if (failure == null) {
                    onConnected(opened);
                } else {
                    reset();
                }
            });
        }
        return call.result();
    }

    Object callAndWait(Object body, long timeoutMillis) throws IOException {
        CompletableFuture<Object> result = call(body);
        long id = lastId;
        try {
            return await(result, timeoutMillis);
        } finally {
            calls.remove(id);
        }
    }

    private void onConnected(MessageConnection opened) {
        connection = opened;
        opened.onMessage(message -> onResponse((Response) message));
        opened.onClose(() -> {
            if (opened.equals(connection)) {
                reset();
            }
        });
        calls.values().forEach(call -> opened.send(call.request()));
    }

    private void onResponse(Response response) {
        Call call = calls.remove(response.id());
        if (call != null && response.body() instanceof IOException failure) {
            call.result().completeExceptionally(failure);
        } else if (call != null) {
            call.result().complete(response.body());
        }
    }

    /** Closes the connection, and fails the calls in flight. The next call reconnects. */
    void reset() {
        CompletableFuture<MessageConnection> abandoned = connecting;
        List<Call> failed = List.copyOf(calls.values());
        connecting = null;
        connection = null;
        calls.clear();
        if (abandoned != null && !abandoned.cancel(false)) {
            var _ = abandoned.thenAccept(MessageConnection::close);
        }
        if (!failed.isEmpty()) {
            IOException failure = new IOException(Status.UNAVAILABLE.asRuntimeException());
            failed.forEach(call -> call.result().completeExceptionally(failure));
        }
    }

    /** Waits for a result, and throws the exceptions that Ratis would. */
    static <T> T await(CompletableFuture<T> result, long timeoutMillis) throws IOException {
        try {
            return result.get(timeoutMillis, TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
            throw new TimeoutIOException("no response within " + timeoutMillis + " ms", e);
        } catch (ExecutionException e) {
            throw IOUtils.toIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw IOUtils.toInterruptedIOException("the RPC was interrupted", e);
        }
    }
}
