package io.synap.server.data.script;

import static io.synap.server.core.rpc.RpcCodec.BYTES;
import static io.synap.server.core.rpc.RpcCodec.INT32;
import static io.synap.server.core.rpc.RpcCodec.INT64;
import static io.synap.server.core.rpc.RpcCodec.NO_BODY;
import static io.synap.server.core.rpc.RpcCodec.SHORT_STRING;
import static io.synap.server.core.rpc.RpcCodec.fields;

import io.synap.protocol.oplog.Bytes;
import io.synap.server.core.rpc.NoBody;
import io.synap.server.core.rpc.ShardGroupRpc;
import io.synap.server.core.rpc.ShardGroupRpc.Effect;
import io.synap.server.core.rpc.ShardGroupRpc.Idempotence;
import java.util.Optional;

/** The RPCs of {@link FunctionLibrarySync}. Libraries are encoded by the {@link FunctionLibraryStore}. Stateless. */
final class FunctionLibraryRpcs {
    /** The caller's group number, its stamp or 0, and the digest of its cached libraries. */
    record ReadLibrariesRequest(int group, long stamp, String cachedDigest) {}

    record ReplaceLibrariesRequest(String expectedDigest, Bytes libraries) {}

    /** Returns the libraries of group 1, unless the caller has cached them. */
    static final ShardGroupRpc<ReadLibrariesRequest, Optional<Bytes>> READ = ShardGroupRpc.of(
            "read libraries",
            Effect.NONE,
            Idempotence.IDEMPOTENT,
            fields(ReadLibrariesRequest.class, INT32, INT64, SHORT_STRING),
            BYTES.withPresenceFlag());

    /** A compare-and-set of all libraries in group 1. */
    static final ShardGroupRpc<ReplaceLibrariesRequest, NoBody> REPLACE = ShardGroupRpc.of(
            "replace libraries",
            Effect.WRITE,
            Idempotence.AT_MOST_ONCE,
            fields(ReplaceLibrariesRequest.class, SHORT_STRING, BYTES),
            NO_BODY);

    /** Returns the next stamp of the group with this number. */
    static final ShardGroupRpc<Integer, Long> STAMP =
            ShardGroupRpc.of("stamp libraries", Effect.WRITE, Idempotence.AT_MOST_ONCE, INT32, INT64);

    /** Makes a group pull the libraries from group 1. */
    static final ShardGroupRpc<NoBody, NoBody> PULL =
            ShardGroupRpc.of("pull function libraries", Effect.NONE, Idempotence.IDEMPOTENT, NO_BODY, NO_BODY);

    private FunctionLibraryRpcs() {}
}
