package io.synap.server.core.dispatch;

import io.netty.util.concurrent.EventExecutor;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.RetrySafety;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.command.AccessControl;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.durability.ReplicaAckBarrier;
import io.synap.server.core.durability.WalSyncBarrier;
import io.synap.server.core.hook.HookClient;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.IdempotencySequencer;
import io.synap.server.core.node.RequestAttempt;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.tracing.RequestTracer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/** Executes commands on one event loop, for every transport but the Redis protocol. Confined to that loop. */
public final class CommandExecutor {
    private final DataNode node;
    private final AccessControl control;
    private final EventExecutor timers;
    private final ShardAccessor access;
    private final WalSyncBarrier gate;
    private final ReplicaAckBarrier replicas;
    private final ReplyScheduler runner;
    private final CommandRegistry commands;
    private final RequestTracer tracing;
    private BiPredicate<CommandSpec, CommandCall> queue = (_, _) -> false;
    private NamespaceAuthorizer authorizer = NamespaceAuthorizer.OPEN;

    /**
     * @param timers schedules timeouts
     * @param loop runs tasks of other threads on the loop
     */
    public CommandExecutor(
            DataNode node,
            AccessControl control,
            CommandLimits limits,
            CommandMetricsRecorder metrics,
            EventExecutor timers,
            Executor loop) {
        this.node = node;
        this.control = control;
        this.timers = timers;
        access = node.newAccess();
        access.coalesceWakeUpsOn(loop);
        gate = new WalSyncBarrier(node, loop);
        replicas = new ReplicaAckBarrier(node, loop);
        runner = new ReplyScheduler(timers, loop, node, access, limits, gate, replicas);
        commands = new CommandRegistry(metrics);
        tracing = metrics.tracing();
    }

    /** Starts the span of a request that has arrived, if it is traced. */
    public void trace(PendingReply reply) {
        if (tracing.isOn()) {
            reply.traced(tracing.begin(reply.sentTraceparent(), reply.startNanos()));
        }
    }

    /**
     * Executes the command of that name, in a session if one is given.
     *
     * @param reply belongs to the command, and is counted with it
     * @throws SynapException what {@link #enter} throws, or UNKNOWN_COMMAND
     */
    public void execute(PendingReply reply, String name, @Nullable IdempotencySequencer session, CommandCall call) {
        CommandRegistry.Entry command = commands.find(name);
        if (command == null) {
            throw commands.unknown(name);
        }
        enter(reply, command.spec(), command.counter(), session);
        if (!queue.test(command.spec(), call)) {
            command.handler().handle(call);
        }
    }

    /** Sets what takes the commands that belong to a transaction, and answers them. It returns false for all others. */
    public void setTransactionQueue(BiPredicate<CommandSpec, CommandCall> transactions) {
        queue = transactions;
    }

    /** Sets the namespace authorizer. */
    public void setAuthorizer(HookNamespaceAuthorizer rules) {
        authorizer = rules;
    }

    public NamespaceAuthorizer authorizer() {
        return authorizer;
    }

    /** Null on a server without namespaces and hooks. */
    public @Nullable HookClient hookClient() {
        return authorizer instanceof HookNamespaceAuthorizer rules ? rules.hookClient() : null;
    }

    /** The reply whose handler is being called. */
    public PendingReply current() {
        return runner.running();
    }

    /**
     * Returns the exception that ends the present handler, which must have changed nothing. The handler starts again when
     * the work has completed, and later commands of its connection wait for that.
     */
    public RuntimeException suspend(CompletionStage<?> work) {
        PendingReply reply = current();
        CompletableFuture<?> future = work.toCompletableFuture();
        reply.suspendedFor = future;
        return new HandlerSuspendedException(future, reply.writes());
    }

    /**
     * The result for which the present handler was {@linkplain #suspend suspended}; null at its first start.
     *
     * @throws SynapException if the work has failed with one
     */
    public <T> @Nullable T resumedWith(Class<T> type) {
        CompletableFuture<?> work = current().suspendedFor;
        try {
            return work == null ? null : type.cast(work.join());
        } catch (CompletionException failed) {
            throw failed.getCause() instanceof SynapException refused ? refused : failed;
        }
    }

    /** As {@link #execute(PendingReply, String, IdempotencySequencer, CommandCall)}, with a handler that only a subscription has. */
    public void execute(
            PendingReply reply,
            SubscriptionHandle.Command command,
            @Nullable IdempotencySequencer session,
            CommandCall call) {
        enter(reply, CommandCatalogue.get(command.name()), commands.counter(command.name()), session);
        command.handler().handle(call);
    }

    /**
     * Checks whether the client may execute the command here. Every command passes this method before it does anything.
     *
     * @throws SynapException if the client has no permission, the command cannot be part of a session, or it would have to
     *     wait for replicas with too many others
     */
    public void enter(
            PendingReply reply,
            CommandSpec command,
            CommandMetricsRecorder.Counter counter,
            @Nullable IdempotencySequencer session) {
        reply.counted(command, counter);
        // Also before it is forwarded, because this node buffers the reply.
        if (reply.isMemoryShort() && command.returnsData()) {
            throw new ReplyBackpressureException();
        }
        runner.router.route(reply, command);
        if (reply.hookResponses == null && reply.prerequisites == 0 && reply.suspendedFor == null) {
            control.check(command, reply);
        } else {
            control.checkAgain(command, reply);
        }
        if (reply.awaitsReplicas()) {
            replicas.ensureCapacity();
        }
        if (session != null) {
            if (command.retry() != RetrySafety.IN_SESSION) {
                throw new SynapException(
                        ErrorCode.NOT_SUPPORTED,
                        "'" + command.name() + "' cannot be part of a session; send it without a number");
            }
            if (reply.isRepeat()) {
                session.checkOrder(node.engine());
            }
            if (reply.isRetry()) {
                session.markRetry();
            }
            runner.within(reply, session);
            classifyNoOps(reply, command);
        } else if (!reply.attempt.retryId().isNone() && command.writes()) {
            if (command.retry() == RetrySafety.FREELY) {
                access.lateAttempts().fence(reply.attempt);
            } else {
                access.lateAttempts().fenceAtStart(reply.attempt);
            }
        }
    }

    /**
     * Decides whether a numbered request is remembered if it changes nothing. A first attempt needs that too: the retry of a delete that
     * found no key would remove the value of the write that was pipelined behind it. Only {@code limit.take} is exempt.
     *
     * @param command the command of the request, or the Redis command that it carries
     */
    public static void classifyNoOps(PendingReply reply, CommandSpec command) {
        if (reply.session != null) {
            // A rate limiter must refuse without a log record, and a second evaluation removes no data.
            boolean isPolled = command.name().equals("limit.take");
            reply.session.forgetsNoOps(
                    !command.mayWrite() || (isPolled && reply.attempt.isFirst() && !reply.isRepeat()));
        }
    }

    /** Fences the earlier attempts of the present request, if it has a number but is executed outside its session. */
    public void fenceEarlierAttempts() {
        PendingReply reply = current();
        if (reply.session != null && reply.attempt.number() > 0) {
            access.lateAttempts().fenceAtStart(new RequestAttempt(reply.session.retryId(), reply.attempt.number()));
        }
    }

    public AccessControl control() {
        return control;
    }

    public EventExecutor timers() {
        return timers;
    }

    public ShardAccessor access() {
        return access;
    }

    public WalSyncBarrier gate() {
        return gate;
    }

    public ReplyScheduler runner() {
        return runner;
    }

    public CommandRegistry commands() {
        return commands;
    }
}
