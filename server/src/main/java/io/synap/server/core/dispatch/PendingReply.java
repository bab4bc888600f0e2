package io.synap.server.core.dispatch;

import io.synap.extension.http.Traceparent;
import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.command.RateLimitClass;
import io.synap.protocol.command.RedisCommandFlag;
import io.synap.protocol.command.RetrySafety;
import io.synap.protocol.error.ErrorCode;
import io.synap.server.core.command.AccessControl;
import io.synap.server.core.command.ResourceAccessFilter;
import io.synap.server.core.hook.HookSession;
import io.synap.server.core.limit.ConnectionBufferBudget;
import io.synap.server.core.logging.RequestLoggingIds;
import io.synap.server.core.node.IdempotencySequencer;
import io.synap.server.core.node.RequestAttempt;
import io.synap.server.core.quota.ClientRateLimiter;
import io.synap.server.core.quota.QuotaCharge;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.topology.MemberLinks;
import io.synap.server.core.tracing.RequestSpan;
import io.synap.server.core.tracing.RequestTracer;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.ResultEncoder;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A reply in progress, on any transport. {@link ReplyScheduler} controls it from its handler until it is sent. Confined to
 * its event loop.
 */
public abstract class PendingReply implements AccessControl.Client, RequestLoggingIds {
    /** The label of requests for which there is no command or route. */
    public static final String UNKNOWN = "(none)";

    /** The size above which a reply usually does not fit into the buffer of the operating system. */
    public static final int LONG_BYTES = 256 * 1024;

    /** When a request that waits for log capacity or for memory fails; 0 if it has not waited. */
    long capacityDeadlineNanos;
    /** The request of a session that it answers; null if it belongs to no session. */
    @Nullable
    IdempotencySequencer session;

    RequestAttempt attempt = RequestAttempt.UNKNOWN;

    /** Null unless it has failed. */
    @Nullable
    ErrorCode errorCode;

    /** How long the request has waited behind others of its connection before its start. */
    protected long queuedNanos;
    /** The log position on which the parts written so far depend. */
    long awaited;

    long retrySeconds;

    /** How often the leader was asked for a write that the handler needs. */
    int prerequisites;

    /** Whether it was routed a second time, because the role had changed. */
    boolean rerouted;

    private @Nullable CompletableFuture<Long> fence;
    private boolean runsOnMember;
    private boolean holdsLaterCommands;
    private boolean opensLink;
    private @Nullable QuotaCharge charge;

    /** The hook responses for the command; null if no hook was called. */
    @Nullable
    CompletableFuture<List<JsonObjectReader>> hookResponses;

    /** The handler's last suspension, see {@link CommandExecutor#suspend}; null if it was not suspended. */
    @Nullable
    CompletableFuture<?> suspendedFor;

    /** Null if no other request can end a wait of this one. */
    @Nullable
    Supplier<CompletableFuture<Void>> earlyEnds;

    /** Stops its wait for data without a reply. Null unless it waits, and has taken nothing. */
    @Nullable
    Runnable stopWait;

    /** It ends with the reply. */
    private @Nullable HookSession hookSession;

    /** The command that it answers; null until it is known. */
    private @Nullable CommandSpec command;

    private CommandMetricsRecorder.@Nullable Counter counter;
    private byte @Nullable [] subject;
    /** Null if the request is not traced. */
    private @Nullable RequestSpan span;

    private boolean missed;

    private boolean cancelled;

    private final long startNanos = System.nanoTime();

    /** Counts it as that command from now on. */
    public final void counted(CommandSpec answered, CommandMetricsRecorder.Counter commandCounter) {
        command = answered;
        counter = commandCounter;
    }

    /**
     * Lets another request end a wait for a message, as if its time were over.
     *
     * @param ends called at the start of each wait. The wait ends when the result completes, and completes it when it ends otherwise
     */
    public final void endsWaitsAt(Supplier<CompletableFuture<Void>> ends) {
        earlyEnds = ends;
    }

    /** Sets the attempt that the envelope of the request names. */
    public final void attempt(RequestAttempt sent) {
        attempt = sent;
    }

    /** Whether the client or a member is known to have sent an earlier attempt. */
    public final boolean isRetry() {
        return isRepeat() || attempt.number() > 1;
    }

    /** Starts the timeout for log capacity and memory, once. It counts from the request's arrival, unless the handler has begun. */
    final void startCapacityTimeout(long nowNanos, long timeoutNanos) {
        if (capacityDeadlineNanos == 0) {
            capacityDeadlineNanos = nowNanos + timeoutNanos - (isDeferred() ? 0 : queuedNanos);
        }
    }

    public final @Nullable IdempotencySequencer session() {
        return session;
    }

    /** The command that it answers; null until it is known. */
    public final @Nullable CommandSpec command() {
        return command;
    }

    /** Where the command runs, on a member of a cluster. */
    protected RequestRoute route(CommandSpec answered) {
        return RequestRoute.UNROUTED;
    }

    @Override
    public final boolean runsOnMember() {
        return runsOnMember;
    }

    public final void runsOnMember(boolean runs) {
        runsOnMember = runs;
    }

    /** Marks the handshake or the login of a forwarding link, which the client has not sent. */
    public final void opensLink(boolean opens) {
        opensLink = opens;
    }

    @Override
    public final boolean countsInRateLimit(CommandSpec checked) {
        return !opensLink && !isRepeat();
    }

    @Override
    public final void charged(ClientRateLimiter limiter, RateLimitClass kind) {
        if (charge == null) {
            charge = new QuotaCharge(limiter);
        }
        charge.add(kind);
    }

    /** The request is forwarded, and counts where it is executed. */
    final void refundQuota() {
        if (charge != null) {
            charge.refund();
        }
    }

    /** The fence of this request, which begins with the first call. */
    public final CompletableFuture<Long> fence(MemberLinks links) {
        if (fence == null) {
            fence = nextFence(links);
        }
        return fence;
    }

    public final boolean hasFence() {
        return fence != null;
    }

    /** A fence that has begun after the arrival of this request. */
    protected CompletableFuture<Long> nextFence(MemberLinks links) {
        return links.fence();
    }

    /** Whether a member repeats the request, because its leader was lost before the reply. */
    protected boolean isRepeat() {
        return false;
    }

    /** Whether a request is refused with this code before its session is looked up, so an earlier attempt may have been executed. */
    public static boolean precedesDeduplication(ErrorCode code) {
        return code.retryIsSafe()
                || code.httpStatus() == 401
                || code == ErrorCode.NO_PERMISSION
                || code == ErrorCode.HOOK_REFUSED
                || code == ErrorCode.HOOK_FAILED;
    }

    /** The client as hooks describe it; null if none has needed that. */
    public @Nullable HookSession hookSession() {
        return hookSession;
    }

    /** Sets a hook session that ends with this reply; null leaves the present one open. */
    public final void hookSession(@Nullable HookSession own) {
        hookSession = own;
    }

    /** Whether the client's connection is subscribed to the room or channel with this name. */
    protected boolean follows(PermissionDomain domain, byte[] name) {
        return false;
    }

    /** The trace context that the client has sent, not checked; null for none. */
    protected @Nullable String sentTraceparent() {
        return null;
    }

    /** The trace context for the messages and events that the command publishes; null for none. */
    public final @Nullable String traceparent() {
        RequestSpan own = span;
        return own == null ? RequestTracer.checked(sentTraceparent()) : own.traceparent();
    }

    final void traced(@Nullable RequestSpan started) {
        span = started;
    }

    @Override
    public final @Nullable RequestSpan span() {
        return span;
    }

    /** Does not count it: another reply is counted for the command. */
    protected final void uncounted() {
        counter = null;
    }

    /** Whether the command is known to change something. */
    final boolean writes() {
        CommandSpec known = command;
        return known != null && known.writes();
    }

    final boolean isOnSortedSets() {
        CommandSpec known = command;
        return known != null && known.family() == CommandFamily.SORTED_SET;
    }

    /** Whether it asks how this server is. Such a reply shows no data, and is needed most when the log is stuck. */
    final boolean isProbe() {
        String name = commandName();
        return name.equals("server.health") || name.equals("server.metrics");
    }

    /** Whether the command is known to wait for messages, events or long work. */
    public final boolean waits() {
        CommandSpec known = command;
        return known != null && known.waits();
    }

    /** See {@link CommandTrait#CHANGES_ACCOUNTS}. */
    public final boolean changesAccounts() {
        CommandSpec known = command;
        return known != null && known.has(CommandTrait.CHANGES_ACCOUNTS);
    }

    /** Its rate limit class, as far as its command is known. */
    public final RateLimitClass requestClass() {
        CommandSpec known = command;
        return known == null ? RateLimitClass.GENERAL : known.requestClass();
    }

    /** The start of the request, as {@link System#nanoTime}. */
    public final long startNanos() {
        return startNanos;
    }

    /** The command that it answers; empty until it is known. */
    public final String commandName() {
        CommandSpec known = command;
        return known == null ? "" : known.name();
    }

    @Override
    public abstract ClientIdentity identity();

    /** The names that the client may use in the command, which must be known. */
    public final ResourceAccessFilter allowed() {
        CommandSpec known = command;
        if (known == null) {
            throw new IllegalStateException("no command");
        }
        return ResourceAccessFilter.of(known, identity().rights());
    }

    /** Tells the metrics the name of the queue, room, topic or group that the command uses. */
    public final void setMetricSubject(NativeByteString name) {
        subject = name.toArray();
    }

    /** Counts the command as one that found no key, or nothing to receive. */
    public final void missed() {
        missed = true;
    }

    protected final void failed(ErrorCode code) {
        errorCode = code;
        cancelled = code == ErrorCode.CANCELLED;
        if (span != null) {
            span.failed(code);
        }
    }

    public final boolean hasFailed() {
        return errorCode != null;
    }

    protected final boolean isCancelled() {
        return cancelled;
    }

    /** Resets the result that is counted, because the handler starts again. */
    protected final void resetStatus() {
        missed = false;
        errorCode = null;
    }

    /** Counts the command after its end. */
    public final void count(long nanos) {
        if (hookSession != null) {
            hookSession.end();
        }
        CommandMetricsRecorder.Counter own = counter;
        if (own != null) {
            CommandMetricsRecorder.Status good =
                    missed || cancelled ? CommandMetricsRecorder.Status.MISS : CommandMetricsRecorder.Status.OK;
            own.done(hasFailed() && !cancelled ? CommandMetricsRecorder.Status.ERROR : good, nanos, subject, span);
        }
    }

    /** Whether the client has chosen the request ID. */
    protected boolean hasClientId() {
        return !requestId().isEmpty();
    }

    /** The client's ID of the request, otherwise the ID of its trace, otherwise the server's ID. */
    @Override
    public final String correlationId() {
        String trace = hasClientId() ? "" : Traceparent.of(sentTraceparent()).traceId();
        return trace.isEmpty() ? requestId() : trace;
    }

    /** The request in log lines, without names that clients have chosen. */
    protected String label() {
        return command == null ? UNKNOWN : command.name();
    }

    protected abstract ResultEncoder out();

    /** Discards what was written, because the handler starts again. */
    protected abstract void reset();

    /** Calls the handler. */
    protected abstract void handle();

    /** Whether the handler has deferred the reply. */
    protected abstract boolean isDeferred();

    /** The durability that its writes need before it is sent, beyond the fsync policy. */
    protected DurabilityRequirement durability() {
        return DurabilityRequirement.DEFAULT;
    }

    /**
     * Whether it waits for replicas. Only successful writes do, and no deliveries: if they became an error, their messages
     * would be lost to the client.
     */
    final boolean awaitsReplicas() {
        CommandSpec known = command;
        return durability().replicas() > 0 && !hasFailed() && known != null && known.writes() && !known.waits();
    }

    /** Keeps what was written, because other replies run before this one is sent. */
    protected abstract void detach();

    /** Adds how many replicas have its writes. */
    protected void addReplicaAcks(int count) {}

    /** The reply starts or stops to wait for log capacity. */
    protected void awaitsLogCapacity(boolean waits) {}

    /** The reply starts or stops to wait for sealed events. Only later commands of its own connection may wait too. */
    protected void awaitsHistory(boolean waits) {
        awaitsLogCapacity(waits);
    }

    /** The reply starts or stops to wait for a hook. Later commands of its connection must wait too. */
    protected void awaitsHook(boolean waits) {}

    /** See {@link CommandCall#holdLaterCommands}. */
    final void holdsLaterCommands(boolean holds) {
        if (holds != holdsLaterCommands) {
            holdsLaterCommands = holds;
            awaitsOwnWrite(holds);
        }
    }

    /** The reply starts or stops to write in several turns. Later commands of its connection must wait. */
    protected void awaitsOwnWrite(boolean waits) {
        awaitsHook(waits);
    }

    /**
     * Forwards the request to the group that serves a shard, or to this group's leader. Nothing was changed, and what was written is discarded.
     *
     * @return false if the transport cannot, so that the reply becomes an error
     */
    protected boolean forward(int shard) {
        return false;
    }

    /** Turns the reply into an error. */
    protected abstract void fail(ErrorCode code, String detail);

    /** The client's retry delay after the error; 0 if unknown. */
    public final long retrySeconds() {
        return retrySeconds;
    }

    /** The unread replies of its transport; null if that has no sockets. */
    protected @Nullable ConnectionBufferBudget unread() {
        return null;
    }

    final boolean isMemoryShort() {
        ConnectionBufferBudget budget = unread();
        return budget != null && budget.isNearlyFull();
    }

    /** Whether its reply is long, and can be dropped because it delivers nothing. Commands without a login deliver nothing. */
    final boolean isLongRead(int replyBytes) {
        CommandSpec known = command;
        return replyBytes > LONG_BYTES && known != null && (!known.writes() || known.has(RedisCommandFlag.NO_AUTH));
    }

    /** Whether a reply of this size is dropped, because the unread replies exceed their budget. */
    public final boolean exceedsBudget(int replyBytes) {
        ConnectionBufferBudget budget = unread();
        return budget != null && budget.isExceeded() && isLongRead(replyBytes);
    }

    final boolean isRepeatable() {
        CommandSpec known = command;
        return known != null && known.retry() == RetrySafety.FREELY;
    }

    /** Whether the client is disconnected. */
    protected abstract boolean isGone();

    /** Whether another member has forwarded the request. */
    protected boolean isFromMember() {
        return false;
    }

    /**
     * Registers a callback for when the client disconnects. From then on a client that only ends its side counts as
     * disconnected.
     */
    protected abstract void onDisconnect(Runnable action);

    /**
     * Sends what was written.
     *
     * @param position the log position that must be synced first; 0 for immediately
     */
    protected abstract void send(long position);

    /** Discards the reply, because the client is disconnected. */
    protected abstract void abandon();
}
