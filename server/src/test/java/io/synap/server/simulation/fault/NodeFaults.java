package io.synap.server.simulation.fault;

import io.synap.server.simulation.cluster.SimulatedNode;
import io.synap.server.simulation.runtime.SimulatedHost;
import java.time.Duration;
import java.util.List;

/** The scripts of process, disk and clock faults. Confined to the fault's thread. */
final class NodeFaults {
    private final Fault fault;
    private final Deployment deployment;
    private final RandomChoices random;

    NodeFaults(Fault fault) {
        this.fault = fault;
        this.deployment = fault.deployment();
        this.random = fault.random();
    }

    void pause() throws InterruptedException {
        SimulatedNode victim = fault.drawVictim();
        if (tryControl(victim)) {
            fault.onHeal(deployment.workloads().processPaused(victim.host()));
            fault.onHeal(deployment.workloads().memberCutOff(victim.host()));
            victim.pause();
            fault.onHeal(victim.process()::resume);
            fault.hold(victim + " is paused");
        }
    }

    void crash() throws InterruptedException {
        crashAll(List.of(fault.drawVictim()));
    }

    /** Crashes a majority of a shard group, all of it, or the whole cluster. */
    void crashGroup() throws InterruptedException {
        List<SimulatedNode> group = random.shuffled(fault.group());
        crashAll(random.oneOf(List.of(group.subList(0, group.size() / 2 + 1), group, deployment.members())));
    }

    private void crashAll(List<SimulatedNode> candidates) throws InterruptedException {
        List<SimulatedNode> victims =
                candidates.stream().filter(this::tryControl).toList();
        if (victims.isEmpty()) {
            return;
        }
        boolean powerCut = random.chance(0.6);
        for (SimulatedNode victim : victims) {
            victim.crash(powerCut);
        }
        if (victims.size() == 1) {
            fault.onHeal(deployment.workloads().memberCutOff(victims.getFirst().host()));
        }
        fault.hold(victims + (powerCut ? " without power" : " killed"));
        // A staggered start lets a quorum form without the member that has the longest log.
        victims.getFirst().start();
        for (SimulatedNode victim : victims.subList(1, victims.size())) {
            deployment.sleep(random.millis(50, 5_000));
            victim.start();
        }
    }

    void restart() throws InterruptedException {
        SimulatedNode victim = fault.drawVictim();
        if (tryControl(victim)) {
            fault.trace(victim + " shuts down");
            victim.stop();
            victim.awaitExit();
            fault.onHeal(victim::start);
            fault.hold(victim + " is down");
        }
    }

    void transferLeadership() {
        String body = random.chance(0.5)
                ? "{'node':'" + fault.focus() + "'}"
                : "{'to':'" + random.oneOf(fault.group()) + "'}";
        fault.trace(body);
        var _ = deployment.admin().post(random.oneOf(fault.group()), "drain", body);
    }

    /** Slows one disk or those of a whole group. The longest latencies count as a hung disk. */
    void slowDisk() throws InterruptedException {
        List<SimulatedNode> candidates = random.chance(0.25) ? fault.group() : List.of(fault.drawVictim());
        List<SimulatedNode> victims = candidates.stream()
                .filter(node -> fault.tryReserve(node.disk()))
                .toList();
        Duration max = random.millis(20, 12_000);
        for (SimulatedNode victim : victims) {
            victim.disk().setLatency(max.dividedBy(2), max);
            fault.onHeal(victim.disk()::resetLatency);
        }
        fault.hold("an fsync on " + victims + " takes up to " + max.toMillis() + " ms");
    }

    void fillDisk() throws InterruptedException {
        SimulatedNode victim = fault.drawVictim();
        if (fault.tryReserve(victim.disk())) {
            victim.disk().setFull(true);
            fault.onHeal(() -> victim.disk().setFull(false));
            fault.hold("the disk of " + victim + " is full");
        }
    }

    /** After a reboot of all members a step counts as downtime, so it stays far below the lifetime of an idempotency session. */
    void stepWallClock() throws InterruptedException {
        SimulatedHost host = fault.drawVictim().host();
        Duration step = random.millis(100, 60_000).multipliedBy(random.chance(0.5) ? 1 : -1);
        host.stepWallClock(step);
        fault.onHeal(() -> host.stepWallClock(step.negated()));
        fault.hold("the wall clock of " + host.name() + " is off by " + step.toMillis() + " ms");
    }

    private boolean tryControl(SimulatedNode node) {
        return node.isRunning() && fault.tryReserve(node);
    }
}
