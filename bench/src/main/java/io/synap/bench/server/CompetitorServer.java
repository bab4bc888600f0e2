package io.synap.bench.server;

import io.synap.bench.system.ChildProcessRegistry;
import io.synap.bench.system.ExecutableFinder;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * A kind of server that Synap is compared with: an entry of the catalogue. Immutable.
 *
 * @param id its name in {@code --peers}, which is also the name of its source
 * @param needs what must be installed, for the message if it is missing
 * @param finder its program, or the folder of its jars, if it is installed
 * @param resp whether it can stand in for Redis; then all rows of keys measure it
 */
record CompetitorServer(String id, String needs, Supplier<Optional<Path>> finder, boolean resp, Factory factory) {
    /** Creates the source of a peer. */
    interface Factory {
        /**
         * @param location what the finder returned, or what the user named
         * @param members how many nodes form a cluster; more than one only in the suite of clusters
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
                true,
                (children, path, _) -> new RedisLauncher(children, id, path));
    }

    private static CompetitorServer jars(String id, Factory factory) {
        return new CompetitorServer(id, JarServerLauncher.NEEDS, () -> JarServerLauncher.find(id), false, factory);
    }

    private static CompetitorServer program(String id, String program, Factory factory) {
        return new CompetitorServer(id, program, () -> ExecutableFinder.find(program), false, factory);
    }
}
