package io.synap.bench.server;

import io.synap.bench.system.ChildProcessRegistry;
import io.synap.bench.system.ExecutableFinder;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * A catalogue entry for a server that Synap is compared with. Immutable.
 *
 * @param id the name in {@code --peers}, which is also the name of its provider
 * @param needs the required software, for the message shown if it is missing
 * @param finder locates the executable or the jar folder, if installed
 * @param resp whether the server is Redis-compatible, so that all key-value rows measure it
 */
record CompetitorServer(String id, String needs, Supplier<Optional<Path>> finder, boolean resp, Factory factory) {
    /** Creates the server provider of a peer. */
    interface Factory {
        /**
         * Creates the provider.
         *
         * @param location the path from the finder or from the command line
         * @param members the cluster size; more than one only in the cluster suite
         */
        BenchServerProvider create(ChildProcessRegistry children, Path location, int members);
    }

    /** All peers, in the order of the tables. */
    static final List<CompetitorServer> CATALOGUE = List.of(
            redisLike("valkey", "valkey-server"),
            redisLike(RedisLauncher.NAME, RedisLauncher.PROGRAM),
            program("nats", NatsLauncher.PROGRAM, NatsLauncher::new),
            program("rabbitmq", RabbitMqLauncher.PROGRAM, RabbitMqLauncher::new),
            program("etcd", EtcdLauncher.PROGRAM, EtcdLauncher::new),
            program(
                    MemcachedLauncher.NAME,
                    "memcached",
                    (children, program, _) -> new MemcachedLauncher(children, program)),
            jars(KafkaLauncher.NAME, (children, folder, _) -> new KafkaLauncher(children, folder)),
            jars(HazelcastLauncher.NAME, HazelcastLauncher::new),
            jars(InfinispanLauncher.NAME, (children, folder, _) -> new InfinispanLauncher(children, folder)));

    /** A server that takes the options of redis-server. */
    static CompetitorServer redisLike(String id, String program) {
        return new CompetitorServer(
                id,
                program,
                () -> ExecutableFinder.find(program),
                /* resp= */ true,
                (children, path, _) -> new RedisLauncher(children, id, path));
    }

    private static CompetitorServer jars(String id, Factory factory) {
        return new CompetitorServer(
                id, JarServerLauncher.NEEDS, () -> JarServerLauncher.find(id), /* resp= */ false, factory);
    }

    private static CompetitorServer program(String id, String program, Factory factory) {
        return new CompetitorServer(id, program, () -> ExecutableFinder.find(program), /* resp= */ false, factory);
    }
}
