package io.synap.server.core.dispatch;

import io.netty.util.concurrent.EventExecutor;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.RetrySafety;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.replication.scheduler.ClusterScheduler;
import io.synap.server.core.command.AccessControl;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.command.RequestRoute;
import io.synap.server.core.durability.CommitBarrier;
import io.synap.server.core.durability.ReplicaAckBarrier;
import io.synap.server.core.hook.HookClient;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.IdempotencySequencer;
import io.synap.server.core.node.RequestAttempt;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.tracing.RequestTracer;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Executes commands for every transport except the Redis protocol. An instance is confined to one event loop, and owns
 * a {@link ShardAccessor}, a {@link CommandRegistry} and a {@link ReplyScheduler} for that loop.
 *
 * <p>A transport represents a request as a {@link CommandCall} (arguments and result) and a {@link PendingReply}
 * (execution state). The request then takes these steps:
 *
 * <ol>
 *   <li>The transport chooses a {@link RequestRoute}. A request that it forwards takes no further step on this node.
 *   <li>{@link #admit} applies backpressure, awaits the route's read fence, calls {@link AccessControl}, and binds the
 *       request to its idempotency session or fences its earlier attempts.
 *   <li>A field that the command's descriptor does not declare is refused.
 *   <li>The handler runs on the calling thread and writes the result, unless the command is queued for a transaction.
 *   <li>The scheduler holds the response until the required fsync, Raft commit or replica acknowledgements are done.
 * </ol>
 *
 * <p>A handler must not block the loop. If it needs asynchronous work first, it throws the exception that
 * {@link #prepareSuspension} returns, and is later restarted from the beginning. It is also restarted if the operation log had no
 * capacity. A handler fails a command by throwing {@link SynapException}, which the scheduler turns into an error
 * response.
 */
public final class CommandExecutor {
    private final DataNode node;
    private final AccessControl accessControl;
    private final EventExecutor timers;
    private final Executor loop;
    private final ShardAccessor access;
    private final CommitBarrier commitBarrier;
    private final ReplicaAckBarrier replicaAckBarrier;
    private final ReplyScheduler replyScheduler;
    private final WritePauseGate pauseGate;
    private final CommandRegistry registry;
    private final RequestTracer tracer;
    private final Map<CommandSpec, FieldSchema> shortCommandSchemas = new HashMap<>();
    private BiPredicate<CommandSpec, CommandCall> transactionInterceptor = (_, _) -> false;
    private NamespaceAuthorizer authorizer = NamespaceAuthorizer.OPEN;

    /**
     * @param timers schedules timeouts
     * @param loop runs tasks of other threads on the loop
     */
    public CommandExecutor(
            DataNode node,
            AccessControl accessControl,
            CommandLimits limits,
            CommandMetricsRecorder metrics,
            EventExecutor timers,
            Executor loop) {
        this.node = node;
        this.accessControl = accessControl;
        this.timers = timers;
        this.loop = loop;
        access = node.newAccessor();
        access.bindToEventLoop(loop);
        commitBarrier = new CommitBarrier(node, loop);
        replicaAckBarrier = new ReplicaAckBarrier(node, loop);
        replyScheduler = new ReplyScheduler(
                timers, loop, node, access, limits, commitBarrier, replicaAckBarrier, metrics.slowLog());
        pauseGate = new WritePauseGate(node.clients(), access, timers);
        registry = new CommandRegistry(metrics);
        tracer = metrics.tracer();
    }

    /** Starts the span of a request that has arrived, if it is traced. */
    public void startSpanIfTraced(PendingReply reply) {
        if (tracer.isEnabled()) {
            reply.setSpan(tracer.begin(reply.clientTraceparent(), reply.startNanos()));
        }
    }

    /**
     * Executes the named command, in an idempotency session if one is given.
     *
     * @param reply the command's reply, which also records its metrics
     * @throws SynapException UNKNOWN_COMMAND, INVALID_ARGUMENT for an unknown field, or an error of {@link #admit}
     */
    public void execute(
            PendingReply reply,
            String name,
            RequestRoute route,
            @Nullable IdempotencySequencer session,
            CommandCall call) {
        CommandRegistry.Entry command = registry.require(name);
        admit(reply, command.spec(), command.counter(), route, session);
        // A transaction checks the fields of a command that it queues, because a refusal aborts it.
        if (transactionInterceptor.test(command.spec(), call)) {
            reply.audit = null;
            return;
        }
        if (reply.audit != null) {
            reply.audit.call = call;
        }
        if (!call.hasCheckedArguments()) {
            var _ = call.payload().allowOnly(command.payloadSchema(call.identity()));
        }
        command.handler().handle(call);
    }

    /**
     * Sets the interceptor that queues the commands of a transaction and responds to them. It returns false for all
     * other commands.
     */
    public void setTransactionInterceptor(BiPredicate<CommandSpec, CommandCall> interceptor) {
        transactionInterceptor = interceptor;
    }

    /** Sets the namespace authorizer. */
    public void setAuthorizer(HookNamespaceAuthorizer hookAuthorizer) {
        authorizer = hookAuthorizer;
    }

    public NamespaceAuthorizer authorizer() {
        return authorizer;
    }

    /**
     * Returns the client for hooks (authorization webhooks to the application's backend); null on a server without
     * namespaces and hooks.
     */
    public @Nullable HookClient hookClient() {
        return authorizer instanceof HookNamespaceAuthorizer hookAuthorizer ? hookAuthorizer.hookClient() : null;
    }

    /** The reply whose handler is being called. */
    public PendingReply currentReply() {
        return replyScheduler.currentReply();
    }

    /**
     * Returns the exception that the current handler throws to suspend itself; the handler must not have changed
     * anything yet. It is restarted when the work completes, and later commands of its connection wait for that.
     */
    public RuntimeException prepareSuspension(CompletionStage<?> work) {
        PendingReply reply = currentReply();
        CompletableFuture<?> future = work.toCompletableFuture();
        reply.suspendedWork = future;
        return new HandlerSuspendedException(future, reply.writes());
    }

    /**
     * Returns the result of the work for which the current handler was {@linkplain #prepareSuspension suspended}; null on the
     * handler's first run, and if the result has another type, as that of another step of a transaction has.
     *
     * @throws SynapException if the work failed with a SynapException
     */
    public <T> @Nullable T suspendedWorkResult(Class<T> type) {
        CompletableFuture<?> work = currentReply().suspendedWork;
        try {
            Object result = work == null ? null : work.join();
            return type.isInstance(result) ? type.cast(result) : null;
        } catch (CompletionException e) {
            throw e.getCause() instanceof SynapException cause ? cause : e;
        }
    }

    /** Executes a command whose handler belongs to an open subscription instead of the registry. */
    public void execute(
            PendingReply reply,
            SubscriptionHandle.Command command,
            RequestRoute route,
            @Nullable IdempotencySequencer session,
            CommandCall call) {
        CommandSpec spec = CommandCatalogue.get(command.name());
        admit(reply, spec, registry.counter(command.name()), route, session);
        // The subscription names the resource, and the arguments stand beside the fields of the envelope.
        var _ = call.payload()
                .allowOnly(shortCommandSchemas.computeIfAbsent(
                        spec, _ -> spec.argumentSchema().and(CommandEnvelope.WITHOUT_PAYLOAD)));
        command.handler().handle(call);
    }

    /**
     * Whether a command has to wait for reply memory, or for the end of a CLIENT PAUSE. A transport then does not
     * forward it yet, but lets {@link #admit} suspend it.
     */
    public boolean mustWait(PendingReply reply, CommandSpec command) {
        return lacksReplyMemory(reply, command) || pauseGate.isPaused(reply, command);
    }

    private static boolean lacksReplyMemory(PendingReply reply, CommandSpec command) {
        return reply.isReplyMemoryLow() && command.returnsData();
    }

    /**
     * Authorizes and admits a command. Every command passes this method before it has any effect.
     *
     * @param route the transport's decision. With FORWARDED the handler is aborted, so that the request is forwarded
     * @param session the idempotency session and sequence number that deduplicate retries; null if the request has
     *     none
     * @throws SynapException if the client has no permission, the command cannot be part of a session, or too many
     *     requests are already waiting for replica acknowledgements
     */
    public void admit(
            PendingReply reply,
            CommandSpec command,
            CommandMetricsRecorder.Counter counter,
            RequestRoute route,
            @Nullable IdempotencySequencer session) {
        reply.setCommand(command, counter);
        if (lacksReplyMemory(reply, command)) {
            throw new ReplyBackpressureException(reply::isReplyMemoryLow);
        }
        pauseGate.suspendIfPaused(reply, command);
        replyScheduler.router.applyRoute(reply, route);
        // A handler is restarted after a hook call, after a write that it needed from the leader (a prerequisite), or
        // after a suspension. Its first run was charged to the rate limit, so a restart checks only the permissions.
        if (reply.hookResponses == null && reply.leaderWriteAttempts == 0 && reply.suspendedWork == null) {
            accessControl.check(command, reply);
        } else {
            accessControl.recheckPermissions(command, reply);
        }
        replyScheduler.auditor.begin(reply, command);
        if (reply.needsReplicaAcks()) {
            replicaAckBarrier.ensureCapacity();
        }
        if (session != null) {
            if (command.retrySafety() != RetrySafety.IN_SESSION) {
                throw new SynapException(
                        ErrorCode.NOT_SUPPORTED,
                        "'" + command.name() + "' cannot be part of a session; send it without a number");
            }
            // A denied rate limiter call leaves no record, so every retry of one would look overtaken.
            if (reply.isFailoverRetry() || (reply.isRetry() && reply.isPipelined() && !isRateLimit(command))) {
                session.checkOrder(node.engine(), reply.isFailoverRetry());
            }
            if (reply.isRetry()) {
                session.markRetry();
            }
            replyScheduler.bindSession(reply, session);
            configureNoOpRecording(reply, command);
        } else if (!reply.attempt.retryId().isNone() && command.writes()) {
            // All attempts of this write share a retry ID. Fencing rejects an earlier attempt that was delayed and
            // arrives after this one.
            if (command.retrySafety() == RetrySafety.FREELY) {
                access.lateAttempts().setFencedAttempt(reply.attempt);
            } else {
                access.lateAttempts().fenceAtStart(reply.attempt);
            }
        }
    }

    /**
     * Decides whether the idempotency session records this request even if it changes nothing.
     *
     * <p>Writes are normally recorded. For example, a delete finds no key, and a pipelined write then creates that key:
     * without a record, a retry of the delete would remove the value. Reads and the first attempt of {@code limit.take}
     * are not recorded.
     *
     * @param command the command of the request, or the Redis command that it carries
     */
    public static void configureNoOpRecording(PendingReply reply, CommandSpec command) {
        if (reply.session != null) {
            // A denied rate limiter call must not cost a log record, and executing it twice removes no data.
            reply.session.setForgetsNoOps(!command.mayWrite()
                    || (isRateLimit(command) && reply.attempt.isFirst() && !reply.isFailoverRetry()));
        }
    }

    private static boolean isRateLimit(CommandSpec command) {
        return command.name().equals("limit.take");
    }

    /**
     * Fences earlier attempts of the current request, if it has a sequence number but is executed outside its
     * idempotency session.
     */
    public void fenceEarlierAttempts() {
        PendingReply reply = currentReply();
        if (reply.session != null && reply.attempt.number() > 0) {
            access.lateAttempts().fenceAtStart(new RequestAttempt(reply.session.retryId(), reply.attempt.number()));
        }
    }

    public CommandAuditor auditor() {
        return replyScheduler.auditor;
    }

    public AccessControl accessControl() {
        return accessControl;
    }

    public EventExecutor timers() {
        return timers;
    }

    /** Runs tasks of other threads on the event loop. */
    public Executor loop() {
        return loop;
    }

    public ClusterScheduler scheduler() {
        return node.scheduler();
    }

    public ShardAccessor access() {
        return access;
    }

    public CommitBarrier commitBarrier() {
        return commitBarrier;
    }

    public ReplyScheduler replyScheduler() {
        return replyScheduler;
    }

    public CommandRegistry registry() {
        return registry;
    }
}
