package io.synap.server.process.linearizability;

import io.synap.server.Eventually;
import io.synap.server.process.ClusterProcesses;
import io.synap.server.process.NetworkNamespaces;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Injects faults into a cluster, one kind after the other. Confined to one thread. */
final class ClusterFaultInjector {
    @FunctionalInterface
    private interface Fault {
        /** Ends when the cluster can recover. */
        void happen() throws Exception;
    }

    @FunctionalInterface
    private interface Cut {
        /** Whether what one member sends to another one is lost when the fault happens to a third or one of these. */
        boolean loses(int victim, int from, int to);
    }

    private static final Logger LOG = LoggerFactory.getLogger(ClusterFaultInjector.class);
    /** Longer than it takes to elect another leader, so that two of them are asked at the same time. */
    private static final int FAULT_MILLIS_MIN = 2_500;

    private static final int FAULT_MILLIS_MAX = 5_000;
    private static final int REST_MILLIS_MAX = 2_000;
    /** For how long a member that was paused is still cut off. */
    private static final int SURPRISE_MILLIS = 500;

    /** A clock is set by up to nine hours. */
    private static final int STEP_DOUBLINGS_MAX = 15;

    private static final long STOP_SECONDS_MAX = 60;

    private final ClusterProcesses members;
    private final List<AdjustableWallClock> clocks;
    private final Random random;
    private final List<Fault> faults = new ArrayList<>();

    /**
     * @param hosts null if the members have none, so that their network cannot be cut
     * @param clocks those of the members. Without them the test is short: no clock is set, and no member loses its data or is
     *     removed
     */
    ClusterFaultInjector(
            ClusterProcesses members,
            @Nullable NetworkNamespaces hosts,
            List<AdjustableWallClock> clocks,
            Random random) {
        this.members = members;
        this.clocks = clocks;
        this.random = random;
        faults.addAll(List.of(this::kill, this::killAll, this::pause, this::drain));
        if (!clocks.isEmpty()) {
            faults.addAll(List.of(this::wipe, this::flip, this::replace, this::setClock, this::restartWithOtherClock));
        }
        if (hosts != null) {
            faults.addAll(List.of(
                    () -> cut(hosts, "reaches nobody", (it, from, to) -> from == it || to == it),
                    () -> cut(hosts, "is not heard", (it, from, to) -> from == it),
                    () -> cut(hosts, "hears nobody", (it, from, to) -> to == it),
                    () -> cut(
                            hosts,
                            "and another one only reach the third",
                            (it, from, to) -> from != next(it) && to != next(it)),
                    () -> cut(hosts, "and all others reach nobody", (it, from, to) -> true)));
        }
    }

    private static int next(int member) {
        return (member + 1) % ClusterProcesses.COUNT;
    }

    /** Lets all kinds of faults happen in a random order, again and again; returns how many there were. */
    int disturb(long seconds) throws Exception {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
        // This finds most mistakes, so it happens in short tests too.
        pause(members.awaitLeader());
        int happened = 1;
        while (true) {
            Collections.shuffle(faults, random);
            for (Fault each : faults) {
                if (System.nanoTime() - end > 0) {
                    return happened;
                }
                each.happen();
                happened++;
                sleep(random.nextInt(REST_MILLIS_MAX));
            }
        }
    }

    /** Most faults happen to the leader. */
    private int victim(String fault) {
        int victim = random.nextInt(4) == 0 ? random.nextInt(ClusterProcesses.COUNT) : members.awaitLeader();
        LOG.info("n{} {}", victim, fault);
        return victim;
    }

    private void kill() {
        int victim = victim("is killed");
        members.get(victim).kill();
        sleep(random.nextInt(FAULT_MILLIS_MAX));
        members.start(victim);
    }

    private void drain() {
        drain(victim("is drained"));
    }

    private void drain(int victim) {
        var _ = members.http(next(victim), "POST", "/cluster/drain", "{\"node\":\"n" + victim + "\"}");
    }

    private void wipe() throws IOException {
        int victim = killAlone("loses its disk");
        members.wipe(victim);
        members.awaitVoters();
    }

    private void flip() throws IOException {
        int victim = killAlone("has a flipped bit");
        try {
            members.damage(victim, random.nextBoolean() ? "log_" : "log-", 20 + random.nextInt(5_000));
        } catch (NoSuchElementException e) {
            LOG.info("n{} has written too little since its full sync, so it only restarts", victim);
        }
        members.write("ready", "without n" + victim);
        members.awaitVoters();
    }

    private void replace() throws IOException, InterruptedException {
        members.awaitVoters();
        int victim = victim("is removed, and added again without data");
        String name = "\"n" + victim + '"';
        // The reply is lost if the leader changes meanwhile.
        Eventually.until(() -> {
            var _ = members.http(next(victim), "POST", "/cluster/remove", "{\"node\":" + name + "}");
            String status = members.status(next(victim));
            return status.startsWith("200 ") && !status.contains(name);
        });
        if (!members.get(victim).process().waitFor(STOP_SECONDS_MAX, TimeUnit.SECONDS)) {
            throw new AssertionError("n" + victim + " was removed, and does not stop");
        }
        members.wipe(victim);
        members.awaitVoters();
    }

    private void setClock() {
        int victim = victim("gets another time");
        step(victim);
        last();
        // Its successor has another clock.
        drain(victim);
    }

    private void restartWithOtherClock() throws IOException {
        boolean reboots = random.nextBoolean();
        int victim = killAlone(reboots ? "reboots with another time" : "restarts with another time");
        step(victim);
        if (reboots) {
            clocks.get(victim).reboot();
        }
        if (random.nextBoolean()) {
            // So it can be elected before it has heard a leader.
            killAll();
        } else {
            members.start(victim);
        }
    }

    private void step(int victim) {
        long millis = (long) (1_000 * Math.pow(2, random.nextDouble(STEP_DOUBLINGS_MAX)));
        Duration step = Duration.ofMillis(random.nextBoolean() ? millis : -millis);
        LOG.info("the clock of n{} is set by {}", victim, step);
        clocks.get(victim).step(step);
    }

    /** The cluster survives the loss of one disk only while the other members have theirs and run. */
    private int killAlone(String fault) {
        members.awaitVoters();
        int victim = victim(fault);
        members.get(victim).kill();
        return victim;
    }

    private void killAll() {
        LOG.info("all are killed");
        for (int i = 0; i < ClusterProcesses.COUNT; i++) {
            members.get(i).kill();
        }
        members.startAll();
    }

    private void pause() throws IOException, InterruptedException {
        int victim = victim("is paused");
        pause(victim);
    }

    /** The clients that wait for the member are answered before it knows that time has passed. */
    private void pause(int victim) throws IOException, InterruptedException {
        members.get(victim).pause();
        last();
        members.get(victim).resume();
    }

    private void cut(NetworkNamespaces hosts, String fault, Cut cut) throws IOException, InterruptedException {
        int victim = victim(fault);
        for (int from = 0; from < ClusterProcesses.COUNT; from++) {
            for (int to = 0; to < ClusterProcesses.COUNT; to++) {
                if (from != to && cut.loses(victim, from, to)) {
                    hosts.cut(from, to);
                }
            }
        }
        if (random.nextBoolean()) {
            pause(victim);
            sleep(SURPRISE_MILLIS);
        } else {
            last();
        }
        hosts.heal();
    }

    private void last() {
        sleep(random.nextInt(FAULT_MILLIS_MIN, FAULT_MILLIS_MAX));
    }

    private static void sleep(long millis) {
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(millis));
    }
}
