package io.synap.server.cluster.replica;

import io.synap.replication.clock.PersistedClock;
import io.synap.replication.fullsync.FullSyncReceiver;
import io.synap.replication.log.WalRecordBuilder;
import io.synap.replication.replica.ClientPorts;
import io.synap.replication.replica.PrimaryStatus;
import io.synap.replication.replica.ReplicaCallbacks;
import io.synap.replication.replica.ReplicaOptions;
import io.synap.replication.replica.ReplicationClocks;
import io.synap.replication.replica.ReplicationReceiver;
import io.synap.replication.replica.ReplicationStorage;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Replicates from the primary on a dedicated thread, and applies the received records to the node. Thread-safe. */
final class PrimaryLink {
    private final ReplicationService.Dependencies dependencies;
    private final DataNode node;
    private final boolean acceptsFullSync;
    private final PeerAddress address;
    private final PrimaryConnector connector;
    private final ReplicationReceiver receiver;
    private final ReplicationThread thread;
    private volatile ClientPorts clientPorts = new ClientPorts(0, 0);

    /** The current connection, until it streams the log. Confined to the replication thread. */
    private @Nullable TcpReplicationLink newLink;

    /**
     * Creates the link, without starting it.
     *
     * @param acceptsFullSync whether the primary may replace the local data
     * @param optionsFactory builds the options from a callback that wakes the replication thread
     */
    PrimaryLink(
            ReplicationService.Dependencies dependencies,
            ReplicationStorage storage,
            ReplicationClocks clocks,
            boolean acceptsFullSync,
            Function<Runnable, ReplicaOptions> optionsFactory) {
        ReplicaOptions options = optionsFactory.apply(this::wake);
        this.dependencies = dependencies;
        this.node = dependencies.node();
        this.acceptsFullSync = acceptsFullSync;
        this.address = PeerAddress.parse(options.replicaOf().primary());
        this.connector = new PrimaryConnector(dependencies.vertx(), dependencies.tls(), address);
        this.receiver = new ReplicationReceiver(
                storage, new Replica(), options, clocks, this::connect, node.role() == ReplicationRole.REPLICA);
        this.thread = new ReplicationThread("synap-follower", this::step, receiver::close);
        storage.log().onSynced(position -> wake());
    }

    void start() {
        thread.start();
    }

    private TcpReplicationLink connect() throws IOException {
        TcpReplicationLink link = connector.connect();
        newLink = link;
        return link;
    }

    private long step() {
        long delayNanos = receiver.step();
        TcpReplicationLink link = newLink;
        if (link != null && receiver.status().stage() == PrimaryStatus.Stage.STREAMING) {
            newLink = null;
            thread.takeOverIo(link, dependencies.vertx());
        }
        return delayNanos;
    }

    private void wake() {
        thread.wake();
    }

    ReplicationReceiver receiver() {
        return receiver;
    }

    /** The primary's client ports. */
    ClientPorts clientPorts() {
        return clientPorts;
    }

    void close() {
        // Abort any connection attempt first; the thread would otherwise block on it.
        connector.close();
        thread.close();
    }

    private final class Replica implements ReplicaCallbacks {
        @Override
        public void replay(WalRecordBuilder record) {
            node.replay(record);
        }

        @Override
        public void onAccepted(ClientPorts ports) {
            List<String> addresses = new ArrayList<>();
            if (ports.resp() > 0) {
                addresses.add(address.host() + ":" + ports.resp());
            }
            if (ports.http() > 0) {
                addresses.add("http://" + address.host() + ":" + ports.http());
            }
            clientPorts = ports;
            node.setPrimaryAddress(addresses.isEmpty() ? null : String.join(" or ", addresses));
        }

        @Override
        public boolean acceptsFullSync() {
            return acceptsFullSync;
        }

        @Override
        public void onFullSyncStarted() {
            if (node.role() == ReplicationRole.REPLICA) {
                node.changeRole(ReplicationRole.LOADING);
            }
        }

        @Override
        public void onDataConsistent() {
            ReplicationStorage storage =
                    Objects.requireNonNull(dependencies.persistence().storage());
            FullSyncReceiver.deleteReplaced(storage.files(), storage.directory());
            if (node.role() == ReplicationRole.LOADING) {
                node.changeRole(ReplicationRole.REPLICA);
            }
        }

        @Override
        public void reopen() {
            dependencies.restart().run();
        }

        @Override
        public void onFailure(Throwable reason) {
            var _ = node.failStop(reason);
        }

        @Override
        public PersistedClock timeOf(long stateMillis, long offsetMillis) {
            return node.time().stateForReplica(stateMillis, offsetMillis);
        }

        @Override
        public void onClockOffset(long offsetMillis) {
            node.time().followPrimary(offsetMillis);
        }
    }
}
