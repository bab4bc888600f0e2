package io.synap.logs.query.index;

import io.synap.extension.text.LowerCaseEnum;

/**
 * The status of a node's search index. Immutable.
 *
 * @param reason why the index is rebuilding or paused; otherwise empty
 * @param rebuiltMillis when the last rebuild began; 0 if there was none since the server started
 * @param rebuiltReason the cause of that rebuild
 */
public record LogIndexStatus(State state, String reason, long rebuiltMillis, String rebuiltReason) {
    /** The lifecycle state. */
    public enum State implements LowerCaseEnum {
        /** The index is checking its files. */
        STARTING,
        /** The index is tailing the rooms. */
        READY,
        /** The index was lost or corrupt, and does not have all records yet. */
        REBUILDING,
        /** The index cannot write, and is retrying. */
        PAUSED
    }

    LogIndexStatus with(State other, String why) {
        return new LogIndexStatus(other, why, rebuiltMillis, rebuiltReason);
    }
}
