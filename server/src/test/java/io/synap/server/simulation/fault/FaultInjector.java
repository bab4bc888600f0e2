package io.synap.server.simulation.fault;

import io.synap.engine.Shard;
import io.synap.protocol.state.ShardPlacement;
import io.synap.server.core.node.DataNode;
import io.synap.server.lifecycle.ServerInternals;
import io.synap.server.simulation.cluster.SimulatedNode;
import io.synap.server.simulation.runtime.SimulatedHost;
import io.synap.server.simulation.runtime.SimulatedProcess;
import io.synap.server.simulation.runtime.Simulator;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Decides when faults begin. Confined to the simulation. Each fault runs on its own thread, and has one of three causes:
 *
 * <ul>
 *   <li>An <em>episode</em> is a burst of requests, a few overlapping faults around a leader, and a calm period for recovery.
 *   <li>A <em>trigger</em> is a server start, a role change or a migration step. The states that follow last only milliseconds, so
 *       faults at random times would seldom hit them.
 *   <li>A <em>directed fault</em> attacks one guarantee, after the other faults have healed. Every seed takes all their
 *       kinds in turn, because random faults seldom produce such a schedule and often hide its effect.
 * </ul>
 */
public final class FaultInjector {
    private static final int CONCURRENT_FAULTS_MAX = 4;

    /** Faults cause elections, which trigger faults. This limit for each episode lets the cluster recover. */
    private static final int TRIGGERED_FAULTS_MAX = 2;

    private static final List<FaultKind> DIRECTED_KINDS = List.of(
            FaultKind.DEPOSED_LEADER,
            FaultKind.LATE_ACKNOWLEDGEMENTS,
            FaultKind.LOST_REPLIES,
            FaultKind.LATE_REQUESTS,
            FaultKind.LOST_MEMBER,
            FaultKind.REPLICATION_LAG);
    private static final Duration DIRECTED_INTERVAL = Duration.ofSeconds(18);

    // Above these average rates the cluster seldom serves, so the clients observe little.
    private static final double FAULTS_PER_SECOND_MAX = 0.3;
    private static final double SERVER_STARTS_PER_SECOND_MAX = 0.09;

    /** The rates are averaged as if the run had begun this much earlier, which allows a first series of faults. */
    private static final double RATE_CREDIT_SECONDS = 25;

    private static final Duration BURST = Duration.ofMillis(500);
    private static final Duration HEAL_TIMEOUT = Duration.ofMinutes(3);

    private final Deployment deployment;
    private final Simulator simulator;
    private final SimulatedProcess process = SimulatedProcess.current();
    private final RandomChoices random;
    private final FaultProfile profile;
    private final List<CountDownLatch> activeFaults = new ArrayList<>();
    private final List<FaultKind> nextDirectedKinds = new ArrayList<>();
    private int directedCount;
    private int serverStarts;
    private int remainingTriggers;
    private int count;
    private boolean started;

    /** The injector must be created before the servers start. */
    public FaultInjector(Deployment deployment) {
        this.deployment = deployment;
        this.simulator = deployment.simulator();
        this.random = new RandomChoices(simulator.random("faults"));
        this.profile = FaultProfile.draw(random);
        deployment.cluster().onServerStarted((node, server) -> installTriggers(node, ServerInternals.node(server)));
    }

    /** Injects faults for the given time, and returns when all have healed. */
    public void injectFor(Duration faultTime) throws InterruptedException {
        simulator.trace("fault", profile.toString());
        started = true;
        serverStarts = 0;
        simulator.schedule(faultTime.toNanos(), deployment::endFaultPhase);
        List<SimulatedHost> hosts = Deployment.hosts(deployment.cluster().nodes());
        hosts.forEach(host -> host.setClockRate(1 + profile.clockDrift() * random.oneOf(List.of(-1, 0, 1))));
        while (deployment.isFaultPhase()) {
            deployment.sleep(random.millis(500, profile.calmMillisMax()));
            if (simulator.now() > directedCount * DIRECTED_INTERVAL.toNanos()) {
                runDirectedFault();
            } else if (isWithinRates()) {
                runEpisode();
            }
        }
        hosts.forEach(host -> host.setClockRate(1));
        awaitHealed();
    }

    public int count() {
        return count;
    }

    private boolean isWithinRates() {
        double seconds = RATE_CREDIT_SECONDS + simulator.now() / 1e9;
        // The operator causes starts too, so they only halve the rate of faults.
        double share = serverStarts < SERVER_STARTS_PER_SECOND_MAX * seconds ? 1 : 0.5;
        return count < share * FAULTS_PER_SECOND_MAX * seconds;
    }

    private void runDirectedFault() throws InterruptedException {
        remainingTriggers = 0;
        awaitHealed();
        deployment.network().retransmitNow();
        deployment.sleep(BURST);
        SimulatedNode leader =
                deployment.cluster().leader(random.oneOf(deployment.members()).group());
        if (leader != null) {
            if (nextDirectedKinds.isEmpty()) {
                nextDirectedKinds.addAll(random.shuffled(DIRECTED_KINDS));
            }
            directedCount++;
            begin(nextDirectedKinds.removeLast(), leader, random.millis(700, 2_500));
            awaitHealed();
        }
    }

    private void runEpisode() throws InterruptedException {
        SimulatedNode member = random.oneOf(deployment.members());
        // Most episodes wait for a running election, because a group without a leader executes no requests.
        while (deployment.cluster().leader(member.group()) == null && random.chance(0.9)) {
            deployment.sleep(BURST);
        }
        remainingTriggers = TRIGGERED_FAULTS_MAX;
        deployment.workloads().burst(BURST);
        deployment.sleep(random.millis(30, 300));
        do {
            inject(Objects.requireNonNullElse(deployment.cluster().leader(member.group()), member));
            deployment.sleep(random.millis(5, 2_000));
        } while (random.chance(profile.overlapChance()));
        if (!random.chance(profile.overlapChance())) {
            awaitHealed();
        }
    }

    private void awaitHealed() throws InterruptedException {
        for (CountDownLatch healed : List.copyOf(activeFaults)) {
            if (!healed.await(HEAL_TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
                throw new AssertionError("a graceful shutdown or another fault has not ended within " + HEAL_TIMEOUT);
            }
        }
    }

    private void installTriggers(SimulatedNode node, DataNode data) {
        serverStarts++;
        trigger(node);
        data.onRoleChange(() -> {
            deployment.workloads().burst(BURST);
            trigger(node);
        });
        for (int index : deployment.workloads().shardsInUse()) {
            Shard shard = data.engine().shard(index);
            long[] lastStep = {shard.lastMigrationSequence()};
            data.onRoleOrPlacementChange(index, () -> {
                if (node.isLeader() && shard.lastMigrationSequence() != lastStep[0]) {
                    onMigrationStep(node, shard.placement());
                }
                lastStep[0] = shard.lastMigrationSequence();
            });
        }
    }

    /** A late RPC causes no election, so it does not count against the limit of triggered faults. */
    private void onMigrationStep(SimulatedNode leader, ShardPlacement placement) {
        trigger(leader);
        if (placement.state() != ShardPlacement.State.AWAY && random.chance(profile.lateRpcChance())) {
            simulator.schedule(random.millis(0.1, 8).toNanos(), () -> inject(FaultKind.LATE_RPC, leader));
        }
    }

    private void trigger(SimulatedNode node) {
        deployment.signalTransition();
        if (remainingTriggers > 0 && random.chance(profile.triggerChance())) {
            remainingTriggers--;
            Duration delay = random.chance(0.7) ? random.millis(0.05, 20) : random.millis(20, 1_000);
            simulator.schedule(delay.toNanos(), () -> inject(node));
        }
    }

    private void inject(SimulatedNode focus) {
        inject(random.oneOf(profile.kinds()), focus);
    }

    private void inject(FaultKind kind, SimulatedNode focus) {
        if (isWithinRates()) {
            begin(kind, focus, profile.drawDuration(random));
        }
    }

    private void begin(FaultKind kind, SimulatedNode focus, Duration duration) {
        if (!started || !deployment.isFaultPhase() || activeFaults.size() == CONCURRENT_FAULTS_MAX) {
            return;
        }
        count++;
        String name = "#" + count + " " + kind;
        CountDownLatch healed = new CountDownLatch(1);
        activeFaults.add(healed);
        process.spawn(name, () -> {
            try (Fault fault = new Fault(deployment, random, name, focus, duration)) {
                kind.script(fault).run();
            }
            activeFaults.remove(healed);
            healed.countDown();
        });
    }
}
