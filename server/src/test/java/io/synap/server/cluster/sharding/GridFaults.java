package io.synap.server.cluster.sharding;

import io.synap.server.cluster.grid.ClusterGrid;
import io.synap.server.cluster.grid.GridNode;
import io.synap.server.config.SynapConfig;
import io.synap.server.lifecycle.InMemoryGrid;
import io.synap.server.lifecycle.SynapServer;
import io.synap.server.testkit.TestSeed;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** A grid that stops, splits, merges and loses messages at random, with a node that sends wrong and outdated hints. Thread-safe. */
public final class GridFaults implements AutoCloseable {
    private static final long STEP_MILLIS = 100;
    private static final int STEPS_PER_FAULT = 20;

    private final InMemoryGrid grid = new InMemoryGrid();
    private final ClusterGrid faulty = grid.join(new GridNode("faulty", "faulty", "127.0.0.1:1"));
    private final Map<Integer, byte[]> lastHints = new ConcurrentHashMap<>();
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

    // Confined to the timer.
    private final Random random = new Random(TestSeed.get());
    private long steps;
    private boolean sendsWrongHints;

    public GridFaults() {
        var _ = faulty.consume(
                ShardGroupAnnouncer.TOPIC,
                (_, hint) -> lastHints.put(ByteBuffer.wrap(hint).getInt(), hint));
        var _ = timer.scheduleWithFixedDelay(this::step, 0, STEP_MILLIS, TimeUnit.MILLISECONDS);
    }

    public String[] settings(String... more) {
        return grid.settings(more);
    }

    public SynapServer start(SynapConfig config) throws IOException {
        return grid.start(config);
    }

    private void step() {
        if (steps++ % STEPS_PER_FAULT == 0) {
            int salt = random.nextInt(2);
            switch (random.nextInt(4)) {
                case 0 -> grid.stop();
                case 1 -> grid.split(node -> (node.address().hashCode() >> salt & 1) == 0);
                default -> grid.merge();
            }
            grid.loseMessages(random.nextInt(8) == 0);
            sendsWrongHints = random.nextInt(3) == 0;
        }
        lastHints.values().forEach(this::publish);
        if (sendsWrongHints) {
            publish(ShardGroupAnnouncer.hint(random.nextInt(-1, 5), random.nextLong()));
            publish(new byte[random.nextInt(20)]);
        }
    }

    private void publish(byte[] hint) {
        var _ = faulty.publish(ShardGroupAnnouncer.TOPIC, hint);
    }

    @Override
    public void close() {
        timer.close();
        grid.close();
    }
}
