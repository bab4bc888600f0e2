package io.synap.logs.ingest.shipper;

import io.synap.extension.command.ExtensionRequest;

/** A request heap budget of a given size. Confined to one thread. */
final class FakeRequestHeap implements ExtensionRequest.Heap {
    private long free;

    FakeRequestHeap(long free) {
        this.free = free;
    }

    @Override
    public boolean tryReserve(long bytes) {
        boolean fits = bytes <= free;
        free -= fits ? bytes : 0;
        return fits;
    }

    @Override
    public void refund(long bytes) {
        free += bytes;
    }
}
