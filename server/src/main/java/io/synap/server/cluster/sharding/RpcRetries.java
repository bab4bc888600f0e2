package io.synap.server.cluster.sharding;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.replication.scheduler.ClusterScheduler;
import io.synap.replication.scheduler.Deadline;
import io.synap.server.core.rpc.ShardGroupRpc;
import io.synap.server.core.rpc.ShardGroupRpc.Effect;
import io.synap.server.core.rpc.ShardGroupRpc.Idempotence;
import io.synap.server.core.topology.RequestEffects;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The attempts of one RPC between shard groups. From the RPC's declaration, the failure and the deadline, it decides whether
 * to retry, and which error ends the call. Confined to the thread of the current attempt.
 *
 * <p>A writing attempt is <em>in doubt</em> if it was sent and neither refused nor confirmed. A call that ends with such an
 * attempt counts as a change of its request.
 */
public final class RpcRetries {
    private static final Duration RETRY_DELAY = Duration.ofMillis(100);

    /** The refusals that end with a migration or a failover. */
    private static final Set<ErrorCode> TRANSIENT = Set.of(
            ErrorCode.MOVED, ErrorCode.SHARD_MOVING, ErrorCode.NO_LEADER, ErrorCode.STARTING, ErrorCode.READ_ONLY);

    private final ShardGroupRpc<?, ?> rpc;
    private final ClusterScheduler scheduler;
    private final Deadline deadline;
    private final RequestEffects request;
    private final Set<Integer> groupsInDoubt = new HashSet<>();
    private SynapException lastFailure = new SynapException(ErrorCode.SHARD_MOVING);

    /** The term of the leader to which the last attempt was sent; 0 before the first. */
    private long sentInTerm;

    /** Sends the RPC once, through a {@link ShardLeaderClient} on the current thread. */
    @FunctionalInterface
    public interface Attempt<R> {
        R send() throws IOException;
    }

    public RpcRetries(ShardGroupRpc<?, ?> rpc, ClusterScheduler scheduler, Deadline deadline, RequestEffects request) {
        this.rpc = rpc;
        this.scheduler = scheduler;
        this.deadline = deadline;
        this.request = request;
    }

    /**
     * Makes one attempt. Returns the response, or null if the caller should {@linkplain #awaitRetry retry}.
     *
     * @throws SynapException the error that ends the call
     */
    public <R> @Nullable R attempt(int group, Attempt<R> attempt) {
        RequestEffects sent = new RequestEffects();
        try (var _ = sent.bindToThread()) {
            R response = attempt.send();
            if (sent.mayHaveChanged()) {
                request.markChanged();
            }
            return response;
        } catch (RpcRefusedException e) {
            throw giveUp(new SynapException(ErrorCode.NOT_SUPPORTED, "group " + group + ": " + e.getMessage()));
        } catch (IOException e) {
            noteDoubt(group, sent);
            lastFailure = new SynapException(
                    ErrorCode.NO_LEADER, "group " + group + " of the cluster does not answer: " + e.getMessage());
            if (isInDoubt() && !rpc.isRetryable()) {
                throw giveUp(lastFailure);
            }
        } catch (SynapException e) {
            noteDoubt(group, sent);
            onError(group, e);
        }
        return null;
    }

    private void noteDoubt(int group, RequestEffects sent) {
        if (sent.mayHaveChanged()) {
            groupsInDoubt.add(group);
        }
    }

    /**
     * Handles an error of the handler, or one that kept an attempt from starting. It returns if the caller should retry.
     *
     * @throws SynapException the error that ends the call
     */
    public void onError(int group, SynapException error) {
        ErrorCode code = error.code();
        if (!TRANSIENT.contains(code) && !mustResume(code)) {
            if (code == ErrorCode.FEATURE_NOT_READY && rpc.effect() != Effect.VALIDATED_WRITE) {
                // A feature level never decreases, so this group has refused the earlier attempts too.
                groupsInDoubt.remove(group);
            }
            throw giveUp(error);
        }
        // The location and the role of the other node mean nothing to this node's client.
        lastFailure = switch (code) {
            case MOVED -> new SynapException(ErrorCode.SHARD_MOVING);
            case SHARD_MOVING -> error;
            default -> new SynapException(ErrorCode.NO_LEADER, String.valueOf(error.getMessage()));
        };
    }

    /** A resumable write continues on the next leader, and outlasts an overload once its change may have begun. */
    private boolean mustResume(ErrorCode code) {
        return rpc.effect() == Effect.RESUMABLE_WRITE
                && (code == ErrorCode.LEADER_LOST
                        || code == ErrorCode.SHUTTING_DOWN
                        || (code == ErrorCode.OVERLOADED && isInDoubt()));
    }

    /** Whether an earlier attempt may have changed something. */
    public boolean isInDoubt() {
        return !groupsInDoubt.isEmpty();
    }

    /** Called with the leader's term before an attempt is sent. Only the leader of the original may ignore its duplicate. */
    void beforeSend(long term) {
        if (rpc.idempotence() == Idempotence.DEDUPLICATED_IN_TERM && sentInTerm != 0 && sentInTerm != term) {
            throw new SynapException(ErrorCode.LEADER_LOST);
        }
        sentInTerm = term;
    }

    /**
     * Blocks until the next attempt is due.
     *
     * @throws SynapException the error that ends the call, if the deadline has expired
     */
    public void awaitRetry() throws InterruptedException {
        if (deadline.isExpired()) {
            throw giveUp(lastFailure);
        }
        try {
            scheduler.sleep(RETRY_DELAY);
        } catch (InterruptedException e) {
            if (isInDoubt()) {
                request.markChanged();
            }
            throw e;
        }
    }

    /** Whether the deadline has expired while the group had no leader. */
    boolean hasTimedOutWithoutLeader() {
        return deadline.isExpired() && lastFailure.code() == ErrorCode.NO_LEADER;
    }

    /** Ends the call. Returns its error, which says that the outcome is unknown unless the last error holds for all attempts. */
    public SynapException giveUp(SynapException last) {
        if (!isInDoubt()) {
            return last;
        }
        request.markChanged();
        boolean holdsOnlyForLastAttempt = last.code().retryIsSafe()
                || rpc.effect() == Effect.VALIDATED_WRITE
                || (rpc.effect() == Effect.RESUMABLE_WRITE && last.code() == ErrorCode.NOT_SUPPORTED);
        return holdsOnlyForLastAttempt
                ? new SynapException(ErrorCode.LEADER_LOST, last.getMessage() + "; the change may still take effect")
                : last;
    }
}
