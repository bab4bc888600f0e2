package io.synap.server.data.feed;

import io.synap.engine.Shard;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.WalPosition;
import io.synap.replication.log.WalTailer;
import io.synap.replication.log.WalTrimmedException;
import io.synap.replication.scheduler.Deadline;
import io.synap.server.cluster.sharding.ShardGroupRpcClient;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.security.EffectivePermissions;
import io.synap.server.data.feed.ChangeFeedRpcs.Batch;
import io.synap.server.data.feed.ChangeFeedRpcs.Change;
import io.synap.server.data.feed.ChangeFeedRpcs.ChangeSet;
import io.synap.server.data.feed.ChangeFeedRpcs.PlacementChange;
import io.synap.server.data.feed.ChangeFeedRpcs.ReadRequest;
import io.synap.server.data.feed.ChangeFeedRpcs.ReadResponse;
import io.synap.server.data.feed.ChangeFeedRpcs.ShardLogState;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;

/**
 * Serves {@link ChangeFeedRpcs#READ} from the leader's log. It keeps no state for its callers, so a failover loses none.
 * It checks no permissions, because the caller filters for each of its clients. Thread-safe.
 */
final class ChangeFeedRpcHandler {
    /** A batch ends with the log record that reaches this size. At twice this size it ends within the record. */
    private static final long BATCH_BYTES_MAX = 1 << 20;

    private static final Duration SCAN_TIMEOUT = Duration.ofMillis(100);

    private final ChangeFeed feed;
    private final ShardGroupRpcClient rpcClient;
    private final DataNode node;
    private final Semaphore scanPermits;
    private final Queue<ShardAccessor> idleAccessors = new ConcurrentLinkedQueue<>();

    ChangeFeedRpcHandler(ChangeFeed feed, ShardGroupRpcClient rpcClient, int scansMax) {
        this.feed = feed;
        this.rpcClient = rpcClient;
        this.node = rpcClient.node();
        this.scanPermits = new Semaphore(scansMax, /* fair= */ true);
    }

    ReadResponse handle(ReadRequest request) throws IOException, InterruptedException {
        ShardSequenceVector oldest = feed.oldestPosition().sequences();
        ChangeFeedPosition committed = feed.latestPosition();
        List<ShardLogState> states = new ArrayList<>();
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            Shard shard = node.engine().shard(index);
            shard.lockForInspection();
            try {
                if (shard.placement().isOwned() && node.engine().isFenced(index)) {
                    throw new SynapException(ErrorCode.SHARD_MOVING, "it was restored, and waits for the other groups");
                }
                states.add(new ShardLogState(
                        shard.placement(),
                        shard.lastMigrationSequence(),
                        oldest.get(index),
                        committed.sequences().get(index),
                        shard.sequence()));
            } finally {
                shard.unlock();
            }
        }
        Batch batch = read(request, committed);
        // The placements and the stored values may be uncommitted. The commit also proves the leadership.
        rpcClient.awaitCommitted();
        return new ReadResponse(
                request.positionsToVerify().stream().map(feed::continues).toList(), states, batch);
    }

    private Batch read(ReadRequest request, ChangeFeedPosition committed) throws IOException, InterruptedException {
        // The tailer skips all operations of the other shards.
        ShardSequenceVector start = ShardSequenceVector.of(shard -> (request.shards() & 1L << shard) == 0
                ? Long.MAX_VALUE
                : request.sequences().get(shard));
        if (committed.sequences().isWithin(start)) {
            return new Batch(request.shards(), List.of(), committed, /* isCaughtUp= */ true);
        }
        scanPermits.acquire();
        ShardAccessor accessor = Objects.requireNonNullElseGet(idleAccessors.poll(), node::newAccessor);
        try (WalTailer tailer = feed.log().openTailer(start)) {
            accessor.refreshClockAndBudget();
            return new Scan(request, committed, tailer, accessor).run();
        } catch (WalTrimmedException e) {
            // The caller finds the gap in the oldest sequences of this response or the next.
            return new Batch(0, List.of(), committed, /* isCaughtUp= */ false);
        } finally {
            idleAccessors.add(accessor);
            scanPermits.release();
        }
    }

    /** Reads one batch. Confined to the thread of its request. */
    private final class Scan {
        private final ReadRequest request;
        private final ChangeFeedPosition committed;
        private final WalTailer tailer;
        private final ChangeFeedFilter filter;
        private final OperationChangeDecoder decoder;
        private final List<ChangeSet> changeSets = new ArrayList<>();
        private long bytes;
        private int changeCount;

        // The content of the current log record.
        private final List<Change> changes = new ArrayList<>();
        private final List<PlacementChange> placements = new ArrayList<>();

        Scan(ReadRequest request, ChangeFeedPosition committed, WalTailer tailer, ShardAccessor accessor) {
            this.request = request;
            this.committed = committed;
            this.tailer = tailer;
            this.filter =
                    new ChangeFeedFilter(Set.copyOf(request.families()), request.patterns(), EffectivePermissions.ALL);
            this.decoder = new OperationChangeDecoder(accessor, committed::history, tailer, /* mergesShards= */ false);
        }

        Batch run() throws IOException {
            Deadline deadline = node.scheduler().deadline(SCAN_TIMEOUT);
            WalPosition end = feed.log().pollReadableEnd();
            boolean hasCapacity = true;
            while (hasCapacity && tailer.next(end)) {
                do {
                    addOperation();
                } while (bytes < 2 * BATCH_BYTES_MAX && tailer.nextInRecord());
                if (!changes.isEmpty() || !placements.isEmpty()) {
                    changeSets.add(
                            new ChangeSet(tailer.time(), List.copyOf(changes), List.copyOf(placements), position()));
                    changeCount += changes.size() + placements.size();
                    changes.clear();
                    placements.clear();
                }
                hasCapacity = bytes < BATCH_BYTES_MAX && changeCount < request.changesMax() && !deadline.isExpired();
            }
            tailer.markResumePoint();
            return new Batch(
                    request.shards(),
                    changeSets,
                    position(),
                    committed.sequences().isWithin(tailer.consumedSequences()));
        }

        private void addOperation() {
            decoder.beginOperation(tailer, /* cursors= */ false);
            if (decoder.changesPlacement()) {
                placements.add(new PlacementChange(tailer.shard(), tailer.sequence(), decoder.placement()));
            }
            while (decoder.next()) {
                if (filter.matches(decoder)) {
                    changes.add(new Change(decoder.currentChange(), decoder.hasName(), decoder.affectsDatabaseZero()));
                    bytes += decoder.currentChange().estimatedBytes();
                }
            }
        }

        private ChangeFeedPosition position() {
            ShardSequenceVector consumed = tailer.consumedSequences();
            return new ChangeFeedPosition(
                    committed.history(),
                    ShardSequenceVector.of(shard -> (request.shards() & 1L << shard) == 0 ? 0 : consumed.get(shard)));
        }
    }
}
