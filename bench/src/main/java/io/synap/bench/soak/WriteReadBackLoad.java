package io.synap.bench.soak;

import java.io.IOException;

/**
 * A load over a fixed-size ring of writes: each step verifies the oldest write and then replaces it. Every write is
 * thus read back some seconds later, possibly across a kill. Confined to its runner's thread.
 */
record WriteReadBackLoad(AckedWriteVerifier writeVerifier, int size, Lookup lookup, AckedWriteVerifier.Write write)
        implements SoakLoad {
    /** Asks the server whether it has a write. */
    @FunctionalInterface
    interface Lookup {
        boolean has(long number, String value) throws IOException, InterruptedException;
    }

    @Override
    public void step() throws IOException, InterruptedException {
        if (writeVerifier.writeCount() >= size) {
            check(writeVerifier.writeCount() - size);
        }
        writeVerifier.write(write);
    }

    @Override
    public void finish() throws IOException, InterruptedException {
        for (long number : writeVerifier.unverified()) {
            check(number);
        }
    }

    private void check(long number) throws IOException, InterruptedException {
        if (lookup.has(number, writeVerifier.generateValue(number))) {
            writeVerifier.markVerified(number);
        } else {
            writeVerifier.markMissing(number);
        }
    }
}
