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

/** Sends requests to the {@link RebalanceCoordinator}, from any member. Thread-safe; its methods block, also for an election. */
public final class RebalanceClient {
    private static final Duration TIMEOUT = Duration.ofSeconds(15);
    private static final long ELECTION_NANOS_MAX = TimeUnit.SECONDS.toNanos(5);
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private final ShardLeaderClientFactory clients;

    public RebalanceClient(ShardLeaderClientFactory clients) {
        this.clients = clients;
    }

    /**
     * Starts a rebalance, and returns it with its plan.
     *
     * @param without the groups that shall have no shards
     * @param isDryRun whether only to plan it
     */
    public Rebalance start(List<Integer> without, boolean isDryRun) throws IOException {
        return call(RebalanceCoordinator.START, out -> {
            RebalanceCodec.writeNumbers(out, without);
            out.writeBoolean(isDryRun);
        });
    }

    /** The running or the last rebalance. */
    public Rebalance status() throws IOException {
        return call(RebalanceCoordinator.STATUS, Body.NONE);
    }

    /** Ends the running rebalance after its present migration. */
    public Rebalance cancel() throws IOException {
        return call(RebalanceCoordinator.CANCEL, Body.NONE);
    }

    private Rebalance call(String kind, Body body) throws IOException {
        long deadline = System.nanoTime() + ELECTION_NANOS_MAX;
        while (true) {
            try (ShardLeaderClient first = clients.of(ShardGroupTopology.FIRST, TIMEOUT)) {
                return RebalanceCodec.read(ShardGroupRpcClient.bodyOf(first.call(kind, body)));
            } catch (RpcRefusedException refused) {
                ShardGroupTopology groups = clients.node().groups();
                if (groups.recognition().isCopy() || groups.allows(ShardGroupTopology.FIRST, FeatureLevel.REBALANCE)) {
                    throw refused;
                }
                throw new SynapException(
                        ErrorCode.FEATURE_NOT_READY,
                        "a rebalance needs feature level " + FeatureLevel.REBALANCE + " in group 1; upgrade it");
            } catch (IOException unavailable) {
                if (System.nanoTime() - deadline > 0) {
                    throw new SynapException(
                            ErrorCode.NO_LEADER, "group 1 does not answer: " + unavailable.getMessage());
                }
                LockSupport.parkNanos(RETRY_NANOS);
            }
        }
    }
}
