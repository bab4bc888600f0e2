package io.synap.replication.replica;

import io.synap.engine.Shard;
import io.synap.protocol.HashSlots;
import io.synap.replication.UnusableDataDirectoryException;
import io.synap.replication.history.ReplicationHistory;
import io.synap.replication.history.ReplicationHistoryId;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.FsyncPolicy;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A primary, two replicas and their clients in one thread with virtual time, while disks, processes, clocks and the network
 * fail. The seed decides everything, so a run can be repeated exactly.
 *
 * <p>It checks all the time that shards with the same history and sequence have the same content, that the reported lag is never
 * smaller than the real one, and that what all replicas have confirmed as stored is there after a promotion.
 */
final class ReplicationSimulation implements AutoCloseable {
    private static final long SECOND = 1_000_000_000L;
    private static final long FAULTS_NANOS_MIN = 60 * SECOND;
    private static final int FAULTS_MIN = 20;
    private static final int STEPS_PER_FAULT = 75;
    private static final int OPERATIONS_MIN = 500;
    private static final long CALM_NANOS_MAX = 180 * SECOND;
    private static final int EVENTS_MAX = 60;
    private static final long STEP_NANOS_MAX = 40_000_000;

    /** A state of a shard: the history in which its last operation was executed, and its sequence. */
    private record Moment(ReplicationHistoryId history, int shard, long sequence) {}

    /** A write whose client waits until all servers have it on their disk. */
    private record Awaited(SimulatedServer primary, long position, Moment moment) {}

    final PlantedBug bug;
    final FsyncPolicy fsync;
    final SimulatedNetwork network;
    private final Random random;
    private final RandomWorkload workload;
    private final @Nullable HistoryWorkload history;
    private final List<SimulatedServer> servers = new ArrayList<>();
    private final Map<Moment, Long> digests = new HashMap<>();
    private final Map<SimulatedServer, long[]> checked = new HashMap<>();
    private final List<Awaited> awaited = new ArrayList<>();
    private final List<Moment> confirmed = new ArrayList<>();

    /** What happened last, for the message of a failure. */
    private final ArrayDeque<String> events = new ArrayDeque<>();

    private SimulatedServer leader;
    /** Whether nothing fails any more. */
    private boolean calm;

    int operations;
    int faults;

    /** @param seals whether a room keeps its history in files */
    ReplicationSimulation(long seed, PlantedBug bug, boolean seals) throws IOException {
        this.random = new Random(seed);
        this.history = seals ? new HistoryWorkload(random) : null;
        this.bug = bug;
        this.fsync = random.nextInt(3) == 0 ? FsyncPolicy.ALWAYS : FsyncPolicy.EVERYSEC;
        this.network = new SimulatedNetwork(random);
        this.workload = new RandomWorkload(random);
        if (bug == PlantedBug.CONFIRMED_BEFORE_SYNCED || bug == PlantedBug.LAG_FROM_WRONG_COUNTER) {
            network.forgery = bug == PlantedBug.CONFIRMED_BEFORE_SYNCED
                    ? frame -> MessageForger.confirm(frame, false)
                    : frame -> MessageForger.confirm(frame, true);
        }
        for (String name : List.of("a", "b", "c")) {
            servers.add(new SimulatedServer(this, name, name.equals("a") ? "" : "a", random));
        }
        leader = servers.getFirst();
        for (SimulatedServer each : servers) {
            each.start();
        }
    }

    void note(String event) {
        events.add("%.2f %s".formatted(network.nanos() / 1e9, event));
        if (events.size() > EVENTS_MAX) {
            events.remove();
        }
    }

    /** Runs until all servers are the same, and fails if they are not in time. */
    void run() throws IOException {
        try {
            runAll();
        } catch (AssertionError e) {
            throw new AssertionError(e.getMessage() + "\n" + String.join("\n", events), e);
        }
    }

    private void runAll() throws IOException {
        while (network.nanos() < FAULTS_NANOS_MIN || faults < FAULTS_MIN || operations < OPERATIONS_MIN) {
            step();
            if (random.nextInt(STEPS_PER_FAULT) == 0 && fail()) {
                faults++;
            }
        }
        calm = true;
        network.heal();
        long end = network.nanos() + CALM_NANOS_MAX;
        while (!isSettled()) {
            if (network.nanos() > end) {
                throw new AssertionError("the replicas do not catch up: " + describe()
                        + (leader.isUp() ? "\n" + leader.replicas().status() : ""));
            }
            step();
            repair();
        }
        checkConfirmed(leader);
        if (history != null) {
            HistoryWorkload.checkSameFiles(servers);
        }
    }

    private void step() throws IOException {
        network.advance(1 + random.nextInt((int) STEP_NANOS_MAX));
        List<SimulatedServer> order = new ArrayList<>(servers);
        Collections.shuffle(order, random);
        for (SimulatedServer each : order) {
            if (each.isUp() && each.pausedUntil <= network.nanos()) {
                start(each, each::step);
            }
        }
        if (leader.isUp() && leader.role == SimulatedServer.Role.PRIMARY && leader.pausedUntil <= network.nanos()) {
            request(leader);
            if (random.nextInt(10) == 0) {
                leader.expire();
            }
        }
        check();
        if (random.nextInt(40) == 0) {
            repair();
        }
    }

    private void request(SimulatedServer server) {
        if (calm || random.nextInt(3) > 0) {
            return;
        }
        operations++;
        if (history != null && random.nextBoolean()) {
            var _ = server.write(history.next(server));
            return;
        }
        SimulatedServer.Written written = random.nextInt(20) == 0
                ? server.write(workload.set(0), workload.set(1))
                : server.write(workload.next(server.now()));
        if (written != null && random.nextInt(4) == 0) {
            awaited.add(new Awaited(server, written.position(), moment(server, written.shard(), written.sequence())));
        }
    }

    // --- Faults ---

    /** Returns whether the fault has found something to affect. */
    private boolean fail() throws IOException {
        SimulatedServer server = servers.get(random.nextInt(servers.size()));
        SimulatedServer other = servers.get((servers.indexOf(server) + 1 + random.nextInt(2)) % servers.size());
        if (!server.isUp()) {
            return false;
        }
        int which = random.nextInt(13);
        note("fault " + which + " of " + server.name + " " + other.name);
        boolean happened = true;
        switch (which) {
            case 0, 1 -> server.crash(false);
            case 2, 3 -> server.crash(true);
            case 4 -> server.pausedUntil = network.nanos() + (1 + random.nextInt(30)) * SECOND;
            case 5 -> network.cut(server.name);
            case 6 -> network.silence(server.name, other.name);
            case 7 -> {
                network.silence(server.name, other.name);
                network.silence(other.name, server.name);
            }
            case 8 -> happened = network.disturb();
            case 9 -> server.jumpClock();
            case 10 -> fillOrBreak(server);
            case 11 -> happened = handOver(server);
            default -> rot(server);
        }
        if (bug == PlantedBug.LOG_TRIMMED_TOO_EARLY && leader.isUp()) {
            leader.persistence()
                    .log()
                    .trim(leader.persistence().replicationStorage(0).sequences());
        }
        return happened;
    }

    /** The disk is full for copies and snapshots, or a sync fails, until the server is repaired. */
    private void fillOrBreak(SimulatedServer server) {
        if (random.nextBoolean()) {
            server.files.fillUpFor(path ->
                    path.toString().contains("incoming") || path.toString().contains("writing"));
        } else {
            server.files.failSyncs(path -> path.toString().endsWith(".segment"));
        }
    }

    /**
     * A bit of a stored file changes. A replica is down meanwhile, and an administrator gives it an empty disk if it does not
     * start. The primary reads the wrong bit until it stops.
     */
    private void rot(SimulatedServer server) throws IOException {
        if (server == leader) {
            server.misread();
        } else {
            server.crash(false);
            server.damage();
        }
    }

    /** An administrator promotes a replica, whether or not the primary still runs. Returns whether one could be. */
    private boolean handOver(SimulatedServer next) {
        if (next.role != SimulatedServer.Role.REPLICA || next.pausedUntil > network.nanos()) {
            return false;
        }
        checkConfirmed(next);
        try {
            next.promote();
            leader = next;
            note(next.name + " is promoted: " + describe());
        } catch (IOException e) {
            next.crash(false);
        }
        return true;
    }

    /** An administrator starts what has stopped, and lets every server follow the primary. */
    private void repair() throws IOException {
        if (random.nextInt(3) == 0) {
            network.heal();
        }
        for (SimulatedServer each : servers) {
            if (!each.isUp()) {
                each.files.fillUpFor(path -> false);
                each.files.failSyncs(path -> false);
                start(each, each::start);
            } else if (each.pausedUntil <= network.nanos() && !each.follows(leader) && each != leader) {
                // Sometimes a replica of a replica.
                boolean direct = calm || random.nextInt(4) > 0;
                String primary = direct ? leader.name : servers.get(random.nextInt(servers.size())).name;
                start(each, () -> each.follow(primary, false));
            } else if (each.pausedUntil <= network.nanos() && each.hasLaterHistoryThan(leader)) {
                // Its promotion has failed half-way.
                start(each, () -> each.follow(leader.name, true));
            } else if (calm) {
                each.files.fillUpFor(path -> false);
                each.files.failSyncs(path -> false);
            }
        }
    }

    private interface Start {
        void run() throws IOException;
    }

    private void start(SimulatedServer server, Start start) {
        try {
            start.run();
        } catch (UnusableDataDirectoryException e) {
            if (server.isDamaged()) {
                note(server.name + " is wiped");
                server.wipe();
                return;
            }
            throw new AssertionError(server.name + " does not start: " + e.getMessage(), e);
        } catch (IOException e) {
            server.crash(false);
        }
    }

    /** Opens a link for a replica. */
    ReplicationLink connect(SimulatedServer replica, String primary) throws IOException {
        SimulatedServer to = server(primary);
        if (!to.isUp() || to.role == SimulatedServer.Role.LOADING) {
            throw new IOException(primary + " does not accept connections");
        }
        SimulatedNetwork.End[] ends = network.connect(replica.name, primary);
        to.accept(ends[1]);
        return ends[0];
    }

    private SimulatedServer server(String name) {
        return servers.get(name.charAt(0) - 'a');
    }

    boolean isWiped(String name) {
        return server(name).isWiped();
    }

    // --- Checks ---

    private void check() {
        for (SimulatedServer each : servers) {
            if (each.isUp()) {
                checkContent(each);
                HistoryWorkload.checkComplete(each);
            }
        }
        checkLag();
        awaited.removeIf(this::isAnswered);
    }

    private void checkContent(SimulatedServer server) {
        long[] seen = checked.computeIfAbsent(server, any -> new long[HashSlots.SHARDS]);
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            Shard shard = server.engine().shard(index);
            if (shard.sequence() != seen[index]) {
                seen[index] = shard.sequence();
                Moment moment = moment(server, index, shard.sequence());
                long digest = shard.digest();
                Long before = digests.putIfAbsent(moment, digest);
                if (before != null && before != digest) {
                    throw new AssertionError(server.name + " has other content than another server at " + moment);
                }
            }
        }
    }

    private static Moment moment(SimulatedServer server, int shard, long sequence) {
        List<ReplicationHistory> histories =
                server.persistence().manifest().manifest().histories();
        ReplicationHistory present = histories.getLast();
        for (ReplicationHistory candidate : histories.reversed()) {
            if (candidate.id().equals(present.id())) {
                if (!(candidate.origin() instanceof ReplicationHistory.Origin.Branched from)
                        || sequence > from.branch().get(shard)) {
                    break;
                }
                present = histories.stream()
                        .filter(earlier -> earlier.id().equals(from.parent()))
                        .findFirst()
                        .orElse(candidate);
            }
        }
        return new Moment(present.id(), shard, sequence);
    }

    private void checkLag() {
        if (!leader.isUp()) {
            return;
        }
        for (ReplicaStatus status : leader.replicas().status()) {
            SimulatedServer replica = server(status.name());
            if (status.stage() == ReplicaStatus.Stage.STREAMING && replica.isStreaming(leader)) {
                long real = lagOf(replica);
                if (status.applied().operations() < real
                        || status.synced().operations() < status.applied().operations()) {
                    throw new AssertionError("%s lags by %d operations, and %d are reported"
                            .formatted(replica.name, real, status.applied().operations()));
                }
            }
        }
    }

    /** The operations that a replica lacks at least. Across an incarnation, the sequences do not tell their number. */
    private long lagOf(SimulatedServer replica) {
        ShardSequenceVector applied =
                replica.persistence().replicationStorage(0).sequences();
        ShardSequenceVector target = leader.persistence().replicationStorage(0).sequences();
        return IntStream.range(0, HashSlots.SHARDS)
                .filter(shard ->
                        applied.get(shard) >= leader.engine().shard(shard).incarnation())
                .mapToLong(shard -> applied.countUntil(target, shard))
                .sum();
    }

    /** Whether the client has its answer, or never will. */
    private boolean isAnswered(Awaited write) {
        if (!write.primary.isUp() || write.primary != leader) {
            return true;
        }
        boolean everywhere = leader.persistence().log().synced() >= write.position
                && leader.replicas().countAcknowledged(write.position, true) == servers.size() - 1;
        if (everywhere) {
            note("all have " + write.moment);
            confirmed.add(write.moment);
        }
        return everywhere;
    }

    /** A server that shows data has everything that all had confirmed as stored, also after a power cut or a copy. */
    void checkConfirmed(SimulatedServer server) {
        if (server.role == SimulatedServer.Role.LOADING || server.isWiped()) {
            return;
        }
        for (Moment write : confirmed) {
            long present = server.engine().shard(write.shard).sequence();
            if (present < write.sequence
                    || !moment(server, write.shard, write.sequence).equals(write)) {
                throw new AssertionError(server.name + " has lost a write that every replica had stored: " + write
                        + ", it is at " + present);
            }
        }
    }

    private boolean isSettled() {
        if (!leader.isUp() || leader.role != SimulatedServer.Role.PRIMARY) {
            return false;
        }
        for (SimulatedServer each : servers) {
            if (each != leader && (!each.isStreaming(leader) || each.role != SimulatedServer.Role.REPLICA)) {
                return false;
            }
            for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
                if (each.engine().shard(shard).sequence()
                        != leader.engine().shard(shard).sequence()) {
                    return false;
                }
            }
        }
        // The reported lag must end too.
        return leader.replicas().status().stream()
                .filter(replica -> replica.stage() != ReplicaStatus.Stage.AWAY)
                .allMatch(replica -> replica.applied().equals(ReplicationLag.NONE)
                        && replica.synced().equals(ReplicationLag.NONE));
    }

    /** What happened last. */
    List<String> events() {
        return List.copyOf(events);
    }

    private String describe() {
        StringBuilder text = new StringBuilder("leader " + leader.name);
        servers.forEach(each -> text.append("; ").append(each.describe()));
        return text.toString();
    }

    @Override
    public void close() {
        servers.forEach(each -> each.crash(false));
    }
}
