package io.synap.server.cluster.sharding;

import io.synap.protocol.oplog.Bytes;
import io.synap.server.cluster.forwarding.InterestReceiver;
import io.synap.server.core.rpc.RpcCodec;
import io.synap.server.core.rpc.ScatterRpc;
import io.synap.server.core.rpc.ShardGroupRpc;
import io.synap.server.core.rpc.ShardGroupRpc.Effect;
import io.synap.server.core.rpc.ShardGroupRpc.Idempotence;
import java.io.IOException;

/** Declares RPCs with opaque bodies, so that a test can send and receive the bytes of any version. Stateless. */
final class RawRpc {
    private RawRpc() {}

    static ShardGroupRpc<Bytes, Bytes> named(String name) {
        return ShardGroupRpc.of(
                name, Effect.NONE, Idempotence.IDEMPOTENT, RpcCodec.REMAINING_BYTES, RpcCodec.REMAINING_BYTES);
    }

    static ScatterRpc<Bytes, Bytes> scattered(String name) {
        return ScatterRpc.of(
                name, Effect.NONE, Idempotence.IDEMPOTENT, RpcCodec.REMAINING_BYTES, RpcCodec.REMAINING_BYTES);
    }

    static Bytes body(InterestReceiver.Content content) throws IOException {
        return Bytes.of(RpcCodec.encode((out, value) -> value.writeTo(out), content));
    }
}
