package io.synap.server.simulation.workload;

import io.synap.server.simulation.network.SimulatedNetwork;
import io.synap.server.simulation.runtime.SimulatedHost;
import io.synap.server.simulation.runtime.SimulatedProcess;
import io.synap.server.simulation.runtime.Simulator;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/** The threads, pacing, names and liveness bound that all workloads of a run share. Confined to simulated threads. */
final class WorkloadContext {
    /** Without faults, every request must be answered within this time. It covers several ten-second timeouts in a row. */
    private static final Duration LIVENESS_BOUND = Duration.ofSeconds(45);

    private static final int CLIENT_HOSTS = 3;
    private static final double REQUESTS_PER_SECOND = 8;
    private static final int QUIET_SLOWDOWN = 8;

    /** One iteration of a client thread. */
    interface Step {
        void run() throws InterruptedException;
    }

    final Simulator simulator;
    final SimulatedNetwork network;
    final RandomGenerator random;
    final int groups;
    final MemberSessionExpiry sessions;

    /** Every name has one of these hash tags, so that a migration of their shards affects many requests. */
    final List<String> hashTags = new ArrayList<>();

    final List<SimulatedProcess> processes = new ArrayList<>();
    final Set<ClusterClient> clients = new LinkedHashSet<>();
    final Map<String, Integer> counts = new TreeMap<>();

    private final Supplier<List<SimulatedHost>> servers;
    private final Set<String> runningClients = new TreeSet<>();
    private final Set<String> runningSubscribers = new TreeSet<>();
    private CountDownLatch nextBurst = new CountDownLatch(1);
    private CountDownLatch nextProbe = new CountDownLatch(1);
    private long burstEnd;
    private long faultsEnd = Request.NEVER;
    private long lastTimestamp;
    private long lastId;
    private long requestCount;
    private boolean stopping;
    private boolean verified;

    WorkloadContext(Simulator simulator, SimulatedNetwork network, Supplier<List<SimulatedHost>> servers, int groups) {
        this.simulator = simulator;
        this.network = network;
        this.servers = servers;
        this.groups = groups;
        random = simulator.random("workloads");
        sessions = new MemberSessionExpiry(simulator::now, groups);
        for (int i = 1; i <= CLIENT_HOSTS; i++) {
            processes.add(simulator.addHost("client" + i, "10.0.200." + i).startProcess());
        }
        for (int i = random.nextInt(2, 6); i > 0; i--) {
            hashTags.add("{t" + random.nextInt(1000) + "}");
        }
    }

    /** Returns the virtual time, made strictly increasing so that it orders the observations of one instant. */
    long timestamp() {
        lastTimestamp = Math.max(lastTimestamp + 1, simulator.now());
        return lastTimestamp;
    }

    long nextId() {
        return ++lastId;
    }

    String newName(String kind) {
        return pick(hashTags) + kind + nextId();
    }

    <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    boolean oneIn(int cases) {
        return random.nextInt(cases) == 0;
    }

    /** Returns the addresses of the current members. */
    List<String> members() {
        return servers.get().stream().map(SimulatedHost::address).toList();
    }

    void count(String what) {
        counts.merge(what, 1, Integer::sum);
    }

    Request newRequest(String client, Command command) {
        requestCount++;
        return new Request(client, command, timestamp());
    }

    /** Runs a task on a client host. The final checks wait for its end. */
    void spawn(String name, Step task) {
        spawn(runningClients, name, task);
    }

    private void spawn(Set<String> running, String name, Step task) {
        running.add(name);
        var _ = pick(processes).spawn(name, () -> {
            task.run();
            running.remove(name);
        });
    }

    /** Repeats a step until the clients stop, with pauses of about {@code burstMillis} during a burst. */
    void repeat(String name, int burstMillis, Step step) {
        spawn(name, () -> {
            for (pause(burstMillis); !stopping; pause(burstMillis)) {
                // Every burst wakes the client, so longer pauses alone cannot keep the budget.
                if (random.nextDouble(slowdown()) < 1.5) {
                    step.run();
                }
            }
        });
    }

    /** Repeats a step at each {@link #signalProbe}, and at least every {@code pauseMillisMax}, until the clients stop. */
    void repeatAtProbes(String name, int pauseMillisMax, Step step) {
        spawn(name, () -> {
            while (!stopping) {
                step.run();
                var _ = nextProbe.await(random.nextInt(pauseMillisMax), TimeUnit.MILLISECONDS);
            }
        });
    }

    void signalProbe() {
        nextProbe.countDown();
        nextProbe = new CountDownLatch(stopping ? 0 : 1);
    }

    /** Repeats a step until the final checks have ended. */
    void repeatUntilVerified(String name, Step step) {
        spawn(runningSubscribers, name, () -> {
            while (!verified) {
                step.run();
                Thread.sleep(random.nextInt(1, oneIn(2) ? 300 : 3000));
            }
        });
    }

    /** Returns a factor that grows while the run is above its average request rate. */
    private double slowdown() {
        double usedBudget = requestCount / (REQUESTS_PER_SECOND * (10 + simulator.now() / 1e9));
        return Math.clamp(Math.pow(usedBudget, 4), 0.5, 4);
    }

    /** Pauses are longer between bursts. */
    private void pause(int burstMillis) throws InterruptedException {
        long nanos = (long) (random.nextDouble(2e6) * burstMillis * slowdown());
        if (simulator.now() < burstEnd) {
            TimeUnit.NANOSECONDS.sleep(nanos);
        } else if (nextBurst.await(nanos * QUIET_SLOWDOWN, TimeUnit.NANOSECONDS)) {
            // The client acts within the burst, however short that is.
            TimeUnit.NANOSECONDS.sleep(random.nextLong(1 + Math.clamp(burstEnd - simulator.now(), 0, nanos)));
        }
    }

    void burst(Duration duration) {
        burstEnd = Math.max(burstEnd, simulator.now() + duration.toNanos());
        nextBurst.countDown();
        nextBurst = new CountDownLatch(stopping ? 0 : 1);
    }

    void setFaultsActive(boolean active) {
        faultsEnd = active ? Request.NEVER : Math.min(faultsEnd, simulator.now());
    }

    /** Fails if something has been outstanding for the liveness bound since {@code since} and the end of the faults. */
    void requireProgress(long since, Supplier<String> problem) {
        if (simulator.now() - Math.max(since, faultsEnd) > LIVENESS_BOUND.toNanos()) {
            throw new AssertionError("after " + LIVENESS_BOUND.toSeconds() + " s without faults, " + problem.get());
        }
    }

    void await(BooleanSupplier condition, Supplier<String> problem) throws InterruptedException {
        long since = simulator.now();
        while (!condition.getAsBoolean()) {
            requireProgress(since, problem);
            Thread.sleep(250);
        }
    }

    boolean isStopping() {
        return stopping;
    }

    boolean isVerified() {
        return verified;
    }

    void stopClients() throws InterruptedException {
        stopping = true;
        signalProbe();
        nextBurst.countDown();
        awaitClients();
    }

    /** This needs no timeout, because each client checks the liveness bound of its own requests. */
    void awaitClients() throws InterruptedException {
        while (!runningClients.isEmpty()) {
            Thread.sleep(100);
        }
    }

    void stopSubscribers() throws InterruptedException {
        verified = true;
        await(runningSubscribers::isEmpty, () -> "these subscribers have not stopped: " + runningSubscribers);
    }
}
