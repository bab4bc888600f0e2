package io.synap.server.cluster.rebalance;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.replication.scheduler.ClusterScheduler;
import io.synap.replication.scheduler.Deadline;
import io.synap.server.cluster.rebalance.RebalanceRpcs.StartRebalanceRequest;
import io.synap.server.cluster.sharding.RpcRefusedException;
import io.synap.server.cluster.sharding.ShardLeaderClient;
import io.synap.server.cluster.sharding.ShardLeaderClientFactory;
import io.synap.server.core.rpc.NoBody;
import io.synap.server.core.rpc.ShardGroupRpc;
import io.synap.server.core.topology.ShardGroupTopology;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Sends requests to the {@link RebalanceCoordinator} from any member. Thread-safe. Its methods block, and retry during
 * a leader election.
 */
public final class RebalanceClient {
    private static final Duration TIMEOUT = Duration.ofSeconds(15);
    private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration RETRY_DELAY = Duration.ofMillis(250);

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
        return call(RebalanceRpcs.START, new StartRebalanceRequest(drainedGroups, isDryRun), /* isWrite= */ !isDryRun);
    }

    /** The running or the last rebalance. */
    public Rebalance status() throws IOException {
        return call(RebalanceRpcs.STATUS, NoBody.INSTANCE, /* isWrite= */ false);
    }

    /** Cancels the running rebalance; its current migration still finishes. */
    public Rebalance cancel() throws IOException {
        return call(RebalanceRpcs.CANCEL, NoBody.INSTANCE, /* isWrite= */ true);
    }

    private <Q> Rebalance call(ShardGroupRpc<Q, Rebalance> rpc, Q request, boolean isWrite) throws IOException {
        ClusterScheduler scheduler = clientFactory.node().scheduler();
        Deadline deadline = scheduler.deadline(ELECTION_TIMEOUT);
        boolean mayHaveWritten = false;
        while (true) {
            AtomicBoolean isSent = new AtomicBoolean();
            try (ShardLeaderClient coordinator = clientFactory.leaderClient(ShardGroupTopology.FIRST, TIMEOUT)) {
                return coordinator.call(rpc, request, _ -> isSent.set(true));
            } catch (SynapException e) {
                throw mayHaveWritten ? unknownOutcome(e) : e;
            } catch (RpcRefusedException e) {
                if (mayHaveWritten) {
                    throw unknownOutcome(e);
                }
                ShardGroupTopology topology = clientFactory.node().groups();
                if (topology.recognition().isCopy()
                        || topology.supportsLevel(ShardGroupTopology.FIRST, rpc.featureLevel())) {
                    throw e;
                }
                throw new SynapException(
                        ErrorCode.FEATURE_NOT_READY,
                        "a rebalance needs feature level " + rpc.featureLevel() + " in group 1; upgrade it");
            } catch (IOException e) {
                mayHaveWritten |= isWrite && isSent.get();
                if (deadline.isExpired() || !scheduler.trySleep(RETRY_DELAY)) {
                    throw mayHaveWritten
                            ? unknownOutcome(e)
                            : new SynapException(ErrorCode.NO_LEADER, "group 1 does not answer: " + e.getMessage());
                }
            }
        }
    }

    /** The coordinator validates each attempt anew, so no error of a retry proves that the original had no effect. */
    private static SynapException unknownOutcome(Exception last) {
        return new SynapException(
                ErrorCode.LEADER_LOST,
                "group 1 did not answer, and the request may still take effect; the last attempt ended with: "
                        + last.getMessage());
    }
}
