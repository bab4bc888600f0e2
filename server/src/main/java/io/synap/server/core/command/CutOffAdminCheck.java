package io.synap.server.core.command;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.security.ConnectionAuthState;
import io.synap.server.core.topology.LeaderTracker;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Bounds for how long a revoked account can administer a member that has lost its leader. The admin key of the configuration and clients
 * on the member's machine remain, because an operator needs them after quorum loss. No state.
 */
public final class CutOffAdminCheck {
    private static final Pattern LOCALHOST = Pattern.compile("127\\.0\\.0\\.1|\\[?(::|(0:){7})1]?");

    private CutOffAdminCheck() {}

    /** Why this client may not use its admin permission on this node; null if it may. */
    public static @Nullable SynapException refusal(DataNode node, ConnectionAuthState who) {
        LeaderTracker leadership = node.leadership();
        if (leadership == null
                || !node.isBehindLeader()
                || !leadership.links().isCutOff()
                || leadership.hasLeaderContact()
                || !who.identity().isRevocable()
                || who.isInProcess()
                || LOCALHOST.matcher(who.host()).matches()) {
            return null;
        }
        return new SynapException(
                ErrorCode.NO_LEADER,
                "this member has no leader, so the account may be revoked; connect to localhost on its machine, or use"
                        + " the admin key");
    }

    /** @throws SynapException the {@link #refusal} */
    public static void check(DataNode node, ConnectionAuthState who) {
        SynapException refusal = refusal(node, who);
        if (refusal != null) {
            throw refusal;
        }
    }
}
