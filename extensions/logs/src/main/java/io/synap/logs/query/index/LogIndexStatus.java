package io.synap.logs.query.index;

import io.synap.extension.text.LowerCaseEnum;

/**
 * The state of the index of a node. Immutable.
 *
 * @param reason why it is rebuilt or paused; empty if it is neither
 * @param rebuiltMillis when the last rebuild began; 0 if there was none since the server started
 * @param rebuiltReason why that was
 */
public record LogIndexStatus(State state, String reason, long rebuiltMillis, String rebuiltReason) {
    /** The lifecycle state. */
    public enum State implements LowerCaseEnum {
        /** It checks its files. */
        STARTING,
        /** It follows the rooms. */
        READY,
        /** It was lost or damaged, and does not have all records yet. */
        REBUILDING,
        /** It cannot write, and tries again. */
        PAUSED
    }

    LogIndexStatus with(State other, String why) {
        return new LogIndexStatus(other, why, rebuiltMillis, rebuiltReason);
    }
}
