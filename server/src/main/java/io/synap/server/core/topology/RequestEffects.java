package io.synap.server.core.topology;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Whether a request may have changed data, and so which error its client is told. Thread-safe. It lives as long as the
 * request: across restarts of the handler, time slices, pool jobs and RPCs.
 *
 * <p>An error of the kind UNAVAILABLE promises that the request was not executed, and clients retry it. A feature throws
 * the error that it met, and each exit of a request passes it through {@link #errorToReport}. The implicit creation of a
 * queue or room, an eviction and an expiry are not changes.
 *
 * <p>An event loop binds the effects to its shard accessor. A thread that blocks for a request {@linkplain #bindToThread
 * binds them to itself}, so that they receive its writes, RPCs and in-process calls.
 */
public final class RequestEffects {
    /** Records nothing. It is for reads, and for work whose changes do not belong to a client's request. */
    public static final RequestEffects NONE = new RequestEffects();

    private static final ThreadLocal<@Nullable RequestEffects> OF_THREAD = new ThreadLocal<>();

    /** Release stores suffice, because another thread's result reaches the request through a future. They cost no fence. */
    private final AtomicBoolean changed = new AtomicBoolean();

    private final @Nullable RequestEffects outer;

    /** Restores the thread's earlier binding when it is closed. */
    public interface Binding extends AutoCloseable {
        @Override
        void close();
    }

    public RequestEffects() {
        this(null);
    }

    private RequestEffects(@Nullable RequestEffects outer) {
        this.outer = outer;
    }

    /** The effects that are bound to the current thread; otherwise {@link #NONE}. */
    public static RequestEffects ofThread() {
        RequestEffects bound = OF_THREAD.get();
        return bound == null ? NONE : bound;
    }

    /** Creates the effects of a call that the current thread makes. Its changes also count for the thread's request. */
    public static RequestEffects ofNestedCall() {
        return new RequestEffects(OF_THREAD.get());
    }

    /** Attributes the work of the current thread to this request. The result must be the resource of a {@code try} statement. */
    public Binding bindToThread() {
        RequestEffects before = OF_THREAD.get();
        OF_THREAD.set(this);
        return () -> OF_THREAD.set(before);
    }

    /** Records that a write was applied, or that its result is not known. */
    public void markChanged() {
        if (!changed.getAcquire() && !equals(NONE)) {
            changed.setRelease(true);
            if (outer != null) {
                outer.markChanged();
            }
        }
    }

    public boolean mayHaveChanged() {
        return changed.getAcquire();
    }

    /**
     * Starts again without a change: for the next command of a connection, or because the writes so far were an implicit
     * creation or a record of the attempt. No write of the request may be in flight.
     */
    public void reset() {
        changed.setRelease(false);
    }

    /**
     * Returns the error for the client. After a possible change, an error that means "not executed" becomes LEADER_LOST on a
     * cluster member and DURABILITY_UNKNOWN on a single server, with the cause in its message.
     */
    public SynapException errorToReport(SynapException error, boolean isMember) {
        return mayHaveChanged() && error.code().retryIsSafe()
                ? new SynapException(
                        isMember ? ErrorCode.LEADER_LOST : ErrorCode.DURABILITY_UNKNOWN,
                        "the request may have been executed, in whole or in part: " + error.getMessage())
                : error;
    }

    /**
     * Returns the error for a change across shard groups of which one step has failed. After an earlier step, not even a
     * rejection describes the whole request, so the outcome is unknown.
     *
     * @param state tells the client what has happened so far
     */
    public SynapException errorOfStep(SynapException error, String state) {
        return mayHaveChanged() ? new SynapException(ErrorCode.LEADER_LOST, state + ": " + error.getMessage()) : error;
    }
}
