package io.synap.server.lifecycle;

/** How a server joins its Raft group and its grid. A restart within the process keeps it. */
record ClusterStrategy(ClusterWiring.JoinStrategy joinStrategy, GridWiring.TransportFactory transports) {
    static final ClusterStrategy DEFAULT = joining(ClusterWiring::join);

    static ClusterStrategy joining(ClusterWiring.JoinStrategy joining) {
        return new ClusterStrategy(joining, (settings, _) -> GridWiring.hazelcast(settings));
    }
}
