package io.synap.server.core.dispatch;

import io.synap.server.core.value.ResultEncoder;

/** Writes one bounded slice of a long reply; returns whether it was the last one. */
public interface SlicedReplyWriter {
    boolean write(ResultEncoder out);

    /** Releases what it holds between two slices, because the client has left. */
    default void abandon() {}

    /** Whether a write changes nothing before its last slice, so that another node can start it again. */
    default boolean isRepeatable() {
        return false;
    }

    /** The same answer, with an action after its last part. */
    default SlicedReplyWriter then(Runnable end) {
        SlicedReplyWriter first = this;
        return new SlicedReplyWriter() {
            @Override
            public boolean write(ResultEncoder out) {
                boolean done = first.write(out);
                if (done) {
                    end.run();
                }
                return done;
            }

            @Override
            public void abandon() {
                first.abandon();
            }

            @Override
            public boolean isRepeatable() {
                return first.isRepeatable();
            }
        };
    }
}
