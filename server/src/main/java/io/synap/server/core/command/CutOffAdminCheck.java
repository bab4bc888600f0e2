package io.synap.server.core.command;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.security.ConnectionAuthState;
import io.synap.server.core.topology.LeaderTracker;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Limits how long a revoked account can administer a member that is partitioned from its leader, and so cannot learn of
 * the revocation. The configured admin key and clients on localhost keep their access, because an operator needs them
 * after quorum loss. Stateless.
 */
public final class CutOffAdminCheck {
    private static final Pattern LOCALHOST = Pattern.compile("127\\.0\\.0\\.1|\\[?(::|(0:){7})1]?");

    private CutOffAdminCheck() {}

    /** Why this client may not use its admin permission on this node; null if it may. */
    public static @Nullable SynapException refusal(DataNode node, ConnectionAuthState authState) {
        LeaderTracker leaderTracker = node.leaderTracker();
        if (leaderTracker == null
                || !node.isNonLeaderMember()
                || !leaderTracker.links().isCutOff()
                || leaderTracker.hasLeaderContact()
                || !authState.identity().isRevocable()
                || authState.isInProcess()
                || LOCALHOST.matcher(authState.host()).matches()) {
            return null;
        }
        return new SynapException(
                ErrorCode.NO_LEADER,
                "this member has no leader, so the account may be revoked; connect to localhost on its machine, or use"
                        + " the admin key");
    }

    /** @throws SynapException the {@link #refusal} */
    public static void check(DataNode node, ConnectionAuthState authState) {
        SynapException refusal = refusal(node, authState);
        if (refusal != null) {
            throw refusal;
        }
    }
}
