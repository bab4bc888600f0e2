package io.synap.server.process.linearizability;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.HashSlots;
import io.synap.server.Eventually;
import io.synap.server.process.ClusterProcesses;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestSeed;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Clients use two shard groups of three members while shards migrate and leaders are killed or paused. The history must
 * be linearizable. -Dsynap.seconds=N sets the duration, and -Dsynap.seed=N the faults.
 */
@Tag("nightly")
@Timeout(value = 3, unit = TimeUnit.HOURS)
class ShardingLinearizabilityTest {

    private static final long SECONDS = Long.getLong("synap.seconds", 40);
    private static final long SEED = TestSeed.get();
    private static final int REPLY_MILLIS_MAX = 8_000;
    private static final int FAULT_MILLIS = 3_000;
    private static final int REST_MILLIS_MAX = 8_000;
    private static final Logger LOG = LoggerFactory.getLogger(ShardingLinearizabilityTest.class);

    /** The names whose shards move. */
    private static final List<String> MOVED = List.of("jobs", "events", "key0", "key1", "key2", "key3");

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path folder;

    private final AtomicInteger moves = new AtomicInteger();
    private final RegisterWorkload registers = new RegisterWorkload("");
    private final QueueDeliveryWorkload jobs = new QueueDeliveryWorkload("");
    private final RoomOffsetWorkload events = new RoomOffsetWorkload("");
    private volatile boolean over;

    @Test
    void historyIsLinearizableDuringShardMigrationAndLeaderFaults() throws Exception {
        try (ClusterProcesses first = new ClusterProcesses(Files.createDirectory(folder.resolve("1")));
                ClusterProcesses second = new ClusterProcesses(Files.createDirectory(folder.resolve("2")))) {
            int leader = first.write("ready", "yes");
            jobs.create(first, leader);
            events.create(first, leader);
            Matcher member = Pattern.compile("n0@[^\"]+")
                    .matcher(second.http(second.awaitLeader(), "GET", "/cluster/groups", ""));
            assertThat(member.find()).isTrue();
            String nodes = "{\"nodes\":\"" + member.group() + "\"}";
            Eventually.until(
                    () -> first.http(0, "POST", "/cluster/add-group", nodes).equals("200 {\"group\":2}"));
            disturb(List.of(first, second));
        }
    }

    private void disturb(List<ClusterProcesses> groups) throws Exception {

        List<ClusterWorkload.Use> uses = List.of(
                registers::use,
                registers::use,
                registers::use,
                registers::read,
                jobs::use,
                jobs::use,
                events::use,
                events::use);
        int faults = 0;
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            Random random = new Random(SEED);
            for (ClusterWorkload.Use each : uses) {
                Random own = new Random(random.nextLong());
                threads.execute(() -> use(groups, each, own));
            }
            threads.execute(() -> move(groups, new Random(SEED + 1)));
            try {
                for (long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(SECONDS);
                        System.nanoTime() - end < 0;
                        faults++) {
                    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(random.nextInt(REST_MILLIS_MAX)));
                    fault(groups.get(random.nextInt(2)), random);
                }
            } finally {
                over = true;
            }
        }
        LOG.info(
                "seed {}: {} faults, {} moves, {} writes and reads of keys, {} of a queue, {} of a room",
                SEED,
                faults,
                moves,
                registers.size(),
                jobs.size(),
                events.size());
        ClusterProcesses first = groups.getFirst();
        for (String each : MOVED) {
            Eventually.until(
                    () -> move(first, 0, each, 1).startsWith("200") && first.call(0, "EXISTS", each) instanceof Long);
        }
        List<ClusterWorkload> loads = List.of(registers, jobs, events);
        assertThat(loads).allMatch(each -> each.size() > 0);
        assertThat(ClusterWorkload.verify(first, loads)).isEmpty();
        assertThat(moves).hasValueGreaterThan(1);
    }

    private static void fault(ClusterProcesses group, Random random) throws IOException, InterruptedException {
        int leader = group.awaitLeader();
        if (random.nextBoolean()) {
            group.get(leader).kill();
            group.start(leader);
        } else {
            group.get(leader).pause();
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(FAULT_MILLIS));
            group.get(leader).resume();
        }
    }

    private void move(List<ClusterProcesses> groups, Random random) {
        while (!over) {
            String name = MOVED.get(random.nextInt(MOVED.size()));
            String answer = move(
                    groups.get(random.nextInt(2)), random.nextInt(ClusterProcesses.COUNT), name, 1 + random.nextInt(2));
            if (answer.contains("\"changed\":true")) {
                moves.incrementAndGet();
            } else {
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
            }
        }
    }

    private static String move(ClusterProcesses group, int member, String name, int to) {
        int shard = HashSlots.shardOf(name.getBytes(StandardCharsets.UTF_8));
        return group.http(member, "POST", "/cluster/move", "{\"shard\":" + shard + ",\"group\":" + to + "}");
    }

    /** A rejected client retries on any other server, so that it also reaches former owners of a shard. */
    private void use(List<ClusterProcesses> groups, ClusterWorkload.Use use, Random random) {
        while (!over) {
            ClusterProcesses group = groups.get(random.nextInt(2));
            try (RespClient client = group.connect(random.nextInt(ClusterProcesses.COUNT), REPLY_MILLIS_MAX)) {
                for (int refusals = 0; refusals < 10 && !over; refusals += use.use(client, random) ? 0 : 1) {
                    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(3));
                }
            } catch (IOException e) {
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(3));
            }
        }
    }
}
