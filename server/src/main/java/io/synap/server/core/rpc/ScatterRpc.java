package io.synap.server.core.rpc;

import io.synap.server.core.rpc.ShardGroupRpc.Effect;
import io.synap.server.core.rpc.ShardGroupRpc.Idempotence;
import java.util.Optional;
import java.util.function.Function;

/**
 * The declaration of an RPC that is scattered to the owners of a set of shards. Immutable. The request and the response
 * start with a shard mask, in which bit i is shard i.
 *
 * @param perGroup the RPC that each owner receives
 */
public record ScatterRpc<Q, R>(ShardGroupRpc<Request<Q>, Response<R>> perGroup) {
    /** A request for those of the shards that the receiver serves. */
    public record Request<Q>(long shards, Q body) {}

    /** The response for the shards that the receiver serves. It has no body if there are none. */
    public record Response<R>(long shards, Optional<R> body) {
        /** The response that covers no shard, so that the caller asks again. */
        public static <R> Response<R> none() {
            return new Response<>(0, Optional.empty());
        }
    }

    public static <Q, R> ScatterRpc<Q, R> of(
            String name, Effect effect, Idempotence idempotence, RpcCodec<Q> request, RpcCodec<R> response) {
        return of(name, effect, idempotence, request, _ -> response);
    }

    /** Declares an RPC whose response encoding depends on the request. */
    public static <Q, R> ScatterRpc<Q, R> of(
            String name,
            Effect effect,
            Idempotence idempotence,
            RpcCodec<Q> request,
            Function<Q, RpcCodec<R>> response) {
        return new ScatterRpc<>(ShardGroupRpc.<Request<Q>, Response<R>>of(
                name, effect, idempotence, requestCodec(request), sent -> responseCodec(response.apply(sent.body()))));
    }

    public ScatterRpc<Q, R> sinceLevel(int level) {
        return new ScatterRpc<>(perGroup.sinceLevel(level));
    }

    private static <Q> RpcCodec<Request<Q>> requestCodec(RpcCodec<Q> body) {
        return RpcCodec.of(
                (out, request) -> {
                    out.writeLong(request.shards());
                    body.write(out, request.body());
                },
                in -> new Request<>(in.readLong(), body.read(in)));
    }

    private static <R> RpcCodec<Response<R>> responseCodec(RpcCodec<R> body) {
        return RpcCodec.of(
                (out, response) -> {
                    out.writeLong(response.shards());
                    body.optional().write(out, response.body());
                },
                in -> {
                    long shards = in.readLong();
                    return new Response<>(shards, shards == 0 ? Optional.empty() : Optional.of(body.read(in)));
                });
    }
}
