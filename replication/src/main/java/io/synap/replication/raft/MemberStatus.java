package io.synap.replication.raft;

import io.synap.replication.clock.ClusterTime;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.replica.ClientPorts;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * A member's response to the status RPC. Immutable.
 *
 * @param advertised the configured parts of its address for clients
 * @param token authenticates requests that are forwarded to the member; contains no spaces
 * @param replicationPort the port on which it serves full syncs; 0 if it does not
 * @param requiresToken whether a full sync needs the token as its replication secret
 * @param time the member's time; followers adopt the leader's time
 * @param appliedIndex an index whose entries are all covered by {@code sequences}; null if nothing was committed yet
 * @param connections the number of its open HTTP, WebSocket and Redis connections; empty if it is not known
 * @param isBelowDiskReserve whether its disk has no space for more history or for its log, or cannot write history
 *     files
 * @param logSpaceBytes the free disk space for its logs, which is 0 if its disk counts as full; empty if it is not known
 */
public record MemberStatus(
        ClientPorts clients,
        AdvertisedAddress advertised,
        String token,
        int replicationPort,
        boolean requiresToken,
        ClusterTime time,
        @Nullable AppliedIndex appliedIndex,
        ShardSequenceVector sequences,
        MemberCapabilities capabilities,
        OptionalLong connections,
        boolean isBelowDiskReserve,
        OptionalLong logSpaceBytes) {}
