package io.synap.replication.consensus;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Ignores everything but failures, which end the test. */
class SilentOffice implements Office {
    @Override
    public void leads(long term) {}

    @Override
    public void follows(@Nullable String leader) {}

    @Override
    public void deposed() {}

    @Override
    public CompletableFuture<Void> handOver(long client, String successor) {
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public void misses(String member) {}

    @Override
    public void needsCopy(String member) {}

    @Override
    public boolean differs(String member, long term, long number) {
        return true;
    }

    @Override
    public CompletableFuture<byte[]> answer(ByteBuffer question) {
        return CompletableFuture.failedFuture(new IOException("this cluster has one group"));
    }

    @Override
    public void failed(Throwable reason) {
        throw new AssertionError("the member has failed", reason);
    }
}
