package io.synap.server.testkit;

import java.io.IOException;
import java.nio.file.Path;

/** A cluster of two groups in this process, with one member each. Group 1 has all shards at first. Thread-safe. */
public final class TwoGroupCluster extends ShardGroupCluster {

    /** Two clusters, which {@link #join} makes one. */
    public TwoGroupCluster(Path folder, String... settings) throws IOException {
        super(folder, 2, null, settings);
        startFirst(2);
    }

    public TwoGroupCluster(TestServer.Starter starter, Path folder, String... settings) throws IOException {
        super(folder, 2, null, settings);
        startWith(starter);
        startFirst(2);
    }

    /** Adds the second group, and waits until both know each other. */
    public TwoGroupCluster join() {
        add(2);
        awaitKnown();
        return this;
    }

    /** Waits until each group knows the leader of the other one. */
    public void awaitKnown() {
        awaitKnown(2);
    }
}
