package io.synap.server.simulation.recovery;

import io.synap.protocol.HashSlots;
import io.synap.server.core.node.DataNode;
import io.synap.server.lifecycle.ServerInternals;
import io.synap.server.simulation.cluster.SimulatedNode;
import io.synap.server.simulation.fault.Deployment;
import io.synap.server.simulation.fault.RandomChoices;
import io.synap.server.simulation.runtime.SimulatedProcess;
import io.synap.server.simulation.runtime.Task;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** Crashes servers and offline commands during a recovery, with and without a power cut. Confined to the simulation. */
final class RecoveryCrashes {
    private static final int CRASHES_MAX = 3;
    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(1);

    private final Deployment deployment;
    private final RandomChoices random;
    private CountDownLatch nextTransition = new CountDownLatch(1);
    private int count;

    /** It must be created before the servers start. */
    RecoveryCrashes(Deployment deployment) {
        this.deployment = deployment;
        random = new RandomChoices(deployment.simulator().random("crashes during recoveries"));
        deployment.cluster().onServerStarted((_, server) -> {
            signalTransition();
            DataNode data = ServerInternals.node(server);
            for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
                data.onRoleOrPlacementChange(shard, this::signalTransition);
            }
        });
    }

    private void signalTransition() {
        nextTransition.countDown();
    }

    int count() {
        return count;
    }

    /** Repeats a command until a run of it is not interrupted. The host can also lose power just after that run. */
    void runCommand(SimulatedNode node, String name, SimulatedNode.OfflineCommand command) throws InterruptedException {
        for (int crashes = 0; ; crashes++) {
            boolean crashesEarly = crashes < CRASHES_MAX && random.chance(0.6);
            boolean powerCut = random.chance(0.6);
            trace(name + " begins on " + node);
            if (node.awaitCommand(command, crashesEarly ? random.millis(1, 40) : COMMAND_TIMEOUT, powerCut)) {
                trace(name + " has completed" + (powerCut ? ", and the power fails" : ""));
                return;
            }
            if (!crashesEarly) {
                throw new AssertionError(name + " hangs on " + node);
            }
            count++;
            trace(name + (powerCut ? " loses power" : " is killed"));
        }
    }

    /**
     * Runs a step of a recovery. Meanwhile, or just after it, servers crash and start again. Most crashes closely follow a
     * server start, a role change or a change of a placement.
     *
     * @param focus the servers that recover
     */
    void during(List<SimulatedNode> focus, Task step) throws Exception {
        Thread crasher = SimulatedProcess.current().spawn("crashes", () -> {
            for (int remaining = random.generator().nextInt(CRASHES_MAX + 1); remaining > 0; remaining--) {
                do {
                    nextTransition = new CountDownLatch(1);
                } while (nextTransition.await(random.millis(500, 4_000).toNanos(), TimeUnit.NANOSECONDS)
                        && random.chance(0.5));
                Thread.sleep(random.millis(0.05, 500));
                crashSome(focus);
            }
        });
        step.run();
        crasher.join();
    }

    /** Crashes one server of the focus, all of them, or the whole cluster, and starts them again. */
    void crashSome(List<SimulatedNode> focus) throws InterruptedException {
        List<SimulatedNode> running =
                focus.stream().filter(SimulatedNode::isRunning).toList();
        if (running.isEmpty()) {
            return;
        }
        List<SimulatedNode> victims =
                random.oneOf(List.of(List.of(random.oneOf(running)), running, running, deployment.members())).stream()
                        .filter(SimulatedNode::isRunning)
                        .toList();
        boolean powerCut = random.chance(0.7);
        count++;
        trace(victims + (powerCut ? " without power" : " killed"));
        victims.forEach(victim -> victim.crash(powerCut));
        for (SimulatedNode victim : victims) {
            Thread.sleep(random.millis(10, 1_000));
            victim.start();
        }
    }

    private void trace(String message) {
        deployment.simulator().trace("fault", message);
    }
}
