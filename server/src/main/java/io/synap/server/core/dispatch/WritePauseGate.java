package io.synap.server.core.dispatch;

import io.netty.util.concurrent.EventExecutor;
import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.Permission;
import io.synap.server.core.node.ClientRegistry;
import io.synap.server.core.node.ShardAccessor;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Holds the writes of HTTP and WebSocket clients during a CLIENT PAUSE. Confined to one event loop.
 *
 * <p>Reads and administration continue in both modes of the pause, so that probes respond and an operator can finish a
 * failover. So do in-process calls, because the extensions need them to complete admitted requests and to stop.
 */
final class WritePauseGate {
    private static final long POLL_MILLIS = 25;

    private final ClientRegistry clients;
    private final ShardAccessor access;
    private final EventExecutor timers;

    WritePauseGate(ClientRegistry clients, ShardAccessor access, EventExecutor timers) {
        this.clients = clients;
        this.access = access;
        this.timers = timers;
    }

    boolean isPaused(PendingReply reply, CommandSpec command) {
        return clients.areWritesPaused(access.now())
                && isWrite(command)
                && !reply.authState().isInProcess();
    }

    /** Suspends a write until the pause ends. It is not executed if its client disconnects before that. */
    void suspendIfPaused(PendingReply reply, CommandSpec command) {
        if (isPaused(reply, command)) {
            CompletableFuture<Void> ended = new CompletableFuture<>();
            poll(reply, ended);
            throw new HandlerSuspendedException(ended, /* survivesDisconnect= */ false);
        }
    }

    /** Like the Redis protocol, this includes publishing, but not the commands that manage scripts. */
    private static boolean isWrite(CommandSpec command) {
        return command.writes()
                || (command.family() == CommandFamily.SCRIPT
                        ? command.isScriptThatMayWrite()
                        : command.permission() == Permission.WRITE);
    }

    /** Polls, so that a long pause retains no requests of clients that have disconnected. */
    private void poll(PendingReply reply, CompletableFuture<Void> ended) {
        Runnable check = () -> {
            access.refreshClockAndBudget();
            if (clients.areWritesPaused(access.now()) && !reply.isClientDisconnected()) {
                poll(reply, ended);
            } else {
                ended.complete(null);
            }
        };
        var _ = timers.schedule(check, POLL_MILLIS, TimeUnit.MILLISECONDS);
    }
}
