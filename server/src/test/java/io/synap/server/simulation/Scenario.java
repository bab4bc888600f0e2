package io.synap.server.simulation;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.lifecycle.ServerInternals;
import io.synap.server.simulation.client.HttpConnection;
import io.synap.server.simulation.client.RespConnection;
import io.synap.server.simulation.cluster.SimulatedCluster;
import io.synap.server.simulation.cluster.SimulatedNode;
import io.synap.server.simulation.network.SimulatedNetwork;
import io.synap.server.simulation.runtime.SimulatedProcess;
import io.synap.server.simulation.runtime.Simulator;
import io.synap.server.simulation.runtime.Trace;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/** Scripted schedules, which random faults reach too rarely. Confined to the simulation. */
enum Scenario {
    /** A leader transfers its leadership, and later loses power. A long poll waits there only while it answers heartbeats. */
    FORMER_LEADER_LOSS {
        @Override
        boolean execute(SimulatedCluster cluster, SimulatedNetwork network, Trace trace) throws Exception {
            List<SimulatedNode> followers = new ArrayList<>(cluster.addGroup(3));
            cluster.start();
            cluster.awaitReady(TIMEOUT);
            SimulatedNode leader = requireNonNull(cluster.leader(1));
            followers.remove(leader);

            HttpConnection waiter =
                    new HttpConnection(network, followers.getFirst().host().address(), TIMEOUT);
            CompletableFuture<JsonNode> reply = new CompletableFuture<>();
            var _ = SimulatedProcess.current()
                    .spawn(
                            "waiter",
                            () -> reply.complete(
                                    waiter.command("list.blpop", "{\"keys\":[\"k\"],\"wait_ms\":240000}")));
            Thread.sleep(Duration.ofSeconds(1));

            HttpConnection admin = new HttpConnection(network, leader.host().address(), TIMEOUT);
            String successor = "{\"to\":\"" + followers.getLast().name() + "\"}";
            assertThat(admin.request("POST", "/api/v1/cluster/drain", successor).status())
                    .isEqualTo(200);
            Thread.sleep(Duration.ofSeconds(15));
            assertThat(reply).as("the reply while the former leader runs").isNotDone();

            leader.crash(/* powerCut= */ true);
            Thread.sleep(Duration.ofSeconds(12));
            assertThat(reply).as("the reply after the session timeout").isDone();
            assertThat(reply.resultNow().path("code").asText()).isEqualTo("LEADER_LOST");
            return true;
        }
    },

    /** The only voter loses power, and leads again before its spare notices. A blocking pop through the spare must end. */
    RESTARTED_LEADER {
        @Override
        boolean execute(SimulatedCluster cluster, SimulatedNetwork network, Trace trace) throws Exception {
            SimulatedNode leader = cluster.addGroup(1).getFirst();
            cluster.start();
            cluster.awaitReady(TIMEOUT);
            SimulatedNode spare = cluster.addNode(1, "cluster.spare=true");
            spare.start();
            Thread.sleep(Duration.ofSeconds(10));

            RespConnection waiter = new RespConnection(network, spare.host().address(), Duration.ofSeconds(10));
            assertThatThrownBy(() -> waiter.call("BLPOP", "list", "0")).isInstanceOf(SocketTimeoutException.class);

            leader.crash(/* powerCut= */ true);
            leader.start();
            assertThatThrownBy(waiter::receive)
                    .as("the wait on the half-open connection")
                    .isInstanceOf(EOFException.class);
            return true;
        }
    },

    /**
     * A leader delivers a message from another shard group, and crashes before its response arrives. Its successor must not
     * deliver the message again. The sender cannot know its outcome, so it reports a gap, which closes a Redis
     * subscriber. A failover between two messages must lose neither.
     */
    UNACKNOWLEDGED_PUBLISH {
        @Override
        boolean execute(SimulatedCluster cluster, SimulatedNetwork network, Trace trace) throws Exception {
            List<SimulatedNode> followers = new ArrayList<>(cluster.addGroup(5));
            SimulatedNode sender = cluster.addGroup(1).getFirst();
            cluster.start();
            cluster.awaitReady(TIMEOUT);
            SimulatedNode leader = requireNonNull(cluster.leader(1));
            followers.remove(leader);
            HttpConnection admin = new HttpConnection(network, leader.host().address(), TIMEOUT);
            String nodes = "{\"nodes\":\"" + cluster.memberList(2) + "\"}";
            assertThat(admin.request("POST", "/api/v1/cluster/add-group", nodes).status())
                    .isEqualTo(200);
            Thread.sleep(Duration.ofSeconds(10));

            RespConnection subscriber =
                    new RespConnection(network, followers.getLast().host().address(), TIMEOUT);
            RespConnection publisher = new RespConnection(network, sender.host().address(), TIMEOUT);
            subscriber.call("SUBSCRIBE", "news");
            assertDeliveredNext(publisher, subscriber, "first");
            Thread.sleep(Duration.ofMillis(20));
            try (var _ = network.block(leader.host(), sender.host(), _ -> true)) {
                assertDeliveredNext(publisher, subscriber, "unacknowledged");
                network.resetConnections(leader.host(), sender.host(), _ -> true);
                leader.crash(/* powerCut= */ false);
            }
            assertThatThrownBy(subscriber::receive).isInstanceOf(EOFException.class);
            Thread.sleep(Duration.ofSeconds(15));
            subscriber = new RespConnection(network, followers.getLast().host().address(), TIMEOUT);
            subscriber.call("SUBSCRIBE", "news");
            assertDeliveredNext(publisher, subscriber, "after the first failover");

            SimulatedNode successor = requireNonNull(cluster.leader(1));
            if (successor.equals(followers.getLast())) {
                // The subscriber would lose its connection.
                return false;
            }
            successor.crash(/* powerCut= */ false);
            Thread.sleep(Duration.ofSeconds(5));
            assertDeliveredNext(publisher, subscriber, "after the second failover");
            return true;
        }
    },

    /** All members lose power just after a spare has replaced a voter. That voter must still return as a spare. */
    POWER_CUT_AFTER_REPLACEMENT {
        @Override
        boolean execute(SimulatedCluster cluster, SimulatedNetwork network, Trace trace) throws Exception {
            CountDownLatch replaced = whenTraced(trace, "has committed the configuration [a1, a2, a4]");
            SimulatedNode voter = startThreeVotersAndASpare(cluster);
            voter.crash(/* powerCut= */ true);
            assertThat(replaced.await(1, TimeUnit.MINUTES))
                    .as("the replacement")
                    .isTrue();
            cluster.nodes().stream()
                    .filter(node -> !node.equals(voter))
                    .forEach(node -> node.crash(/* powerCut= */ true));
            cluster.nodes().forEach(SimulatedNode::start);
            assertBecomesSpare(voter);
            return true;
        }
    },

    /**
     * A spare replaces an isolated voter. The voter returns just long enough for Ratis to report its removal, and cannot ask for the
     * reason. It must still become a spare later, instead of stopping.
     */
    REPLACED_VOTER {
        @Override
        boolean execute(SimulatedCluster cluster, SimulatedNetwork network, Trace trace) throws Exception {

            CountDownLatch removalReported = whenTraced(trace, "stops, because it is no voter");
            SimulatedNode voter = startThreeVotersAndASpare(cluster);
            long seed = SimulatedProcess.current().simulator().seed();
            isolate(network, cluster, voter, Duration.ofSeconds(25 + Math.floorMod(seed, 8)));
            if (!removalReported.await(10, TimeUnit.SECONDS)) {
                // The voter has learned of its replacement first.
                return false;
            }
            isolate(network, cluster, voter, Duration.ofSeconds(15));
            assertBecomesSpare(voter);
            return true;
        }
    },

    /**
     * A voter returns after a spare has announced its replacement, and acknowledges a write. The spare removes it all the same, and
     * crashes before the response arrives. The voter must become a spare. With an odd seed, it restarts first.
     */
    VOTER_RETURNS_DURING_REPLACEMENT {
        @Override
        boolean execute(SimulatedCluster cluster, SimulatedNetwork network, Trace trace) throws Exception {
            CountDownLatch announced = whenTraced(trace, "so this server replaces it");
            SimulatedNode voter = startThreeVotersAndASpare(cluster);
            SimulatedNode spare = cluster.nodes().getLast();
            Thread.sleep(Duration.ofSeconds(10));
            voter.crash(/* powerCut= */ false);
            assertThat(announced.await(1, TimeUnit.MINUTES))
                    .as("the announcement")
                    .isTrue();

            CountDownLatch staged = whenTraced(trace, "stages the configuration [a1, a2]");
            SimulatedNode leader = requireNonNull(cluster.leader(1));
            SimulatedNode follower = cluster.nodes().get(leader.name().equals("a1") ? 1 : 0);
            // The announcement waits for the follower until it times out.
            try (var _ = network.block(spare.host(), follower.host(), _ -> true)) {
                Thread.sleep(Duration.ofMillis(100));
                voter.start();
                RespConnection writer =
                        new RespConnection(network, leader.host().address(), TIMEOUT);
                for (int i = 0; i < 100 && !staged.await(100, TimeUnit.MILLISECONDS); i++) {
                    writer.call("SET", "key", "value");
                }
            }
            assertThat(staged.getCount()).as("the removal is pending").isZero();
            spare.crash(/* powerCut= */ false);
            spare.start();
            if (SimulatedProcess.current().simulator().seed() % 2 != 0) {
                Thread.sleep(Duration.ofMillis(500));
                voter.crash(/* powerCut= */ false);
                Thread.sleep(Duration.ofSeconds(10));
                voter.start();
            }
            assertBecomesSpare(voter);
            return true;
        }
    };

    static final String REACHED = "the schedule was reached";

    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    /** Returns false if this seed does not reach the schedule. */
    abstract boolean execute(SimulatedCluster cluster, SimulatedNetwork network, Trace trace) throws Exception;

    /** Returns a summary, or throws an {@link AssertionError}. */
    String run(Simulator simulator, Trace trace) {
        AtomicBoolean reached = new AtomicBoolean();
        simulator.run(simulator.addHost("client", "10.0.0.1"), () -> {
            SimulatedNetwork network = new SimulatedNetwork(simulator);
            try (SimulatedCluster cluster = new SimulatedCluster(simulator, network)) {
                reached.set(execute(cluster, network, trace));
            }
        });
        return reached.get() ? REACHED : "this seed takes another schedule";
    }

    private static CountDownLatch whenTraced(Trace trace, String text) {
        CountDownLatch traced = new CountDownLatch(1);
        trace.setListener(line -> {
            if (line.message().contains(text)) {
                traced.countDown();
            }
        });
        return traced;
    }

    /** Returns the last voter. */
    private static SimulatedNode startThreeVotersAndASpare(SimulatedCluster cluster) throws InterruptedException {
        SimulatedNode voter = cluster.addGroup(3).getLast();
        cluster.addNode(1, "cluster.spare=true", "cluster.replace_after_seconds=5");
        cluster.start();
        cluster.awaitReady(TIMEOUT);
        return voter;
    }

    private static void assertBecomesSpare(SimulatedNode voter) throws InterruptedException {
        Thread.sleep(Duration.ofSeconds(30));
        assertThat(ServerInternals.replicatedLog(requireNonNull(voter.server(), "the replaced voter has stopped")))
                .as("the Raft log of a spare")
                .isNull();
    }

    private static void assertDeliveredNext(RespConnection publisher, RespConnection subscriber, String payload)
            throws IOException {
        publisher.call("PUBLISH", "news", payload);
        assertThat(subscriber.receive()).isEqualTo(List.of("message", "news", payload));
    }

    private static void isolate(
            SimulatedNetwork network, SimulatedCluster cluster, SimulatedNode node, Duration duration)
            throws InterruptedException {
        List<SimulatedNetwork.Handle> blocks = new ArrayList<>();
        for (SimulatedNode other : cluster.nodes()) {
            if (!other.equals(node)) {
                blocks.add(network.block(node.host(), other.host(), _ -> true));
                blocks.add(network.block(other.host(), node.host(), _ -> true));
            }
        }
        Thread.sleep(duration);
        blocks.forEach(SimulatedNetwork.Handle::close);
        network.retransmitNow();
    }
}
