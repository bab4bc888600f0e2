package io.synap.server.data.feed;

import io.synap.server.cluster.sharding.RpcRefusedException;
import io.synap.server.cluster.sharding.ShardGroupRpcClient;
import io.synap.server.data.feed.ChangeFeedRpcs.ReadRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the shard groups that refuse {@link ChangeFeedRpcs#READ}. A spare needs it, because only members poll the feature
 * levels of other groups. Thread-safe.
 */
final class ClusterFeedSupportProbe {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterFeedSupportProbe.class);
    private static final Duration INTERVAL = Duration.ofSeconds(1);
    private static final ReadRequest EMPTY_REQUEST = new ReadRequest(List.of(), 0, List.of(), List.of(), List.of(), 0);

    private final Set<Integer> refusingGroups = ConcurrentHashMap.newKeySet();

    boolean isRefused() {
        return !refusingGroups.isEmpty();
    }

    /** Blocks until all groups have accepted. Later groups need no probe, because no shard migrates to a lower level. */
    void run(ShardGroupRpcClient client) throws InterruptedException {
        Set<Integer> acceptingGroups = new HashSet<>();
        while (!client.isClosed()) {
            List<Integer> groups = client.groupNumbers();
            refusingGroups.retainAll(groups);
            for (int group : groups) {
                if (!acceptingGroups.contains(group) && (group == client.ownGroupNumber() || probe(client, group))) {
                    acceptingGroups.add(group);
                    refusingGroups.remove(group);
                }
            }
            if (!groups.isEmpty() && acceptingGroups.containsAll(groups)) {
                return;
            }
            client.node().scheduler().sleep(INTERVAL);
        }
    }

    /** Returns whether the group accepts the RPC, and records a refusal. */
    private boolean probe(ShardGroupRpcClient client, int group) {
        try {
            var _ = client.call(group, ChangeFeedRpcs.READ, EMPTY_REQUEST);
            return true;
        } catch (RpcRefusedException e) {
            refusingGroups.add(group);
            LOG.debug("group {} refuses the change feed probe; will retry", group, e);
        } catch (IOException | RuntimeException e) {
            client.node().scheduler().reportIfUnexpected("synap-feed-probe", e);
            LOG.debug("group {} does not respond to the change feed probe; will retry", group, e);
        }
        return false;
    }
}
