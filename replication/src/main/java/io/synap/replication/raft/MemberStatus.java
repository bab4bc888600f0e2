package io.synap.replication.raft;

import io.synap.replication.clock.ClusterTime;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.replica.ClientPorts;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * A member's response to the status RPC. Immutable.
 *
 * @param token authenticates requests that are forwarded to it; without spaces
 * @param time its time, which that of the leader replaces
 * @param replicationPort where it serves full syncs; 0 if it does not
 * @param requiresToken whether a full sync needs the token as its replication secret
 * @param appliedIndex a directory with all operations up to the sequences contains everything up to this index; null if
 *     nothing was committed yet
 * @param connections its open HTTP, WebSocket and Redis connections; empty if its version does not report them
 * @param isBelowDiskReserve whether its disk has no space for more history or for its log, or cannot write history files
 */
public record MemberStatus(
        ClientPorts clients,
        String token,
        int replicationPort,
        boolean requiresToken,
        ClusterTime time,
        @Nullable AppliedIndex appliedIndex,
        ShardSequenceVector sequences,
        MemberCapabilities capabilities,
        OptionalLong connections,
        boolean isBelowDiskReserve) {}
