package io.synap.server.simulation.window;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.synap.protocol.HashSlots;
import io.synap.protocol.state.ShardPlacement;
import io.synap.server.simulation.cluster.SimulatedNode;
import io.synap.server.simulation.fault.Deployment;
import io.synap.server.simulation.fault.RandomChoices;
import io.synap.server.simulation.invariant.ConvergenceCheck;
import io.synap.server.simulation.invariant.RuleCounts;
import io.synap.server.simulation.invariant.ServerProbe;
import io.synap.server.simulation.network.SimulatedNetwork;
import io.synap.server.simulation.runtime.SimulatedProcess;
import io.synap.server.simulation.runtime.Task;
import io.synap.server.simulation.window.WindowClient.Transport;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** One execution of a script: its shard, its clients, and the faults that it must heal. Confined to the simulation. */
final class Window {
    /** The cluster has taken another schedule than the script needs, which is no violation. */
    static final class MissedException extends Exception {
        MissedException(String state) {
            super("it has not reached " + state);
        }
    }

    /** The longest wait for a step of a script, which covers several elections. */
    private static final Duration STEP_TIMEOUT = Duration.ofSeconds(10);

    private static final Duration LIVENESS_BOUND = Duration.ofSeconds(90);
    private static final Duration RETRY_INTERVAL = Duration.ofMillis(250);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(2);

    /** A message that is delivered has its effect within this time. */
    private static final Duration EFFECT_TIME = Duration.ofMillis(150);

    private static final int TRANSFERS_MAX = 3;
    private static final int NAMES_TRIED_MAX = 1_000;

    final Deployment deployment;
    final SimulatedNetwork network;
    final RandomChoices random;
    final RuleCounts rules;
    final int shard;

    private final SimulatedProcess process = SimulatedProcess.current();
    private final int number;
    private final String keyPrefix;
    private final Deque<Closeable> healActions = new ArrayDeque<>();
    private final List<WindowClient> clients = new ArrayList<>();
    private final List<Thread> threads = new ArrayList<>();

    /** @param number distinguishes the keys of this window from those of the others */
    Window(Deployment deployment, RandomChoices random, RuleCounts rules, int shard, int number) {
        this.deployment = deployment;
        this.network = deployment.network();
        this.random = random;
        this.rules = rules;
        this.shard = shard;
        this.number = number;
        this.keyPrefix = Stream.iterate(0, tag -> tag + 1)
                        .map(tag -> "{w" + tag + "}")
                        .filter(tag -> HashSlots.shardOf(tag.getBytes(UTF_8)) == shard)
                        .findFirst()
                        .orElseThrow()
                + "window" + number + "-";
    }

    // --- The cluster ---

    /** Returns a leader that serves the shard. */
    SimulatedNode leader() throws MissedException {
        return findOwner().orElseThrow(() -> new MissedException("a leader that serves the shard"));
    }

    private Optional<SimulatedNode> findOwner() {
        return deployment.members().stream()
                .filter(node -> node.isLeader() && serves(node))
                .findFirst();
    }

    /** Returns the leader of the group that does not serve the shard. */
    SimulatedNode otherLeader() throws MissedException {
        return Optional.ofNullable(deployment.cluster().leader(3 - leader().group()))
                .orElseThrow(() -> new MissedException("a leader in the other group"));
    }

    /** Returns the other members of a node's group, in a random order. */
    List<SimulatedNode> peers(SimulatedNode node) {
        return random.shuffled(deployment.members(node.group()).stream()
                .filter(peer -> !peer.equals(node))
                .toList());
    }

    ServerProbe probe(SimulatedNode node) throws MissedException {
        return Optional.ofNullable(ServerProbe.of(node)).orElseThrow(() -> new MissedException("a server on " + node));
    }

    boolean serves(SimulatedNode node) {
        ServerProbe probe = ServerProbe.of(node);
        return probe != null && probe.shard(shard).isServed();
    }

    boolean hasState(SimulatedNode node, ShardPlacement.State state) {
        ServerProbe probe = ServerProbe.of(node);
        return probe != null && probe.shard(shard).placement().state() == state;
    }

    /** Runs the action once, at the instant at which the node executes this placement. The result tells whether it has run. */
    BooleanSupplier atPlacement(SimulatedNode node, ShardPlacement.State state, Runnable action)
            throws MissedException {
        AtomicBoolean armed = new AtomicBoolean(true);
        AtomicBoolean hasRun = new AtomicBoolean();
        onHeal(() -> armed.set(false));
        probe(node).data().onRoleOrPlacementChange(shard, () -> {
            if (armed.get() && hasState(node, state) && !hasRun.getAndSet(true)) {
                action.run();
            }
        });
        return hasRun::get;
    }

    /** Whether the lease of a leader will still be valid after the time that a message needs for its effect. */
    boolean holdsLease(SimulatedNode leader) {
        ServerProbe probe = ServerProbe.of(leader);
        return probe != null
                && leader.isLeader()
                && probe.leaseEndNanos() - leader.host().nanoTime() > EFFECT_TIME.toNanos();
    }

    // --- Time ---

    void require(String state, boolean isReached) throws MissedException {
        if (!isReached) {
            throw new MissedException(state);
        }
    }

    void await(String state, BooleanSupplier condition) throws InterruptedException, MissedException {
        long deadline = now() + STEP_TIMEOUT.toNanos();
        while (!condition.getAsBoolean()) {
            require(state, now() < deadline);
            Thread.sleep(POLL_INTERVAL);
        }
        trace("has reached " + state);
    }

    SimulatedNode awaitSuccessor(SimulatedNode former) throws InterruptedException, MissedException {
        List<SimulatedNode> peers = peers(former);
        await("a successor of " + former, () -> peers.stream().anyMatch(SimulatedNode::isLeader));
        return peers.stream().filter(SimulatedNode::isLeader).findFirst().orElseThrow();
    }

    /** Lets the messages that were sent or released take effect. */
    void awaitEffects() throws InterruptedException {
        Thread.sleep(EFFECT_TIME);
    }

    long now() {
        return deployment.simulator().now();
    }

    /** Repeats a step that must succeed in a cluster without faults. */
    private void retry(Supplier<String> problem, BooleanSupplier step) throws InterruptedException {
        long deadline = now() + LIVENESS_BOUND.toNanos();
        while (!step.getAsBoolean()) {
            if (now() > deadline) {
                throw new AssertionError("after " + LIVENESS_BOUND.toSeconds() + " s without faults, " + problem.get());
            }
            Thread.sleep(RETRY_INTERVAL);
        }
    }

    // --- Clients ---

    /** Returns a name in the window's shard. */
    String key(String name) {
        return keyPrefix + name;
    }

    /** Returns a name without a hash tag, in a shard that this node serves. */
    String nameServedBy(SimulatedNode node, String name) throws MissedException {
        ServerProbe probe = probe(node);
        return IntStream.range(0, NAMES_TRIED_MAX)
                .mapToObj(suffix -> "window" + number + "-" + name + "-" + suffix)
                .filter(each ->
                        probe.shard(HashSlots.shardOf(each.getBytes(UTF_8))).isServed())
                .findFirst()
                .orElseThrow(() -> new MissedException("a shard that " + node + " serves"));
    }

    WindowClient connect(SimulatedNode member, Transport... choices) throws MissedException {
        try {
            clients.add(new WindowClient(
                    deployment, member, random.oneOf(List.of(choices.length == 0 ? Transport.values() : choices))));
            return clients.getLast();
        } catch (IOException e) {
            throw new MissedException("a connection to " + member + ": " + e);
        }
    }

    /** Sends a command that the script needs to succeed. */
    void call(WindowClient client, String command) throws MissedException {
        Reply reply = client.call(command);
        require("a successful request: " + reply.text(), reply.succeeded());
    }

    /** Sends a command to the shard's leader. */
    void call(String command) throws MissedException {
        call(connect(leader(), Transport.HTTP), command);
    }

    /** Returns a command that sets a key to a value of this size. */
    static String setLarge(String key, int bytes) {
        return "SET " + key + " " + "x".repeat(bytes);
    }

    /** Sends a command on another thread. */
    CompletableFuture<Reply> start(WindowClient client, String command) {
        CompletableFuture<Reply> reply = new CompletableFuture<>();
        spawn(() -> reply.complete(client.call(command)));
        return reply;
    }

    /** Runs a task on the clients' host. It may be called on a server's thread. */
    void spawn(Task task) {
        threads.add(process.spawn("window client", task));
    }

    /** Repeats a read until the shard's leader answers it. */
    String read(String command) throws InterruptedException {
        Reply[] reply = {Reply.failure("no leader serves shard " + shard)};
        retry(() -> command + " still fails: " + reply[0].text(), () -> {
            findOwner().ifPresent(owner -> reply[0] = callOnce(owner, command));
            return reply[0].succeeded();
        });
        return reply[0].text();
    }

    private Reply callOnce(SimulatedNode member, String command) {
        try (WindowClient client = new WindowClient(deployment, member, Transport.HTTP)) {
            return client.call(command);
        } catch (IOException e) {
            return Reply.failure(e);
        }
    }

    /** Fails the run unless a read returns the value. */
    void expect(String command, String value, String violation) throws InterruptedException {
        check(command, read(command), value, violation);
    }

    /** Fails the run if a request has succeeded with another value. It may have failed, or still wait. */
    void expectIfAnswered(CompletableFuture<Reply> reply, String value, String violation) {
        if (reply.isDone() && reply.join().succeeded()) {
            check("a request", reply.join().text(), value, violation);
        }
    }

    private static void check(String request, String actual, String expected, String violation) {
        if (!actual.equals(expected)) {
            throw new AssertionError(violation + ": " + request + " returns " + actual + " instead of " + expected);
        }
    }

    // --- The operator ---

    /** Asks for a migration of the shard on another thread. */
    void startMove(SimulatedNode source) {
        deployment.workloads().burst(EFFECT_TIME);
        spawn(() -> {
            var _ = deployment
                    .admin()
                    .post(source, "move", "{'shard':" + shard + ",'group':" + (3 - source.group()) + "}");
        });
    }

    void move() throws InterruptedException, MissedException {
        SimulatedNode source = leader();
        startMove(source);
        await("the end of the migration", () -> hasState(source, ShardPlacement.State.AWAY));
    }

    /** Asks a leader for a transfer, on another thread. */
    void startTransfer(SimulatedNode leader, SimulatedNode successor) {
        spawn(() -> transfer(leader, successor));
    }

    private void transfer(SimulatedNode leader, SimulatedNode successor) {
        deployment.workloads().burst(EFFECT_TIME);
        var _ = deployment.admin().post(leader, "drain", "{'to':'" + successor + "'}");
    }

    /** Makes a member of the shard's group its leader, so that reads show the data of that member. */
    void elect(SimulatedNode member) throws InterruptedException, MissedException {
        // The first transfer to a member that has lost power fails on a half-open connection.
        for (int attempt = 0; !member.isLeader(); attempt++) {
            require("the leadership of " + member, attempt < TRANSFERS_MAX);
            transfer(leader(), member);
            await("a leader", () -> findOwner().isPresent());
        }
    }

    /** Makes a leader the only voter of its group. The other members join it with empty disks when the window heals. */
    void removePeers(SimulatedNode leader) throws MissedException {
        for (SimulatedNode peer : peers(leader)) {
            peer.tolerateFailures(
                    failure -> String.valueOf(failure.getMessage()).contains("was removed from the"));
            require("the removal of " + peer, deployment.admin().post(leader, "remove", "{'node':'" + peer + "'}"));
            crash(peer, /* powerCut= */ true);
            peer.disk().wipe();
            peer.tolerateFailures(_ -> false);
        }
    }

    // --- Faults ---

    /** Pauses a node's process while the task runs. */
    void pause(SimulatedNode node, Task meanwhile) throws Exception {
        trace(node + " is paused");
        Closeable declaration = deployment.workloads().processPaused(node.host());
        node.pause();
        try (declaration) {
            meanwhile.run();
        } finally {
            node.process().resume();
        }
    }

    /** Adds a fault that {@link #heal} ends, and returns it. */
    <T extends Closeable> T inject(T fault) {
        onHeal(fault);
        return fault;
    }

    void onHeal(Closeable action) {
        healActions.push(action);
    }

    /** Loses all traffic between a node and the rest of its group. */
    void isolate(SimulatedNode node) {
        trace(node + " is isolated from its group");
        deployment.workloads().burst(EFFECT_TIME);
        for (SimulatedNode peer : peers(node)) {
            onHeal(network.block(node.host(), peer.host(), _ -> true));
            onHeal(network.block(peer.host(), node.host(), _ -> true));
        }
    }

    /**
     * Makes some nodes appear dead to the others, which causes an early election. Returns the handles that deliver the data in flight
     * to those nodes.
     */
    List<SimulatedNetwork.Handle> raiseFirewall(List<SimulatedNode> victims, List<SimulatedNode> others) {
        trace("a firewall separates " + victims + " from " + others);
        deployment.workloads().burst(EFFECT_TIME);
        List<SimulatedNetwork.Handle> dataInFlight = new ArrayList<>();
        for (SimulatedNode victim : victims) {
            for (SimulatedNode other : others) {
                onHeal(network.refuse(other.host(), victim.host(), _ -> true));
                onHeal(network.refuse(victim.host(), other.host(), _ -> true));
                dataInFlight.add(inject(network.resetOneSide(other.host(), victim.host(), _ -> true)));
            }
        }
        return dataInFlight;
    }

    /** Gives each fsync in a group between half of this latency and all of it. */
    void slowDisks(int group, Duration latency) {
        for (SimulatedNode node : deployment.members(group)) {
            node.disk().setLatency(latency.dividedBy(2), latency);
            onHeal(node.disk()::resetLatency);
        }
    }

    /** Stops a node until the window heals. */
    void crash(SimulatedNode node, boolean powerCut) {
        trace(node + (powerCut ? " loses power" : " is killed"));
        node.crash(powerCut);
        onHeal(node::start);
    }

    /** Ends all faults, and waits until every member is an up-to-date voter. */
    void heal() throws IOException, InterruptedException {
        while (!healActions.isEmpty()) {
            healActions.pop().close();
        }
        network.retransmitNow();
        new ConvergenceCheck(deployment).awaitRecovered();
        for (int group : List.of(1, 2)) {
            retry(
                    () -> "a member of group " + group + " is no up-to-date voter",
                    () -> deployment.fetchVotersIfHealthy(group).size()
                            == deployment.members(group).size());
        }
    }

    /** Closes the clients, and heals. */
    void finish() throws IOException, InterruptedException {
        clients.forEach(WindowClient::close);
        heal();
        for (Thread thread : threads) {
            thread.join();
        }
    }

    void trace(String message) {
        deployment.simulator().trace("window", message);
    }
}
