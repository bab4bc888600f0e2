package io.synap.server.transport.websocket;

import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.IdempotencySessionId;
import io.synap.server.core.dispatch.CommandExecutor;
import io.synap.server.core.dispatch.SubscriptionEvent;
import io.synap.server.core.limit.RequestHeapBudget;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.core.value.BufferedResultEncoder;
import io.synap.server.core.value.JsonHeapEstimate;
import io.synap.server.core.value.ProtoFrameCodec;
import io.synap.server.transport.http.HttpServerExchange;
import io.synap.server.transport.http.ShardGroupConnector;
import java.util.ArrayDeque;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The command pipeline of one WebSocket, from message to replies. Confined to its event loop. */
final class WebSocketCommandPipeline {
    private static final RequestHeapBudget MEMORY = RequestHeapBudget.OF_PROCESS;

    /** The memory of smaller messages is counted only behind a deferred call, see {@link DeferredCalls#countedBytes}. */
    private static final int UNCOUNTED_BYTES_MAX = 1024;

    /** Larger messages are decoded on a worker thread, because that takes milliseconds. */
    private static final int READ_INLINE_BYTES_MAX = 256 * 1024;

    private final WebSocketConnection connection;
    private final SubprotocolCodec codec;
    /** Commands that wait until earlier ones finish. */
    private @Nullable ArrayDeque<Waiting> requests;
    /** Null until a counted command runs. */
    private @Nullable RunningCommandMemory memory;

    /** The session that the client named last. */
    private IdempotencySessionId session = IdempotencySessionId.NONE;

    /** Null unless another node has opened the connection for one of its clients. */
    private final @Nullable ForwardingLinkServer link;

    private final boolean acceptsLeaderLost;

    /** Null until it is needed. */
    private @Nullable ConnectionFailover failover;

    /** Null until a request needs another node. */
    private @Nullable ShardGroupForwarder forwarder;

    /** The last command with which the client has logged in, for other groups; null if there was none. */
    private byte @Nullable [] login;

    /** The time of the last read. The socket is not read while commands wait, so this is when they arrived. */
    private long arrivalNanos;

    private long executed;
    private boolean parsing;
    private boolean awaitingLogCapacity;
    private int awaitingHook;
    private int inFlight;

    /** Null while there are none. */
    private @Nullable DeferredCalls deferred;

    private record Waiting(
            SubprotocolCodec.Request request, @Nullable WebSocketHeapReservation memory) {}

    WebSocketCommandPipeline(WebSocketConnection connection, HttpServerExchange handshake) {
        this.link = ShardGroupConnector.isLink(handshake)
                ? new ForwardingLinkServer(connection, ShardGroupConnector.mode(handshake))
                : null;
        this.acceptsLeaderLost = WebSocketEndpoint.acceptsLeaderLost(handshake);
        this.connection = connection;
        this.codec = connection.codec();
    }

    /** Whether the next command must wait. */
    boolean isBlocked() {
        return parsing
                || isHeld()
                || (forwarder != null && forwarder.isBlocked())
                || (link != null && link.isLoggingIn())
                || inFlight - (deferred == null ? 0 : deferred.uncountedWaits())
                        >= connection.loop().settings().commandsMax();
    }

    /** The path's subscription is being opened, or the connect hook is called. Commands wait for it. */
    void subscriptionOpening() {
        awaitingLogCapacity = true;
        inFlight++;
    }

    void opened(WebSocketCall call) {
        awaitingLogCapacity = false;
        done(call);
    }

    /** Executes the commands of a message. */
    void read(boolean binary, byte[] content) {
        if (link != null && !binary) {
            link.announced(content);
            return;
        }
        boolean large = content.length > READ_INLINE_BYTES_MAX;
        long bytes = large ? 0 : countedBytes(content);
        if (large || !MEMORY.takeToRead(bytes, 0)) {
            readLater(content);
            return;
        }
        SubprotocolCodec.Message read;
        try {
            read = codec.read(content);
        } catch (SynapException wrong) {
            MEMORY.release(bytes);
            unreadable(wrong);
            return;
        }
        execute(read, bytes);
    }

    private long countedBytes(byte[] content) {
        boolean isSmall = content.length <= UNCOUNTED_BYTES_MAX;
        return !isSmall ? heapBytes(content) : deferred == null ? 0 : deferred.countedBytes(heapBytes(content));
    }

    private long heapBytes(byte[] content) {
        return codec.isBinary() ? ProtoFrameCodec.heapBytes(content) : JsonHeapEstimate.bytesOf(content);
    }

    /** Decodes a message on a worker thread, after memory for it is reserved. */
    private void readLater(byte[] content) {
        if (!MEMORY.take(content.length)) {
            unreadable(MEMORY.exhausted());
            return;
        }
        parsing = true;
        connection
                .loop()
                .runOnWorker(
                        () -> heapBytes(content),
                        (bytes, _) -> awaitMemory(content, bytes == null ? content.length : bytes));
    }

    /** Reserves the rest of the memory that a message needs. Its length is reserved already. */
    private void awaitMemory(byte[] content, long bytes) {
        int arrived = content.length;
        if (bytes > MEMORY.bytesMax()) {
            parsed(null, MEMORY.tooLarge(), arrived);
            return;
        }
        MEMORY.await(bytes - arrived, arrived, connection.executor(), connection.executor(), refusal -> {
            if (refusal != null || connection.isClosing()) {
                parsed(null, refusal, refusal == null ? bytes : arrived);
            } else {
                connection.loop().runOnWorker(() -> codec.read(content), (read, wrong) -> parsed(read, wrong, bytes));
            }
        });
    }

    private void parsed(SubprotocolCodec.@Nullable Message read, @Nullable Throwable wrong, long bytes) {
        parsing = false;
        if (read == null || connection.isClosing()) {
            MEMORY.release(bytes);
        }
        if (connection.isClosing()) {
            return;
        }
        if (read != null) {
            execute(read, bytes);
        } else if (wrong instanceof SynapException known) {
            unreadable(known);
        } else {
            connection.failed(wrong == null ? new IllegalStateException("nothing was read") : wrong);
        }
        connection.touch();
    }

    private void unreadable(SynapException wrong) {
        if (link != null) {
            link.unreadable();
            return;
        }
        BufferedResultEncoder out = connection.loop().output(codec);
        out.clear();
        codec.fail(out, null, wrong.code(), String.valueOf(wrong.getMessage()));
        connection.output().answer(out);
    }

    private void execute(SubprotocolCodec.Message read, long bytes) {
        if (!read.session().isNone()) {
            session = read.session();
        }
        int count = read.requests().size();
        WebSocketHeapReservation taken = bytes == 0 ? null : new WebSocketHeapReservation(bytes, count);
        if (taken != null && count == 0) {
            taken.release();
        }
        for (SubprotocolCodec.Request request : read.requests()) {
            if (requests != null || connection.isBlocked()) {
                ArrayDeque<Waiting> queue = requests;
                if (queue == null) {
                    queue = new ArrayDeque<>(count);
                    requests = queue;
                }
                queue.add(new Waiting(request, taken));
            } else {
                execute(request, taken);
            }
        }
    }

    private void execute(SubprotocolCodec.Request request, @Nullable WebSocketHeapReservation taken) {
        ForwardedRequestHeader forwardingHeader = link == null ? null : link.admit();
        if (link == null || forwardingHeader != null) {
            run(
                    new WebSocketCommandCall(connection, request, session, ++executed, forwardingHeader)
                            .arrivedAt(arrivalNanos),
                    taken);
        } else if (taken != null) {
            taken.commandDone();
        }
    }

    /** Executes a request that was meant for another group, because its shard is served here by now. */
    void executeAgain(WebSocketCommandCall call) {
        WebSocketHeapReservation taken = memory == null ? null : memory.remove(call);
        call.abandon();
        run(call.again(), taken);
    }

    private void run(WebSocketCommandCall call, @Nullable WebSocketHeapReservation taken) {
        inFlight++;
        if (taken != null) {
            if (memory == null) {
                memory = new RunningCommandMemory(connection);
            }
            memory.put(call, taken);
        }
        CommandExecutor commands = connection.loop().commands();
        commands.trace(call);
        commands.runner().run(call);
    }

    /** Executes commands that had to wait. Returns true if none is left. */
    boolean executeWaiting() {
        ArrayDeque<Waiting> queue = requests;
        while (queue != null && !connection.isBlocked()) {
            Waiting next = queue.poll();
            if (next == null) {
                requests = null;
                return true;
            }
            execute(next.request(), next.memory());
        }
        return queue == null;
    }

    @Nullable
    ForwardingLinkServer link() {
        return link;
    }

    /** Whether the client prefers the error LEADER_LOST to a closed connection. */
    boolean acceptsLeaderLost() {
        return acceptsLeaderLost;
    }

    ConnectionFailover failover() {
        if (failover == null) {
            failover = new ConnectionFailover(connection);
        }
        return failover;
    }

    /** Null if nothing on this connection has depended on the leader. */
    @Nullable
    ConnectionFailover failoverIfUsed() {
        return failover;
    }

    boolean isPathForwarded() {
        return failover != null && failover.forwardedPath() != null;
    }

    /** Bytes have arrived, for whose requests an earlier fence is too old. */
    void inputArrived(long nowNanos) {
        arrivalNanos = nowNanos;
        if (failover != null) {
            failover.discardFence();
        }
    }

    /** This node has stopped leading. */
    void leadershipEnded() {
        if (link != null) {
            link.resign();
        } else if (failover != null) {
            failover.leadershipEnded();
        }
    }

    /** Lets the requests that wait for a leader continue. */
    void leaderChanged() {
        if (forwarder != null) {
            connection.touch();
        }
    }

    void sweep(long now) {
        if (forwarder != null) {
            forwarder.resume();
            forwarder.sweep(now);
        }
    }

    ShardGroupForwarder forwarder() {
        if (forwarder == null) {
            forwarder = new ShardGroupForwarder(connection);
        }
        return forwarder;
    }

    boolean hasLeaderLink() {
        return forwarder != null && forwarder.hasLeaderLink();
    }

    /** See {@link ShardGroupForwarder#hasBefore}. */
    boolean hasForwardedBefore(long number, Predicate<ForwardedRequest> which) {
        return forwarder != null && forwarder.hasBefore(number, which);
    }

    /** Whether commands of a disconnected client are left. None may outlast a failover: the client can have written elsewhere since. */
    boolean canForwardRest(boolean hasInput) {
        boolean isLeft = hasForwardedBefore(Long.MAX_VALUE, ForwardedRequest::isSequential)
                || ((hasInput || requests != null) && connection.loop().isFollower());
        return isLeft && link == null && connection.loop().readyLeader() != null;
    }

    void resubscribe(WebSocketCommandCall call) {
        inFlight++;
        forward(call, ShardGroupTopology.LEADER, 0);
    }

    /** Forwards a request to another node. */
    void forward(WebSocketCommandCall call, int shard, long shards) {
        forwarder().add(call, shard, shards);
        if (call.waits()) {
            deferred().awaitsData(call);
        } else if (call.changesAccounts()) {
            deferred().add(call);
        }
    }

    /** Ends the wait of a request that precedes the cancel, see {@link ShardGroupForwarder#cancel}. False if none waits. */
    boolean cancel(String id, WebSocketCommandCall cancel) {
        WebSocketCommandCall target = deferred == null ? null : deferred.findWaiting(id, cancel.number());
        return target != null && (target.cancelWait() || (forwarder != null && forwarder.cancel(target, cancel)));
    }

    /** Continues with the requests for other groups. */
    void forward() {
        if (forwarder != null) {
            forwarder.turn();
        }
    }

    /** See {@link ShardGroupForwarder#resume}. */
    void resumeLinks() {
        if (forwarder != null) {
            forwarder.resume();
        }
    }

    /** See {@link ShardGroupForwarder#shardsBefore}. */
    long shardsBefore(long number) {
        return forwarder == null || connection.loop().isFollower() ? 0 : forwarder.shardsBefore(number);
    }

    byte @Nullable [] login() {
        return login;
    }

    void loggedIn(byte[] command) {
        login = command;
        connection.touch();
    }

    /** Whether a command waits for log capacity or for a hook, and no other may overtake it. */
    boolean isHeld() {
        return awaitingLogCapacity || awaitingHook > 0;
    }

    DeferredCalls deferred() {
        if (deferred == null) {
            deferred = new DeferredCalls();
        }
        return deferred;
    }

    /** Whether there is a subscription, or a command that was let in but is not answered yet. A login does not count. */
    boolean hasAuthorizedWork() {
        return connection.subscriptions() > 0 || (deferred != null && deferred.hasOtherThanLogin());
    }

    boolean hasLocalWait() {
        return deferred != null && deferred.hasLocalWait();
    }

    /** Whether the connection has no work but changes of accounts, which are answered even if they end its permissions. */
    boolean onlyChangesAccounts() {
        return deferred != null && deferred.hasOnlyChangesOfAccounts() && connection.subscriptions() == 0;
    }

    void done(WebSocketCall call) {
        inFlight--;
        WebSocketHeapReservation taken = memory == null ? null : memory.remove(call);
        if (taken != null) {
            taken.commandDone();
        }
        if (deferred != null && deferred.remove(call)) {
            deferred = null;
        }
    }

    void awaitsLogCapacity(WebSocketCall call, boolean waits) {
        awaitingLogCapacity = waits;
        holdChanged(call, waits);
    }

    void awaitsHook(WebSocketCall call, boolean waits) {
        awaitingHook += waits ? 1 : -1;
        holdChanged(call, waits);
    }

    private void holdChanged(WebSocketCall call, boolean waits) {
        if (waits) {
            deferred().add(call);
        } else {
            releaseMemory();
            connection.touch();
        }
    }

    /** Sends the reply of a command. */
    void answered(WebSocketCall call, SubprotocolCodec.@Nullable Parts large, long position) {
        done(call);
        if (connection.isClosing()) {
            if (large != null) {
                large.close();
            }
            return;
        }
        if (large == null) {
            connection.output().answer(call.out());
            if (call.out().size() > WebSocketBufferAccounting.SPARED_BYTES) {
                connection.accountLargeReply();
            }
        } else {
            connection.output().large(large);
        }
        connection.flush(position);
    }

    /** A command without a reply has finished. An error is sent as an event. */
    void executed(WebSocketCall call, @Nullable SubscriptionEvent error) {
        done(call);
        if (error != null) {
            connection.events().event(codec.eventHead(null), error);
        }
        if (!connection.inTurn()) {
            connection.touch();
        }
    }

    /** Drops the waiting commands and cancels the running ones, because the client has left. */
    void cancelAll() {
        if (forwarder != null) {
            forwarder.close();
        }
        if (requests != null) {
            for (Waiting each : requests) {
                if (each.memory() != null) {
                    each.memory().commandDone();
                }
            }
            requests = null;
        }
        releaseMemory();
        if (deferred != null) {
            deferred.clientDisconnected();
        }
    }

    void countMemoryUntil(WebSocketCall call, CompletionStage<?> stage) {
        if (memory != null) {
            memory.countUntil(call, stage);
        }
    }

    private void releaseMemory() {
        if (memory != null) {
            memory.releaseIfUnused();
        }
    }
}
