package io.synap.server.cluster.promotion;

import io.synap.protocol.state.ShardPlacement;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.UUID;

/**
 * What a replica knows about its shard group and its cluster. Immutable.
 *
 * @param clusterId empty if the cluster never had a second group
 * @param groups the numbers of all groups that this group knows
 * @param placements by shard
 * @param nextEpoch an ownership epoch above all that the cluster can have used
 * @param newestWriteMillis the time of the last operation that has arrived, in milliseconds since 1970
 * @param replicationPort 0 if the replica accepts no replicas
 */
public record ReplicaSurvey(
        String clusterId,
        int group,
        int lastGroupNumber,
        List<Integer> groups,
        List<ShardPlacement> placements,
        List<ShardCopy> copies,
        long nextEpoch,
        long newestWriteMillis,
        int missingHistoryFiles,
        int replicationPort,
        boolean connected) {

    /** Identifies the group and its placements. A plan is valid for the replica as long as this does not change. */
    String fingerprint() {
        StringBuilder text = new StringBuilder(clusterId + " " + group);
        placements.forEach(
                each -> text.append(" %d/%d/%d".formatted(each.state().code(), each.group(), each.epoch())));
        return UUID.nameUUIDFromBytes(text.toString().getBytes(StandardCharsets.UTF_8))
                .toString();
    }
}
