package io.synap.server.simulation.recovery;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.synap.protocol.HashSlots;
import io.synap.server.simulation.cluster.SimulatedNode;
import io.synap.server.simulation.fault.Deployment;
import io.synap.server.simulation.fault.RandomChoices;
import io.synap.server.simulation.runtime.SimulatedProcess;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.IntPredicate;

/**
 * Runs the {@link NumberClient}s, each on a thread of its own. Confined to the simulation. They are idle between the
 * operator's steps, because a request costs far more CPU time than waiting does.
 */
final class NumberClients {
    private static final Duration LIVENESS_BOUND = Duration.ofSeconds(45);
    private static final Duration RETRY_INTERVAL = Duration.ofMillis(500);
    private static final int NAME_ATTEMPTS_MAX = 500;

    private record Client(String name, NumberClient logic, CommandConnection connection) {}

    private final Deployment deployment;
    private final RandomChoices random;
    private final SimulatedProcess process;
    private final List<Client> clients = new ArrayList<>();
    private final List<Integer> shards = new ArrayList<>();
    private final List<Thread> threads = new ArrayList<>();
    private List<SimulatedNode> preferredServers = List.of();
    private boolean running;
    private int writeCount;
    private int lossCount;

    NumberClients(Deployment deployment) {
        this.deployment = deployment;
        random = new RandomChoices(deployment.simulator().random("number clients"));
        process = deployment.simulator().addHost("clients", "10.0.201.1").startProcess();
    }

    /** Adds a key, a queue, a room and a topic in the preferred shards. They do not exist until their first write. */
    void addNames(IntPredicate preferredShards) {
        add("key", "", preferredShards, KeyClient::new);
        add("queue", "", preferredShards, name -> new QueueClient(name, () -> lossCount));
        add("room", "", preferredShards, RoomClient::new);
        add("topic", "/0", preferredShards, TopicClient::new);
    }

    /** @param suffix completes the name that decides the shard */
    private void add(String kind, String suffix, IntPredicate preferredShards, Function<String, NumberClient> factory) {
        String name;
        int shard;
        int attempts = 0;
        do {
            name = kind + clients.size() + "-" + random.generator().nextInt(10_000);
            shard = HashSlots.shardOf((name + suffix).getBytes(UTF_8));
        } while (!preferredShards.test(shard) && ++attempts < NAME_ATTEMPTS_MAX);
        deployment.simulator().trace("clients", name + suffix + " is in shard " + shard);
        shards.add(shard);
        clients.add(new Client(name, factory.apply(name), new CommandConnection(deployment, name, this::drawServer)));
    }

    private SimulatedNode drawServer() {
        return random.oneOf(
                !preferredServers.isEmpty() && random.chance(0.8) ? preferredServers : deployment.members());
    }

    /** Directs most further connections to these servers, until the clients stop. */
    void prefer(List<SimulatedNode> servers) {
        preferredServers = servers;
    }

    List<Integer> shardsInUse() {
        return List.copyOf(shards);
    }

    int writeCount() {
        return writeCount;
    }

    /** Lets the clients write and consume until {@link #stop}, whether or not their requests succeed. */
    void start() {
        running = true;
        for (Client client : clients) {
            threads.add(process.spawn(client.name(), () -> {
                while (running) {
                    var _ = tryStep(client, /* allConsumers= */ false);
                    Thread.sleep(random.millis(100, 1_500));
                }
            }));
        }
    }

    void stop() throws InterruptedException {
        running = false;
        for (Thread thread : threads) {
            thread.join();
        }
        threads.clear();
        preferredServers = List.of();
        clients.forEach(client -> client.connection().close());
    }

    /** Stops the clients, after each has written once more and all its consumers have received their due events. */
    void stopAndCheck() throws InterruptedException {
        stop();
        clients.forEach(client -> threads.add(process.spawn(client.name(), () -> check(client))));
        stop();
    }

    private void check(Client client) throws InterruptedException {
        long deadline = deployment.simulator().now() + LIVENESS_BOUND.toNanos();
        for (String problem = tryStep(client, true); !problem.isEmpty(); problem = tryStep(client, true)) {
            if (deployment.simulator().now() > deadline) {
                throw new AssertionError(
                        "after " + LIVENESS_BOUND.toSeconds() + " s without faults, " + client.name() + ": " + problem);
            }
            Thread.sleep(RETRY_INTERVAL);
        }
    }

    /** Returns the failure of a request and the events that are still due; empty if there is neither. */
    private String tryStep(Client client, boolean allConsumers) {
        List<String> problems = new ArrayList<>();
        try {
            client.logic().write(client.connection());
            writeCount++;
            if (allConsumers || random.chance(0.5)) {
                client.logic().consume(client.connection(), allConsumers);
            }
        } catch (IOException e) {
            problems.add(e.toString());
        }
        problems.addAll(client.logic().missingEvents());
        return String.join("; ", problems);
    }

    void onGroupLost() {
        lossCount++;
        clients.forEach(client -> client.logic().onGroupLost());
    }
}
