package io.synap.server.cluster.sharding;

import io.synap.engine.Shard;
import io.synap.protocol.operation.ShardControlOperation.Hold;
import io.synap.protocol.tiering.RunId;
import io.synap.protocol.tiering.RunStore;
import io.synap.replication.raft.ClusterMember;
import io.synap.replication.tiering.FileRunStore;
import io.synap.replication.tiering.OutgoingRun;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.FeatureLevel;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Gatherers;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the history files of a migrating shard to the voters of the target, in parallel. Confined to the thread of its {@link
 * MigrationSource}. A voter gets only the files that it lacks, so another attempt resumes. It sends nothing for a shard without history.
 *
 * <p>While the shard is served, every voter must store the files, or the attempt fails. When it is leaving, requests wait, so a majority
 * is enough; the others fetch the files from it.
 *
 * <p>A file that no voter of this group has is left out. A damaged one is not, because its other blocks are readable.
 */
final class MigrationFileSender {

    /** Logs a hold in the target, and returns the target's step. Without runs it only shows that the attempt continues. */
    @FunctionalInterface
    interface Holder {
        long hold(List<RunId> runs) throws IOException;
    }

    @FunctionalInterface
    private interface VoterTask {
        /** Returns the number of files that it has sent. */
        int run(ShardLeaderClient voter) throws IOException;
    }

    private static final Logger LOG = LoggerFactory.getLogger(MigrationFileSender.class);
    private static final long HEARTBEAT_SECONDS = 5;

    /** The image is taken when a round has sent at most so many files, or after the last round. */
    private static final int LAST_ROUND_FILES_MAX = 4;

    private static final int ROUNDS_MAX = 5;

    private final DataNode node;
    private final Shard shard;
    private final ShardLeaderClient target;
    private final int to;
    private final Holder holder;

    /** The runs that the target holds, and whose files it has. */
    private final Set<RunId> copied = new HashSet<>();

    private final Set<ClusterMember> failedVoters = new HashSet<>();

    MigrationFileSender(DataNode node, int index, ShardLeaderClient target, int to, Holder holder) {
        this.node = node;
        this.shard = node.engine().shard(index);
        this.target = target;
        this.to = to;
        this.holder = holder;
    }

    /** The runs that a shard refers to. It takes the shard's lock. */
    static Set<RunId> runsOf(Shard shard) {
        shard.visit();
        try {
            return Set.copyOf(shard.streams().history().runs().keySet());
        } finally {
            shard.unlock();
        }
    }

    /**
     * Checks that the target can take the present files. It changes nothing.
     *
     * @throws IOException if a voter is down, or lacks disk space or the feature level
     */
    void ensureFits() throws IOException, InterruptedException {
        List<List<RunId>> pages = pages(runsOf(shard));
        if (pages.isEmpty()) {
            return;
        }
        var _ = onVoters(false, voter -> {
            long needed = 0;
            long spare = 0;
            for (List<RunId> page : pages) {
                Inventory inventory = inventory(voter, MigrationFileReceiver.ANY_STEP, page);
                needed += inventory.missing().stream()
                        .mapToLong(store()::fileBytes)
                        .sum();
                spare = inventory.spareBytes();
            }
            if (needed > Math.max(0, spare)) {
                throw MigrationFileReceiver.noSpace(needed);
            }
            return 0;
        });
    }

    /** Copies the files while more are sealed, until few are left for the image. */
    void copyInRounds() throws IOException, InterruptedException {
        int sent = Integer.MAX_VALUE;
        for (int round = 0; round < ROUNDS_MAX && sent > LAST_ROUND_FILES_MAX; round++) {
            sent = copyPresent();
        }
    }

    /** Copies the files that the shard refers to. Returns the most files that one voter got. */
    int copyPresent() throws IOException, InterruptedException {
        Set<RunId> runs;
        RunStore.Pin kept;
        shard.visit();
        try {
            runs = Set.copyOf(shard.streams().history().runs().keySet());
            kept = keep(runs);
        } finally {
            shard.unlock();
        }
        try (kept) {
            return copy(runs);
        }
    }

    /** Prevents the deletion of these files here. */
    RunStore.Pin keep(Set<RunId> runs) {
        return runs.isEmpty() ? () -> {} : store().hold(runs);
    }

    /** As {@link #copyPresent}, for runs that the caller {@linkplain #keep keeps}. */
    int copy(Set<RunId> runs) throws IOException, InterruptedException {
        List<List<RunId>> pages =
                pages(runs.stream().filter(run -> !copied.contains(run)).toList());
        int sent = 0;
        for (List<RunId> page : pages) {
            long step = holder.hold(page);
            sent += onVoters(true, voter -> {
                List<RunId> missing = inventory(voter, step, page).missing();
                for (RunId run : missing) {
                    send(voter, run);
                }
                return missing.size();
            });
            copied.addAll(page);
            LOG.info(
                    "group {} has {} history files of shard {}, which has {}",
                    to,
                    copied.size(),
                    shard.index(),
                    runs.size());
        }
        return sent;
    }

    private record Inventory(long spareBytes, List<RunId> missing) {}

    private Inventory inventory(ShardLeaderClient voter, long step, List<RunId> runs) throws IOException {
        DataInputStream in = voter.call(MigrationFileReceiver.MISSING, out -> {
            out.writeInt(shard.index());
            out.writeLong(step);
            ShardGroupRpcCodec.writeRuns(out, runs);
        });
        return new Inventory(in.readLong(), ShardGroupRpcCodec.runs(in));
    }

    private void send(ShardLeaderClient voter, RunId run) throws IOException {
        OutgoingRun file;
        try {
            file = store().send(run);
        } catch (IOException unreadable) {
            if (!node.history().isLost(run)) {
                throw unreadable;
            }
            LOG.warn("shard {} migrates without a lost file: {}", shard.index(), unreadable.getMessage());
            return;
        }
        try (file) {
            byte[] buffer = new byte[ShardMigrationCommitter.CHUNK_BYTES_MAX];
            for (long sent = 0; sent < file.size(); ) {
                long position = sent;
                int length = file.read(position, buffer, 0, buffer.length);
                if (Thread.currentThread().isInterrupted()) {
                    throw new InterruptedIOException("the migration has ended");
                } else if (length <= 0) {
                    throw new IOException(store().path(run) + " is truncated");
                }
                var _ = voter.call(MigrationFileReceiver.CHUNK, out -> {
                    out.writeInt(shard.index());
                    ShardGroupRpcCodec.writeRuns(out, List.of(run));
                    out.writeBoolean(!shard.isServed());
                    out.writeLong(file.size());
                    out.writeLong(position);
                    out.write(buffer, 0, length);
                });
                sent += length;
            }
        }
    }

    /** Returns the highest result. */
    private int onVoters(boolean sendsHeartbeats, VoterTask task) throws IOException, InterruptedException {
        List<ClusterMember> voters = voters();
        ExecutorService threads = Executors.newThreadPerTaskExecutor(
                Thread.ofPlatform().name("synap-move-files-", 0).daemon().factory());
        try (threads) {
            Map<ClusterMember, Future<Integer>> results = new LinkedHashMap<>();
            voters.stream()
                    .filter(each -> !failedVoters.contains(each))
                    .forEach(each -> results.put(each, threads.submit(() -> runOn(each, task))));
            try {
                int highest = 0;
                for (Map.Entry<ClusterMember, Future<Integer>> each : results.entrySet()) {
                    try {
                        highest = Math.max(highest, await(each.getValue(), sendsHeartbeats));
                    } catch (ExecutionException failed) {
                        onFailure(each.getKey(), voters, Objects.requireNonNull(failed.getCause()));
                    }
                }
                return highest;
            } finally {
                var _ = threads.shutdownNow();
            }
        }
    }

    private List<ClusterMember> voters() throws IOException {
        ShardGroupStatus status = ShardGroupStatus.fetch(target);
        if (status.featureLevel() < FeatureLevel.HISTORY) {
            throw new IOException(
                    "shard " + shard.index() + " has history files, and group " + to + " does not have feature level "
                            + FeatureLevel.HISTORY + "; upgrade and start all of its members");
        }
        return status.members();
    }

    private int runOn(ClusterMember voter, VoterTask task) throws IOException {
        try (ShardLeaderClient client = target.toMember(voter)) {
            return task.run(client);
        }
    }

    private int await(Future<Integer> result, boolean sendsHeartbeats)
            throws IOException, InterruptedException, ExecutionException {
        while (true) {
            if (sendsHeartbeats) {
                var _ = holder.hold(List.of());
            }
            try {
                return result.get(HEARTBEAT_SECONDS, TimeUnit.SECONDS);
            } catch (TimeoutException running) {
                LOG.debug("the history files of shard {} are still copied", shard.index(), running);
            }
        }
    }

    private void onFailure(ClusterMember voter, List<ClusterMember> voters, Throwable cause) throws IOException {
        String message = "the history of shard " + shard.index() + " cannot be copied to " + voter.name() + " of group "
                + to + ": " + cause.getMessage();
        failedVoters.add(voter);
        if (shard.isServed()
                || 2 * voters.stream().filter(failedVoters::contains).count() >= voters.size()) {
            throw cause instanceof RpcRefusedException
                    ? new RpcRefusedException(message)
                    : new IOException(message, cause);
        }
        LOG.warn("{}; it fetches the files from its group", message);
    }

    private FileRunStore store() {
        return Objects.requireNonNull(node.history().store(), "a member has persistence");
    }

    private static List<List<RunId>> pages(Collection<RunId> runs) {
        return runs.stream().gather(Gatherers.windowFixed(Hold.RUNS_MAX)).toList();
    }
}
