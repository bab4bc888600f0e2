package io.synap.server.cluster.sharding;

import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.replication.scheduler.ClusterScheduler;
import io.synap.server.cluster.sharding.MigrationRpcs.FollowingChunkRequest;
import io.synap.server.cluster.sharding.MigrationRpcs.HistoryFilesRequest;
import io.synap.server.cluster.sharding.MigrationRpcs.ShardChunkRequest;
import java.io.IOException;
import java.util.List;

/**
 * Sends the fenced requests of one migration attempt, and keeps its fencing token. Confined to the thread of its
 * {@link MigrationSource}.
 *
 * <p>A request carries the token from the response to its predecessor. A chunk that is sent before that response has
 * arrived continues a <em>series</em> instead: it carries the token of the series' first chunk, and its own index.
 * {@link MigrationChunkSequencer} restores the order on the target.
 */
final class MigrationChunkSender implements AutoCloseable {
    private final ShardLeaderClient target;
    private final int shard;
    private final RpcWindow<Long> window;

    /** The token from the latest response: the sequence of the target's migration operation for that request. */
    private long fencingToken;

    private long seriesToken;
    private long seriesLength;

    /**
     * Continues an attempt that the target has begun.
     *
     * @param windowChunks the most chunks in flight
     */
    MigrationChunkSender(
            ClusterScheduler scheduler, ShardLeaderClient target, int shard, long fencingToken, int windowChunks) {
        this.target = target;
        this.shard = shard;
        this.fencingToken = fencingToken;
        this.window = new RpcWindow<>(scheduler, windowChunks, (token, _) -> this.fencingToken = token);
    }

    /** Sends a chunk. Unless the action is {@code THEN_NOTHING}, it blocks until the target has committed all chunks. */
    void send(int action, long sequence, Bytes frames) throws IOException {
        if (window.isEmpty()) {
            seriesToken = fencingToken;
            seriesLength = 0;
        }
        ShardChunkRequest chunk = new ShardChunkRequest(shard, seriesToken, action, sequence, frames);
        long index = seriesLength++;
        window.send(
                frames.length(),
                index == 0
                        ? target.prepare(MigrationRpcs.SHARD_CHUNK, chunk)
                        : target.prepare(MigrationRpcs.FOLLOWING_CHUNK, new FollowingChunkRequest(index, chunk)));
        if (action != MigrationTarget.THEN_NOTHING) {
            window.drain();
        }
    }

    /** Asks the target not to delete these history files, and returns the updated fencing token. */
    long holdFiles(List<HistoryFileId> fileIds) throws IOException {
        window.drain();
        fencingToken = target.call(MigrationRpcs.HOLD_FILES, new HistoryFilesRequest(shard, fencingToken, fileIds));
        return fencingToken;
    }

    @Override
    public void close() {
        window.close();
    }
}
