package io.synap.server.cluster.rebalance;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.replication.scheduler.ClusterScheduler;
import io.synap.server.cluster.rebalance.RebalanceRpcs.StartRebalanceRequest;
import io.synap.server.cluster.sharding.RpcRefusedException;
import io.synap.server.cluster.sharding.RpcRetries;
import io.synap.server.cluster.sharding.ShardLeaderClient;
import io.synap.server.cluster.sharding.ShardLeaderClientFactory;
import io.synap.server.core.rpc.NoBody;
import io.synap.server.core.rpc.ShardGroupRpc;
import io.synap.server.core.topology.RequestEffects;
import io.synap.server.core.topology.ShardGroupTopology;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * Sends requests to the {@link RebalanceCoordinator} from any member. Thread-safe. Its methods block, and retry during
 * a leader election.
 */
public final class RebalanceClient {
    private static final Duration TIMEOUT = Duration.ofSeconds(15);
    private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(5);

    private final ShardLeaderClientFactory clientFactory;

    public RebalanceClient(ShardLeaderClientFactory clientFactory) {
        this.clientFactory = clientFactory;
    }

    /**
     * Starts a rebalance, and returns it with its plan.
     *
     * @param drainedGroups the groups that must end up with no shards
     * @param isDryRun whether to plan only
     */
    public Rebalance start(List<Integer> drainedGroups, boolean isDryRun) {
        return call(
                isDryRun ? RebalanceRpcs.START.asRead() : RebalanceRpcs.START,
                new StartRebalanceRequest(drainedGroups, isDryRun));
    }

    /** The running or the last rebalance. */
    public Rebalance status() {
        return call(RebalanceRpcs.STATUS, NoBody.INSTANCE);
    }

    /** Cancels the running rebalance; its current migration still finishes. */
    public Rebalance cancel() {
        return call(RebalanceRpcs.CANCEL, NoBody.INSTANCE);
    }

    private <Q> Rebalance call(ShardGroupRpc<Q, Rebalance> rpc, Q request) {
        ClusterScheduler scheduler = clientFactory.node().scheduler();
        RpcRetries retries =
                new RpcRetries(rpc, scheduler, scheduler.deadline(ELECTION_TIMEOUT), RequestEffects.ofThread());
        while (true) {
            Rebalance response = retries.attempt(ShardGroupTopology.FIRST, () -> callOnce(rpc, request));
            if (response != null) {
                return response;
            }
            try {
                retries.awaitRetry();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw retries.giveUp(new SynapException(ErrorCode.SHUTTING_DOWN));
            }
        }
    }

    private <Q> Rebalance callOnce(ShardGroupRpc<Q, Rebalance> rpc, Q request) throws IOException {
        try (ShardLeaderClient coordinator = clientFactory.leaderClient(ShardGroupTopology.FIRST, TIMEOUT)) {
            return coordinator.call(rpc, request);
        } catch (RpcRefusedException e) {
            throw new SynapException(ErrorCode.CLUSTER_REFUSED, String.valueOf(e.getMessage()));
        }
    }
}
