package io.synap.server.call;

import io.synap.server.value.ValueOutput;

/** Writes one bounded slice of a long reply; returns whether it was the last one. */
public interface Slice {
    boolean write(ValueOutput out);

    /** The same answer, with an action after its last part. */
    default Slice then(Runnable end) {
        return out -> {
            boolean done = write(out);
            if (done) {
                end.run();
            }
            return done;
        };
    }
}
