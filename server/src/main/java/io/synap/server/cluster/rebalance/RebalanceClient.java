package io.synap.server.cluster.rebalance;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.cluster.sharding.RpcRefusedException;
import io.synap.server.cluster.sharding.ShardGroupRpcClient;
import io.synap.server.cluster.sharding.ShardLeaderClient;
import io.synap.server.cluster.sharding.ShardLeaderClient.Body;
import io.synap.server.cluster.sharding.ShardLeaderClientFactory;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.core.topology.ShardGroupTopology;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Sends requests to the {@link RebalanceCoordinator} from any member. Thread-safe. Its methods block, and retry during
 * a leader election.
 */
public final class RebalanceClient {
    private static final Duration TIMEOUT = Duration.ofSeconds(15);
    private static final long ELECTION_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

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
    public Rebalance start(List<Integer> drainedGroups, boolean isDryRun) throws IOException {
        return call(RebalanceCoordinator.START_RPC, out -> {
            RebalanceCodec.writeNumbers(out, drainedGroups);
            out.writeBoolean(isDryRun);
        });
    }

    /** The running or the last rebalance. */
    public Rebalance status() throws IOException {
        return call(RebalanceCoordinator.STATUS_RPC, Body.NONE);
    }

    /** Cancels the running rebalance; its current migration still finishes. */
    public Rebalance cancel() throws IOException {
        return call(RebalanceCoordinator.CANCEL_RPC, Body.NONE);
    }

    private Rebalance call(String rpcName, Body body) throws IOException {
        long deadline = System.nanoTime() + ELECTION_TIMEOUT_NANOS;
        while (true) {
            try (ShardLeaderClient coordinator = clientFactory.leaderClient(ShardGroupTopology.FIRST, TIMEOUT)) {
                return RebalanceCodec.read(ShardGroupRpcClient.unwrapResponse(coordinator.call(rpcName, body)));
            } catch (RpcRefusedException e) {
                ShardGroupTopology topology = clientFactory.node().groups();
                if (topology.recognition().isCopy()
                        || topology.supportsLevel(ShardGroupTopology.FIRST, FeatureLevel.REBALANCE)) {
                    throw e;
                }
                throw new SynapException(
                        ErrorCode.FEATURE_NOT_READY,
                        "a rebalance needs feature level " + FeatureLevel.REBALANCE + " in group 1; upgrade it");
            } catch (IOException e) {
                if (System.nanoTime() - deadline > 0) {
                    throw new SynapException(ErrorCode.NO_LEADER, "group 1 does not answer: " + e.getMessage());
                }
                LockSupport.parkNanos(RETRY_NANOS);
            }
        }
    }
}
