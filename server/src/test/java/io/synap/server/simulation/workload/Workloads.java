package io.synap.server.simulation.workload;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.synap.protocol.HashSlots;
import io.synap.server.simulation.network.SimulatedNetwork;
import io.synap.server.simulation.runtime.SimulatedHost;
import io.synap.server.simulation.runtime.SimulatedProcess;
import io.synap.server.simulation.runtime.Simulator;
import java.io.Closeable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.function.Supplier;

/**
 * The clients of one simulation run, in a mix that the seed chooses. Confined to simulated threads; the methods that do
 * not block can also be called from simulator events. A violation ends the run with an {@link AssertionError}.
 */
public final class Workloads {
    private final WorkloadContext context;
    private final InterruptedWriteWorkload interruptedWrites;
    private final List<Workload> workloads = new ArrayList<>();

    /** @param servers returns the current members of all shard groups, including those that are down */
    public Workloads(Simulator simulator, SimulatedNetwork network, Supplier<List<SimulatedHost>> servers, int groups) {
        context = new WorkloadContext(simulator, network, servers, groups);
        interruptedWrites = new InterruptedWriteWorkload(context);
        int mix = simulator.random("shared state").nextInt(8);
        if (mix < 3) {
            for (SharedStateWorkload.Kind kind : SharedStateWorkload.Kind.values()) {
                workloads.add(new SharedStateWorkload(context, kind));
            }
        }
        if (mix == 0) {
            // A flush would delete the keys of the other workloads.
            workloads.add(new FlushWorkload(context));
            return;
        }
        workloads.addAll(List.of(
                interruptedWrites,
                new OvertakenAttemptWorkload(context),
                new StaleReadWorkload(context),
                new AbandonedWaitWorkload(context),
                new LateRequestWorkload(context)));
        // The remaining workloads share one request budget, so each is more intense in a run that omits others.
        KeyWorkload.Type requiredType = context.pick(List.of(KeyWorkload.Type.values()));
        for (KeyWorkload.Type type : KeyWorkload.Type.values()) {
            include(type == requiredType ? 100 : 25, () -> new KeyWorkload(context, type));
        }

        include(45, () -> new QueueWorkload(context));
        include(60, () -> new EventWorkload(context, EventWorkload.Source.ROOM));
        include(30, () -> new EventWorkload(context, EventWorkload.Source.WATCH));
        include(30, () -> new PubSubWorkload(context));
    }

    /** Whether the clients flush all keys, including those of other writers. */
    public boolean flushes() {
        return workloads.stream().anyMatch(FlushWorkload.class::isInstance);
    }

    private void include(int percent, Supplier<Workload> workload) {
        if (context.random.nextInt(100) < percent) {
            workloads.add(workload.get());
        }
    }

    public List<SimulatedHost> clientHosts() {
        return context.processes.stream().map(SimulatedProcess::host).toList();
    }

    /** Returns the shards of all keys, queues and rooms of this run. */
    public List<Integer> shardsInUse() {
        return context.hashTags.stream()
                .map(tag -> HashSlots.shardOf(tag.getBytes(UTF_8)))
                .distinct()
                .toList();
    }

    /** Starts the clients, and blocks until their queues and rooms exist. No fault may have begun. */
    public void start() throws InterruptedException {
        context.simulator.trace(
                "workloads", workloads + " with the hash tags " + context.hashTags + " in the shards " + shardsInUse());
        context.setFaultsActive(false);
        for (Workload workload : workloads) {
            workload.start();
        }
        context.setFaultsActive(true);
    }

    /** Wakes the clients, and raises their request rate for this time. */
    public void burst(Duration duration) {
        context.burst(duration);
    }

    /**
     * Prepares writes of each kind on a member, and blocks briefly meanwhile. The caller must run the result, which sends
     * them, as soon as it has cut the member's links.
     *
     * @param shards the shards to prefer
     * @param readsAtOnce whether a read on the same member follows each write
     */
    public Runnable prepareProbe(SimulatedHost member, IntPredicate shards, boolean readsAtOnce)
            throws InterruptedException {
        if (!workloads.contains(interruptedWrites)) {
            return () -> {};
        }
        List<String> tags = context.hashTags.stream()
                .filter(tag -> shards.test(HashSlots.shardOf(tag.getBytes(UTF_8))))
                .toList();
        // The operator may just have removed the member.
        int memberIndex = Math.max(0, context.members().indexOf(member.address()));
        context.signalProbe();
        Runnable sendWrites =
                interruptedWrites.prepare(memberIndex, tags.isEmpty() ? context.hashTags : tags, readsAtOnce);
        return () -> {
            sendWrites.run();
            context.signalProbe();
        };
    }

    /** Declares that a member can send nothing to any other server until the result is closed, so its sessions expire. */
    public Closeable memberCutOff(SimulatedHost member) {
        return context.sessions.cutOff(member.address());
    }

    /** Declares that a server is paused until the result is closed, so it does not expire the sessions of others. */
    public Closeable processPaused(SimulatedHost server) {
        return context.sessions.paused(server.address());
    }

    /** A former leader forwards the waits of other members in its own session, which outlasts a power cut. */
    public void formerLeaderSwitchedOff() {
        context.sessions.restartTimeouts();
    }

    /** Declares that all faults are healed and all members run. From now on, each request must be answered in time. */
    public void onFaultsEnded() {
        context.setFaultsActive(false);
    }

    /** Waits for the outstanding requests, checks the final state, and closes all connections. */
    public void stopAndCheck() throws InterruptedException {
        onFaultsEnded();
        context.stopClients();
        context.simulator.trace("workloads", "the final checks begin");
        for (int member = 0; member < context.members().size(); member++) {
            for (ClusterClient.Transport transport : ClusterClient.Transport.values()) {
                ClusterClient client = new ClusterClient(context, "fresh")
                        .over(transport)
                        .pinnedTo(member)
                        .patient();
                context.spawn(client.name, () -> checkAvailability(client));
            }
        }
        context.awaitClients();
        workloads.forEach(workload -> context.spawn(workload.toString(), workload::verify));
        context.awaitClients();
        context.stopSubscribers();
        // The connections that have survived the faults must work too.
        for (ClusterClient client : List.copyOf(context.clients)) {
            context.spawn(client.name, () -> checkAvailability(client));
        }
        context.awaitClients();
    }

    private void checkAvailability(ClusterClient client) throws InterruptedException {
        var _ = client.callUntilSuccess(
                KeyOperation.set(context.newName("final"), "1").command());
        client.close();
    }

    /** Returns one line with the mix and the numbers of outcomes. */
    public String summary() {
        return workloads + " " + context.counts;
    }
}
