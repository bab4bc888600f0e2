package io.synap.bench.soak;

import java.io.IOException;

/**
 * A load on stored data with a bounded size: each step checks the oldest write and then replaces it. So each write is
 * read some seconds later, and across a kill if one comes between. Confined to its runner's thread.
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
        if (writeVerifier.written() >= size) {
            check(writeVerifier.written() - size);
        }
        writeVerifier.write(write);
    }

    @Override
    public void finish() throws IOException, InterruptedException {
        for (long number : writeVerifier.open()) {
            check(number);
        }
    }

    private void check(long number) throws IOException, InterruptedException {
        if (lookup.has(number, writeVerifier.value(number))) {
            writeVerifier.found(number);
        } else {
            writeVerifier.missing(number);
        }
    }
}
