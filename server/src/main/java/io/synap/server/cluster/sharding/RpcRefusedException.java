package io.synap.server.cluster.sharding;

import java.io.IOException;

/** A shard group has refused an RPC permanently, so a retry is useless. */
public final class RpcRefusedException extends IOException {

    public RpcRefusedException(String reason) {
        super(reason);
    }
}
