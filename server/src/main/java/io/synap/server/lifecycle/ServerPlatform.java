package io.synap.server.lifecycle;

import io.synap.replication.files.DiskFileStore;
import io.synap.replication.files.FileStore;
import io.synap.replication.raft.RaftProvider;
import io.synap.replication.scheduler.ClusterScheduler;
import io.synap.server.config.ServerConfig;
import io.synap.server.core.time.ClockSources;
import io.synap.server.core.tls.AcceptedPemFiles;
import io.vertx.core.transport.Transport;
import java.time.Clock;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The clocks, threads, disk, network and Raft library of a server. The cluster simulation replaces them to run whole servers in virtual
 * time. An in-process restart keeps the platform. Thread-safe.
 *
 * @param schedulers creates a scheduler for each start; the server closes it
 * @param files holds the data directory. Configuration, secrets, certificates, the grid's member lists and the files of
 *     extensions are always on the machine's file system
 * @param transports selects the Vert.x transport of the HTTP, RESP and replication connections
 */
record ServerPlatform(
        ClockSources clocks,
        Supplier<ClusterScheduler> schedulers,
        FileStore files,
        Function<ServerConfig, Transport> transports,
        RaftProvider raft,
        GridWiring.TransportFactory gridTransports,
        ClusterWiring.JoinStrategy joinStrategy,
        AcceptedPemFiles acceptedPemFiles) {

    /** A platform on which no server has started yet. */
    ServerPlatform(
            ClockSources clocks,
            Supplier<ClusterScheduler> schedulers,
            FileStore files,
            Function<ServerConfig, Transport> transports,
            RaftProvider raft,
            GridWiring.TransportFactory gridTransports,
            ClusterWiring.JoinStrategy joinStrategy) {
        this(clocks, schedulers, files, transports, raft, gridTransports, joinStrategy, new AcceptedPemFiles());
    }

    static ServerPlatform ofMachine() {
        return ofMachine(Clock.systemUTC());
    }

    static ServerPlatform ofMachine(Clock wallClock) {
        return new ServerPlatform(
                ClockSources.ofMachine(wallClock),
                ClusterScheduler::system,
                new DiskFileStore(),
                EventLoopFactory::configuredTransport,
                RaftProvider.RATIS,
                (settings, _) -> GridWiring.createHazelcastTransport(settings),
                ClusterWiring::join);
    }

    Clock wallClock() {
        return clocks.wall();
    }

    ServerPlatform withGridTransports(GridWiring.TransportFactory replacement) {
        return new ServerPlatform(clocks, schedulers, files, transports, raft, replacement, joinStrategy);
    }

    ServerPlatform withJoinStrategy(ClusterWiring.JoinStrategy replacement) {
        return new ServerPlatform(clocks, schedulers, files, transports, raft, gridTransports, replacement);
    }
}
