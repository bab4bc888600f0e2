package io.synap.server.process.outcome;

import io.synap.protocol.error.SynapException;
import io.synap.server.core.node.ShardBusyException;
import io.synap.server.core.topology.ShardNotServedException;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;

/** One request with one fault: it counts the request's steps, fails one, and notes whether data has changed. Thread-safe. */
final class FaultTrial {
    /** A long command gets this number of time slices, however fast the machine is. The first two steps share one. */
    private static final int SLICES = 8;

    private static final int CHECKS_PER_SLICE = 3;

    final WriteFault fault;

    private final int failingStep;
    private final boolean inCluster;
    private int steps;
    private int sliceChecks;
    private boolean hasChanged;
    private String failedStep = "a write";

    /** The RPC whose next attempt is refused; empty for none. */
    private String refusedRpc = "";

    /** @param failingStep counts from 1; with 0, no step fails */
    FaultTrial(WriteFault fault, int failingStep, boolean inCluster) {
        this.fault = fault;
        this.failingStep = failingStep;
        this.inCluster = inCluster;
    }

    /** The number of steps so far that the fault could have hit. */
    synchronized int steps() {
        return steps;
    }

    synchronized boolean hasFired() {
        return failingStep > 0 && steps >= failingStep;
    }

    synchronized boolean hasChanged() {
        return hasChanged;
    }

    synchronized void onChange() {
        hasChanged = true;
    }

    synchronized boolean isSliceOver() {
        return ++sliceChecks % CHECKS_PER_SLICE == 0 && sliceChecks < CHECKS_PER_SLICE * SLICES;
    }

    synchronized void beforeWrite(int shard, boolean onEventLoop) {
        boolean applies = fault == WriteFault.SHARD_BUSY ? onEventLoop : !fault.losesResponse();
        if (!applies || ++steps != failingStep) {
            return;
        }
        if (fault == WriteFault.SHARD_BUSY) {
            throw new ShardBusyException(CompletableFuture.completedFuture(true), "a script holds the shard");
        }
        // A member would forward the request to the shard's owner, which is the member itself.
        throw fault == WriteFault.SHARD_MOVING && onEventLoop && !inCluster
                ? ShardNotServedException.moving(shard)
                : new SynapException(fault.code);
    }

    synchronized void beforeRpc(String name) {
        if (name.equals(refusedRpc) || (!fault.losesResponse() && ++steps == failingStep)) {
            refusedRpc = "";
            failedStep = name;
            throw new SynapException(fault.code);
        }
    }

    synchronized void beforeResponse(String name) throws IOException {
        if (fault.losesResponse() && ++steps == failingStep) {
            refusedRpc = fault == WriteFault.RETRY_REFUSED ? name : "";
            failedStep = name;
            throw new IOException("the response was lost");
        }
    }

    @Override
    public synchronized String toString() {
        return fault + " at step " + failingStep + " (" + failedStep + ")";
    }
}
