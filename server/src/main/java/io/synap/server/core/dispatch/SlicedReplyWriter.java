package io.synap.server.core.dispatch;

import io.synap.server.core.value.ResultEncoder;

/** Writes one bounded slice of a long reply; returns whether it was the last one. */
public interface SlicedReplyWriter {
    boolean write(ResultEncoder out);

    /** The same answer, with an action after its last part. */
    default SlicedReplyWriter then(Runnable end) {
        return out -> {
            boolean done = write(out);
            if (done) {
                end.run();
            }
            return done;
        };
    }
}
