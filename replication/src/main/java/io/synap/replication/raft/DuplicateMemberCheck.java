package io.synap.replication.raft;

import java.io.IOException;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Refuses the start of a member whose settings were copied to another machine, while the original runs. No state; it blocks. */
final class DuplicateMemberCheck {
    private static final Logger LOG = LoggerFactory.getLogger(DuplicateMemberCheck.class);

    /** Each start waits this long if the address drops packets, as that of a replaced container does. */
    private static final int CONNECT_MILLIS_MAX = 250;

    private DuplicateMemberCheck() {}

    /**
     * Checks that this member is not already running. Called before this server listens, so any response from its
     * address comes from another server.
     *
     * @throws IOException if that server is the same member. A different member is tolerated, because a stale DNS name
     *     may point to a reassigned IP address
     */
    static void ensureAbsent(RaftGroupClient group, ClusterMember self) throws IOException {
        if (isRunning(group.newClientFor(List.of(self)), self)) {
            throw new IOException("another server runs as the member " + self
                    + ", so this one is a copy; give it addresses of its own in cluster.nodes");
        }
    }

    private static boolean isRunning(RaftGroupClient client, ClusterMember member) {
        try {
            client.provider().probe(member, CONNECT_MILLIS_MAX);
            return client.hasPeerIdOf(member);
        } catch (IOException e) {
            LOG.debug("no other server answers as {}", member, e);
            return false;
        }
    }
}
