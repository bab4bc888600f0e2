package io.synap.server.core.dispatch;

import io.synap.server.core.value.ResultEncoder;

/** Writes one bounded slice of a long reply; returns whether it was the last one. */
public interface SlicedReplyWriter {
    boolean write(ResultEncoder out);

    /** Releases the resources held between slices, after the client has disconnected. */
    default void abandon() {}

    /** Whether the command changes nothing before its last slice, so that it can be retried on another node. */
    default boolean isSafeToRetry() {
        return false;
    }

    /** Returns a writer that also runs an action after the last slice. */
    default SlicedReplyWriter then(Runnable afterLastSlice) {
        SlicedReplyWriter delegate = this;
        return new SlicedReplyWriter() {
            @Override
            public boolean write(ResultEncoder out) {
                boolean done = delegate.write(out);
                if (done) {
                    afterLastSlice.run();
                }
                return done;
            }

            @Override
            public void abandon() {
                delegate.abandon();
            }

            @Override
            public boolean isSafeToRetry() {
                return delegate.isSafeToRetry();
            }
        };
    }
}
