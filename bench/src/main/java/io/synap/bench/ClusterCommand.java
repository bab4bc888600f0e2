package io.synap.bench;

import io.synap.bench.broker.AmqpQueueClient;
import io.synap.bench.broker.KeyClient;
import io.synap.bench.broker.SynapQueueClient;
import io.synap.bench.report.Suite;
import io.synap.bench.row.Entrant;
import io.synap.bench.row.Rows;
import io.synap.bench.row.Settings;
import io.synap.bench.row.Stage;
import io.synap.bench.server.EtcdSource;
import io.synap.bench.server.RabbitSource;
import io.synap.bench.server.ServerSource;
import io.synap.bench.system.Children;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code bench cluster}: the benchmarks of a cluster. */
@Command(
        name = "cluster",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            "Benchmarks of three members, compared with a single server, and with three nodes of etcd and of RabbitMQ"
                    + " if they are installed.",
            "Starts servers for each row, on free ports and in temporary folders."
        })
final class ClusterCommand implements Callable<Integer> {
    private static final int MEMBERS = 3;
    private static final int CLIENTS = 50;
    private static final int SECONDS = 5;
    private static final int QUICK_SECONDS = 2;

    @Mixin
    private CommonOptions common;

    @Option(
            names = "--rows",
            split = ",",
            defaultValue = "set,queue,keys",
            description = "The rows to measure. Default: ${DEFAULT-VALUE}.")
    private List<String> rows;

    @Option(names = "--seconds", description = "How long one measurement takes (default: 5, quick: 2).")
    private @Nullable Integer seconds;

    /** picocli sets the fields before it calls {@link #call}. */
    @SuppressWarnings("NullAway.Init")
    ClusterCommand() {}

    @Override
    public Integer call() throws IOException, InterruptedException {
        try (Children children = common.children()) {
            ServerSource cluster = common.cluster(children, MEMBERS);
            List<Entrant> keys = new ArrayList<>(List.of(new Entrant(cluster.name(), cluster, KeyClient.resp(), true)));
            List<Entrant> queues =
                    new ArrayList<>(List.of(new Entrant(cluster.name(), cluster, new SynapQueueClient(), true)));
            List<ServerSource> peers = new ArrayList<>();
            if (common.installed(EtcdSource.PROGRAM, "etcd")) {
                peers.add(new EtcdSource(children, MEMBERS));
                keys.add(new Entrant("etcd", peers.getLast(), KeyClient.etcd(), true));
            }
            if (RabbitSource.PROGRAMS.stream().allMatch(program -> common.installed(program, "RabbitMQ"))) {
                peers.add(new RabbitSource(children, MEMBERS));
                queues.add(new Entrant(
                        "RabbitMQ quorum", peers.getLast(), new AmqpQueueClient(AmqpQueueClient.Type.QUORUM), true));
            }
            Duration steady = common.seconds(seconds, SECONDS, QUICK_SECONDS);
            Settings settings = new Settings(common.rounds(), common.quick(), 0, 0, steady, Duration.ZERO, CLIENTS);
            Stage stage = new Stage(children, cluster, Optional.of(common.ours(children)), settings, common.progress());
            return common.measure(Suite.CLUSTER, stage, Rows.cluster(keys, queues), rows, peers);
        }
    }
}
