package io.synap.server.shards;

import java.io.IOException;

/** A shard group has refused an RPC permanently, so a retry is useless. */
public final class RefusedException extends IOException {

    public RefusedException(String reason) {
        super(reason);
    }
}
