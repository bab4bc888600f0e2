package io.synap.server.process.linearizability;

import io.synap.protocol.HashSlots;
import io.synap.server.Eventually;
import io.synap.server.process.ClusterProcesses;
import io.synap.server.process.linearizability.PausePoint.Trigger;
import io.synap.server.testkit.RespClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one {@link PauseSchedule} on a healthy cluster: holds a thread, forces an election, releases the thread, and checks what the
 * clients saw. Confined to one thread; used once.
 */
final class PauseScheduleRunner {
    private static final Logger LOG = LoggerFactory.getLogger(PauseScheduleRunner.class);
    private static final int NOBODY = -1;

    /** The held thread can prevent an election, so a run continues without one after this time. */
    private static final Duration ELECTION = Duration.ofSeconds(7);

    /** Two election timeouts, after which an isolated follower is a candidate. */
    private static final Duration CANDIDACY = Duration.ofMillis(4_200);

    /** How long the released thread runs before the next step. */
    private static final Duration HEAD_START = Duration.ofMillis(700);

    private static final Duration CLIENT_PAUSE = Duration.ofMillis(300);
    private static final int REPLY_MILLIS_MAX = 30_000;
    private static final int PROBE_MILLIS_MAX = 1_000;

    private final ClusterProcesses members;
    private final PausePointController pauses;
    private final PauseSchedule schedule;
    private final PausePoint point;
    private final Duration outageMax;

    /** Begins all names of this run, which so are in one shard. */
    private final String tag;

    private final RegisterWorkload registers;
    private final RoomOffsetWorkload events;
    private final QueueDeliveryWorkload jobs;
    private final ExecutorService clients = Executors.newVirtualThreadPerTaskExecutor();
    private final List<Future<?>> tasks = new ArrayList<>();
    private final List<String> violations = new ArrayList<>();
    private final int leader;
    private final int follower;
    private final int rival;
    private volatile boolean over;

    /** @param outageMax how long a connected quorum may serve nothing */
    PauseScheduleRunner(
            ClusterProcesses members, PausePointController pauses, PauseSchedule schedule, Duration outageMax) {
        this.members = members;
        this.pauses = pauses;
        this.schedule = schedule;
        this.point = schedule.point();
        this.outageMax = outageMax;
        this.tag = "{history}" + schedule.seed();
        this.registers = new RegisterWorkload(tag);
        this.events = new RoomOffsetWorkload(tag);
        this.jobs = new QueueDeliveryWorkload(tag);
        this.leader = members.write("probe", "start");
        this.follower = (leader + 1) % ClusterProcesses.COUNT;
        this.rival = (leader + 2) % ClusterProcesses.COUNT;
    }

    /** Returns the violations. Without any, the cluster is healthy again. */
    List<String> run() throws Exception {
        events.create(members, leader);
        jobs.create(members, leader);
        try {
            long term = pauses.leaders().lastKey();
            hold();
            int next = elect(term);
            LOG.info(
                    "{}: n{} led, n{} is held, {}",
                    schedule,
                    leader,
                    pauses.heldMember(point),
                    next == NOBODY ? "no election succeeds" : "n" + next + " is elected");
            release(next);
        } finally {
            over = true;
            pauses.release(point);
            pauses.release(PausePoint.QUORUM_CHECK);
            pauses.heal();
            clients.shutdown();
        }
        if (violations.isEmpty()) {
            checkHistory();
        }
        if (violations.isEmpty()) {
            checkCopies();
        }
        return violations;
    }

    private void hold() throws Exception {
        // The entry that is held must be that of a known write, and a start needs the CPU.
        boolean clientsFirst = point.trigger != Trigger.WRITE && point.trigger != Trigger.LOST_DISK;
        if (clientsFirst) {
            startClients();
        }
        int[] targets = switch (point.target) {
            case LEADER -> new int[] {leader};
            case FOLLOWER -> new int[] {follower};
            case EITHER -> new int[] {schedule.onLeader() ? leader : follower};
            case FOLLOWERS -> new int[] {follower, rival};
        };
        members.write("probe", tag);
        members.awaitOnAll("probe", tag);
        if (point.trigger == Trigger.WRITE && targets[0] == follower) {
            pauses.armAtFirstEvent(point, follower);
        } else {
            pauses.arm(point, targets);
        }
        trigger(targets[0]);
        if (!within(outageMax, () -> pauses.isHeld(point))) {
            throw new AssertionError("no thread has reached " + point.owner + "." + point.method);
        }
        if (!clientsFirst) {
            startClients();
        }
    }

    private void trigger(int target) throws IOException {
        switch (point.trigger) {
            case WRITE -> {
                if (schedule.rivalLags()) {
                    pauses.cutAtFirstEvent(leader, rival);
                }
                start(() -> request(leader, (client, _) -> events.publish(client), new Random(schedule.seed())));
                if (point == PausePoint.QUORUM_CHECK) {
                    // The timer fires only while nothing is committed.
                    pauses.isolate(leader);
                }
            }
            case ELECTION -> pauses.isolate(leader);
            case SNAPSHOT -> {
                if (point == PausePoint.SNAPSHOT_WRITE) {
                    // So the snapshot has writes that are never committed.
                    pauses.isolate(leader);
                    keepFault(HEAD_START);
                }
                start(() -> members.http(target, "POST", "/snapshot", ""));
            }
            case LOST_DISK -> {
                members.get(follower).kill();
                members.wipe(follower);
                members.start(follower);
            }
            case DRAIN ->
                repeatUntilHeld(() -> members.http(leader, "POST", "/cluster/drain", "{\"node\":\"n" + leader + "\"}"));
            case SHARD_OUT -> repeatUntilHeld(() -> moveShard(2));
            case SHARD_IN -> {
                Eventually.untilAskingRarely(() -> moveShard(2));
                repeatUntilHeld(() -> moveShard(1));
            }
        }
    }

    /** A busy leader can refuse a request. */
    private void repeatUntilHeld(Runnable request) {
        start(() -> Eventually.untilAskingRarely(() -> {
            request.run();
            return pauses.isHeld(point);
        }));
    }

    private boolean moveShard(int group) {
        int shard = HashSlots.shardOf(tag.getBytes(StandardCharsets.UTF_8));
        return members.http(rival, "POST", "/cluster/move", "{\"shard\":" + shard + ",\"group\":" + group + "}")
                .startsWith("200");
    }

    /** Returns the leader of a later term, once it has acknowledged a write. */
    private int elect(long term) throws Exception {
        if (schedule.lateTimer()) {
            pauses.arm(PausePoint.QUORUM_CHECK, leader);
        }
        // At this point the held member has won an election already.
        int isolated = point == PausePoint.SERVE ? pauses.heldMember(point) : leader;
        pauses.isolate(isolated);
        int next = awaitWrite(ELECTION, term, isolated);
        if (next != NOBODY) {
            return next;
        }
        // The held member cannot vote, so the election needs the former leader.
        pauses.release(PausePoint.QUORUM_CHECK);
        keepFault(HEAD_START);
        pauses.heal();
        return awaitWrite(ELECTION.multipliedBy(2), term, NOBODY);
    }

    private void release(int next) throws Exception {
        int isolated = switch (schedule.atRelease()) {
            case FORMER_LEADER -> leader;
            case NEXT_LEADER -> next == NOBODY ? leader : next;
            case HELD_MEMBER -> pauses.heldMember(point);
        };
        pauses.isolate(isolated);
        if (schedule.atRelease() == PauseSchedule.Isolated.HELD_MEMBER) {
            keepFault(CANDIDACY);
        }
        pauses.release(point);
        keepFault(HEAD_START);
        pauses.release(PausePoint.QUORUM_CHECK);
        keepFault(HEAD_START);
        violations.addAll(events.violations());
        pauses.leaders().forEach((term, all) -> {
            if (all.size() > 1) {
                violations.add("term " + term + " has two leaders: " + all);
            }
        });
        // A member that has lost its disk does not count for the quorum.
        if (violations.isEmpty()
                && point.trigger != Trigger.LOST_DISK
                && awaitWrite(outageMax, 0, isolated) == NOBODY) {
            violations.add("two connected members of three serve nothing");
        }
    }

    /** Returns the leader of the last term, if that is after a term, when it has acknowledged a write. */
    private int awaitWrite(Duration patience, long afterTerm, int except) throws Exception {
        AtomicInteger last = new AtomicInteger();
        boolean wrote = within(patience, () -> {
            Map.Entry<Long, Set<String>> term = pauses.leaders().lastEntry();
            last.set(Integer.parseInt(term.getValue().iterator().next().substring(1)));
            return term.getKey() > afterTerm && last.get() != except && writes(last.get());
        });
        return wrote ? last.get() : NOBODY;
    }

    private boolean writes(int member) {
        try (RespClient client = members.connect(member, PROBE_MILLIS_MAX)) {
            // A shard that migrates can be frozen.
            return point.migrates() ? "OK".equals(client.call("SET", "probe", "elected")) : events.publish(client);
        } catch (IOException e) {
            return false;
        }
    }

    private void checkHistory() throws Exception {
        for (Future<?> each : tasks) {
            each.get();
        }
        if (point.migrates()) {
            Eventually.untilAskingRarely(() -> moveShard(1) && members.call(rival, "EXISTS", tag) instanceof Long);
        }
        violations.addAll(ClusterWorkload.verify(members, List.of(registers, events, jobs)));
        for (int i = 0; i < ClusterProcesses.COUNT; i++) {
            if (!members.get(i).process().isAlive()) {
                violations.add("n" + i + " has stopped:\n" + members.get(i).log());
            }
        }
    }

    /** Each member must have the acknowledged events itself, and must not have needed a repair. */
    private void checkCopies() {
        members.awaitVoters();
        for (int i = 0; i < ClusterProcesses.COUNT; i++) {
            int member = i;
            Eventually.untilAskingRarely(() -> request(
                    member,
                    (client, _) -> "OK".equals(client.call("READONLY")) && events.readAll(client),
                    new Random(0)));
            if (members.get(i).log().contains("damaged-")) {
                violations.add(
                        "n" + i + " has replaced its data:\n" + members.get(i).log());
            }
        }
        violations.addAll(events.violations());
    }

    private void startClients() {
        Random seeds = new Random(schedule.seed());
        for (int i = 0; i < ClusterProcesses.COUNT; i++) {
            int member = i;
            for (ClusterWorkload.Use use :
                    List.<ClusterWorkload.Use>of(registers::use, registers::read, events::use, jobs::use)) {
                Random random = new Random(seeds.nextLong());
                start(() -> repeat(member, use, random));
            }
        }
    }

    private void repeat(int member, ClusterWorkload.Use use, Random random) {
        ClusterWorkload.Use untilRefused = (client, _) -> {
            while (!over && use.use(client, random)) {
                LockSupport.parkNanos(random.nextLong(2 * CLIENT_PAUSE.toNanos()));
            }
            return over;
        };
        while (!over && !request(member, untilRefused, random)) {
            LockSupport.parkNanos(2 * CLIENT_PAUSE.toNanos());
        }
    }

    private boolean request(int member, ClusterWorkload.Use use, Random random) {
        try (RespClient client = members.connect(member, REPLY_MILLIS_MAX)) {
            return use.use(client, random);
        } catch (IOException e) {
            return false;
        }
    }

    private void start(Runnable task) {
        tasks.add(clients.submit(task));
    }

    /** Lets the present faults last. No check depends on the duration. */
    private static void keepFault(Duration duration) {
        long end = System.nanoTime() + duration.toNanos();
        Eventually.untilAskingRarely(() -> System.nanoTime() - end > 0);
    }

    private static boolean within(Duration patience, Callable<Boolean> condition) throws Exception {
        long end = System.nanoTime() + patience.toNanos();
        while (!condition.call()) {
            if (System.nanoTime() - end > 0) {
                return false;
            }
            LockSupport.parkNanos(CLIENT_PAUSE.toNanos() / 6);
        }
        return true;
    }
}
