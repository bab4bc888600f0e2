package io.synap.server.core.dispatch;

import io.synap.server.core.node.WaitingReceive;
import io.synap.server.core.value.ResultEncoder;
import org.jspecify.annotations.Nullable;

/** A long-poll reply, which may wait for a message or an event. */
public interface LongPollReply {
    /**
     * Tries to write the response; returns false, having written nothing, if no data is available yet.
     *
     * @param isLastAttempt whether the wait has ended, so that a response must be written even if it is empty
     */
    boolean write(ResultEncoder out, boolean isLastAttempt);

    /** Null unless the poll receives from a queue. */
    default @Nullable WaitingReceive receive() {
        return null;
    }

    /** Returns a reply that also runs an action after the response is written. */
    default LongPollReply then(Runnable afterWrite) {
        return new LongPollReply() {
            @Override
            public boolean write(ResultEncoder out, boolean isLastAttempt) {
                boolean written = LongPollReply.this.write(out, isLastAttempt);
                if (written) {
                    afterWrite.run();
                }
                return written;
            }

            @Override
            public @Nullable WaitingReceive receive() {
                return LongPollReply.this.receive();
            }
        };
    }
}
