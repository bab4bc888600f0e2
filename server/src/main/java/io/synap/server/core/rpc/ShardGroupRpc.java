package io.synap.server.core.rpc;

import io.synap.protocol.oplog.OperationType;
import java.util.function.Function;

/**
 * The declaration of one RPC between shard groups, which its callers and its handler share. Immutable.
 *
 * <p>Groups of different releases talk to each other during a rolling upgrade, so the name and the encodings must not
 * change. {@code ShardGroupRpcGoldenTest} compares them with recorded bytes.
 *
 * @param <Q> the request
 * @param <R> the response
 * @param name identifies the RPC on the wire and in metrics
 * @param responseCodec returns the codec of the response to a request
 * @param featureLevel the level from which the receiving group supports the RPC; above the lowest level, callers
 *     check it before they send, or the handler does before it changes anything
 * @param hasErrorCode whether the response starts with an error code, through which the handler's {@code SynapException}
 *     reaches the caller; otherwise the caller gets an {@code IOException}
 */
public record ShardGroupRpc<Q, R>(
        String name,
        Effect effect,
        Idempotence idempotence,
        RpcCodec<Q> requestCodec,
        Function<Q, RpcCodec<R>> responseCodec,
        int featureLevel,
        Admission admission,
        boolean hasErrorCode) {

    /** What an RPC can change. It decides what a failed attempt means for the client's request. */
    public enum Effect {
        /** A read, a notification, or the copying of state that is already committed. */
        NONE,
        /** An attempt that gets no response may have changed something. */
        WRITE,
        /** As WRITE, and the handler validates each attempt again. The rejection of a retry says nothing about the original. */
        VALIDATED_WRITE,
        /** As WRITE, and a retry completes the change that an earlier attempt has begun. */
        RESUMABLE_WRITE
    }

    /** The effect of a duplicate request. It decides whether the client may retry after an unknown outcome. */
    public enum Idempotence {
        /** A duplicate has no further effect. */
        IDEMPOTENT,
        /** The request has an attempt number or a sequence, by which the handler ignores a delayed duplicate. */
        DEDUPLICATED,
        /** Only the leader that has received the original ignores a duplicate. It is never retried in another term. */
        DEDUPLICATED_IN_TERM,
        /** A duplicate takes effect again, which is better than losing the request. */
        AT_LEAST_ONCE,
        /** A duplicate could take effect again, or fail although the original has succeeded. It is never retried. */
        AT_MOST_ONCE
    }

    /** Which members serve an RPC, and for which senders. */
    public enum Admission {
        /** The leader serves the groups of its cluster. */
        CLUSTER_GROUPS,
        /** Followers serve the RPC too. */
        ALSO_ON_FOLLOWERS,
        /** The leader also serves groups that its topology does not list, such as removed ones. */
        ALSO_UNLISTED_GROUPS,
        /** The leader also serves other clusters. */
        ALSO_OTHER_CLUSTERS
    }

    public static <Q, R> ShardGroupRpc<Q, R> of(
            String name, Effect effect, Idempotence idempotence, RpcCodec<Q> request, RpcCodec<R> response) {
        return of(name, effect, idempotence, request, _ -> response);
    }

    static <Q, R> ShardGroupRpc<Q, R> of(
            String name,
            Effect effect,
            Idempotence idempotence,
            RpcCodec<Q> request,
            Function<Q, RpcCodec<R>> response) {
        return new ShardGroupRpc<>(
                name,
                effect,
                idempotence,
                request,
                response,
                OperationType.FEATURE_LEVEL_MIN,
                Admission.CLUSTER_GROUPS,
                /* hasErrorCode= */ true);
    }

    /** Declares an RPC that a level above the lowest level introduces. */
    public ShardGroupRpc<Q, R> sinceLevel(int level) {
        return new ShardGroupRpc<>(
                name, effect, idempotence, requestCodec, responseCodec, level, admission, hasErrorCode);
    }

    public ShardGroupRpc<Q, R> withAdmission(Admission rule) {
        return new ShardGroupRpc<>(
                name, effect, idempotence, requestCodec, responseCodec, featureLevel, rule, hasErrorCode);
    }

    /** Returns the declaration for those requests of a writing RPC that change no data. */
    public ShardGroupRpc<Q, R> asRead() {
        return new ShardGroupRpc<>(
                name,
                Effect.NONE,
                Idempotence.IDEMPOTENT,
                requestCodec,
                responseCodec,
                featureLevel,
                admission,
                hasErrorCode);
    }

    public ShardGroupRpc<Q, R> withoutErrorCode() {
        return new ShardGroupRpc<>(
                name,
                effect,
                idempotence,
                requestCodec,
                responseCodec,
                featureLevel,
                admission,
                /* hasErrorCode= */ false);
    }

    public boolean writes() {
        return effect != Effect.NONE;
    }

    /** Whether the request may be sent again after an attempt with an unknown outcome. */
    public boolean isRetryable() {
        return idempotence != Idempotence.AT_MOST_ONCE;
    }
}
