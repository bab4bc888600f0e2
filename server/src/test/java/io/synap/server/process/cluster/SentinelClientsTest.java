package io.synap.server.process.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.process.ClusterProcesses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.JedisSentinelPool;
import redis.clients.jedis.exceptions.JedisException;

/**
 * Real Sentinel clients, with the options that the manual gives. Each sets a key of its own in a loop. The test needs
 * redis-py and the npm packages of {@code tests/libraries}.
 */
@Tag("nightly")
@SuppressWarnings("deprecation") // Applications still use these calls of the Redis clients.
final class SentinelClientsTest {
    private static final Logger LOG = LoggerFactory.getLogger(SentinelClientsTest.class);
    private static final Path SCRIPTS = Path.of("../tests/libraries");
    private static final Duration FAILOVER_MAX = Duration.ofSeconds(10);

    private final List<String> keys = new ArrayList<>();
    private final Map<String, Process> programs = new TreeMap<>();
    private final List<JedisSentinelPool> pools = new ArrayList<>();
    private final ScheduledExecutorService jedisWriters = Executors.newScheduledThreadPool(2);

    @TempDir
    Path folder;

    @AfterEach
    void stopClients() throws IOException {
        programs.values().forEach(Process::destroyForcibly);
        jedisWriters.close();
        pools.forEach(JedisSentinelPool::close);
        for (String key : programs.keySet()) {
            LOG.info("output of {}: {}", key, Files.readString(folder.resolve(key)));
        }
    }

    @Test
    void clientsLeaveAFrozenLeaderWithinTenSeconds() throws Exception {
        try (ClusterProcesses members = new ClusterProcesses(folder, "cluster.advertised_host=localhost")) {
            members.awaitVoters();
            int leader = members.awaitLeader();
            List<String> leaderFirst = respPortsFrom(members, leader);
            List<String> leaderSecond = respPortsFrom(members, leader + 2);
            startClients("leader-first", leaderFirst);
            startClients("leader-second", leaderSecond);
            // Without a timeout, this client depends on the events alone.
            startProgram("node-redis-defaults", leaderSecond, "node", "sentinel-writer.js", "node-redis-defaults");
            keys.forEach(key -> Eventually.untilAskingRarely(() -> "1".equals(members.call(leader, "GET", key))));
            assertThat(members.awaitLeader()).as("the leader at the freeze").isEqualTo(leader);

            long frozenNanos = System.nanoTime();
            members.get(leader).pause();
            Map<String, Duration> outages = awaitWrites(members, members.write("elected", "1", leader), frozenNanos);
            members.get(leader).kill();

            LOG.info("time until each client wrote to the successor: {}", outages);
            assertThat(outages).containsOnlyKeys(keys);
            assertThat(outages.values()).as("%s", outages).allMatch(outage -> outage.compareTo(FAILOVER_MAX) <= 0);
        }
    }

    /** Resets the keys, and returns the time from the freeze until each was set again. */
    private Map<String, Duration> awaitWrites(ClusterProcesses members, int successor, long frozenNanos) {
        keys.forEach(key -> assertThat(members.call(successor, "SET", key, "0")).isEqualTo("OK"));
        Map<String, Duration> outages = new TreeMap<>();
        Eventually.untilAskingRarely(() -> {
            for (String key : keys) {
                if (!outages.containsKey(key) && "1".equals(members.call(successor, "GET", key))) {
                    outages.put(key, Duration.ofNanos(System.nanoTime() - frozenNanos));
                }
            }
            return outages.size() == keys.size() || System.nanoTime() - frozenNanos > 2 * FAILOVER_MAX.toNanos();
        });
        return outages;
    }

    private static List<String> respPortsFrom(ClusterProcesses members, int first) {
        return IntStream.range(first, first + ClusterProcesses.COUNT)
                .mapToObj(member -> Integer.toString(
                        members.get(member % ClusterProcesses.COUNT).respPort()))
                .toList();
    }

    private void startClients(String order, List<String> ports) throws IOException {
        startProgram("node-redis-" + order, ports, "node", "sentinel-writer.js", "node-redis");
        startProgram("ioredis-" + order, ports, "node", "sentinel-writer.js", "ioredis");
        startProgram("redis-py-" + order, ports, "python3", "sentinel_writer.py");
        startJedis("jedis-" + order, ports);
    }

    private void startProgram(String key, List<String> ports, String... program) throws IOException {
        List<String> command = new ArrayList<>(List.of(program));
        command.add(key);
        command.addAll(ports);
        keys.add(key);
        programs.put(
                key,
                new ProcessBuilder(command)
                        .directory(SCRIPTS.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(folder.resolve(key).toFile())
                        .start());
    }

    private void startJedis(String key, List<String> ports) {
        List<String> sentinels = ports.stream().map(port -> "127.0.0.1:" + port).toList();
        JedisSentinelPool pool = new JedisSentinelPool("mymaster", new LinkedHashSet<>(sentinels));
        pools.add(pool);
        keys.add(key);
        Runnable write = () -> {
            try (Jedis jedis = pool.getResource()) {
                jedis.set(key, "1");
            } catch (JedisException e) {
                LOG.info("{}: {}", key, e.toString());
            }
        };
        var _ = jedisWriters.scheduleWithFixedDelay(write, 0, 50, TimeUnit.MILLISECONDS);
    }
}
