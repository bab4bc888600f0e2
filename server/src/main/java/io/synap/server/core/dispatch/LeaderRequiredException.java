package io.synap.server.core.dispatch;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.topology.MemberLink;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Aborts a handler that has changed nothing, because it needs the leader. A request that cannot be forwarded fails with this error. */
public final class LeaderRequiredException extends SynapException {
    /**
     * Asks the leader for a write that must be applied before the handler can run on this node; null if the leader has
     * to execute the whole request.
     */
    final transient @Nullable Consumer<MemberLink> prerequisite;

    public LeaderRequiredException() {
        super(ErrorCode.NO_LEADER);
        prerequisite = null;
    }

    /** @param prerequisite requests a write from the leader, after which the handler is retried on this node */
    public LeaderRequiredException(SynapException refusal, Consumer<MemberLink> prerequisite) {
        super(refusal.code(), String.valueOf(refusal.getMessage()));
        this.prerequisite = prerequisite;
    }
}
