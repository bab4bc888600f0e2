package io.synap.server.core.dispatch;

import io.synap.server.core.value.ResultEncoder;

/** A long-poll reply, which may wait for a message or an event. */
public interface LongPollReply {
    /**
     * Tries to answer; false if there is nothing yet, and nothing was written.
     *
     * @param last the time is over, so an empty answer must be written
     */
    boolean write(ResultEncoder out, boolean last);

    /** The same answer, with an action after it is written. */
    default LongPollReply then(Runnable end) {
        return (out, last) -> {
            boolean written = write(out, last);
            if (written) {
                end.run();
            }
            return written;
        };
    }
}
