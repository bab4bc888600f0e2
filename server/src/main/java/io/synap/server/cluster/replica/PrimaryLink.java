package io.synap.server.cluster.replica;

import io.synap.replication.clock.PersistedClock;
import io.synap.replication.fullsync.FullSyncReceiver;
import io.synap.replication.log.WalRecordBuilder;
import io.synap.replication.replica.ClientPorts;
import io.synap.replication.replica.ReplicaCallbacks;
import io.synap.replication.replica.ReplicaOptions;
import io.synap.replication.replica.ReplicationClocks;
import io.synap.replication.replica.ReplicationReceiver;
import io.synap.replication.replica.ReplicationStorage;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.function.Function;

/** Follows the primary on a thread of its own, and applies what it sends to the node. Thread-safe. */
final class PrimaryLink {
    private final ReplicationService.Dependencies parts;
    private final DataNode node;
    private final PeerAddress address;
    private final PrimaryConnector client;
    private final ReplicationReceiver receiver;
    private final ReplicationThread thread;
    private volatile ClientPorts clientPorts = new ClientPorts(0, 0);

    /** @param optionsWithWake makes the options, with an action that wakes the thread */
    PrimaryLink(
            ReplicationService.Dependencies parts,
            ReplicationStorage source,
            ReplicationClocks timing,
            Function<Runnable, ReplicaOptions> optionsWithWake) {
        ReplicaOptions options = optionsWithWake.apply(this::wake);
        this.parts = parts;
        this.node = parts.node();
        this.address = PeerAddress.parse(options.following().primary());
        this.client = new PrimaryConnector(parts.vertx(), parts.tls(), address);
        this.receiver = new ReplicationReceiver(
                source, new Replica(), options, timing, client::connect, node.role() == ReplicationRole.REPLICA);
        this.thread = new ReplicationThread("synap-follower", receiver::step, receiver::close);
        source.log().onSynced(position -> wake());
    }

    void start() {
        thread.start();
    }

    private void wake() {
        thread.wake();
    }

    ReplicationReceiver receiver() {
        return receiver;
    }

    /** The ports of the primary for clients. */
    ClientPorts clientPorts() {
        return clientPorts;
    }

    void close() {
        // Ends an attempt to connect, for which the thread would wait.
        client.close();
        thread.close();
    }

    private final class Replica implements ReplicaCallbacks {
        @Override
        public void replay(WalRecordBuilder record) {
            node.replay(record);
        }

        @Override
        public void accepted(ClientPorts ports) {
            List<String> names = new ArrayList<>();
            if (ports.resp() > 0) {
                names.add(address.host() + ":" + ports.resp());
            }
            if (ports.http() > 0) {
                names.add("http://" + address.host() + ":" + ports.http());
            }
            clientPorts = ports;
            node.setPrimaryAddress(names.isEmpty() ? null : String.join(" or ", names));
        }

        @Override
        public void copying() {
            if (node.role() == ReplicationRole.REPLICA) {
                node.become(ReplicationRole.LOADING);
            }
        }

        @Override
        public void complete() {
            ReplicationStorage source = Objects.requireNonNull(parts.stored().source());
            FullSyncReceiver.deleteReplaced(source.files(), source.directory());
            if (node.role() == ReplicationRole.LOADING) {
                node.become(ReplicationRole.REPLICA);
            }
        }

        @Override
        public void reopen() {
            parts.restart().run();
        }

        @Override
        public void failed(Throwable reason) {
            var _ = node.fault(reason);
        }

        @Override
        public PersistedClock timeOf(long stateMillis, OptionalLong offsetMillis) {
            return node.time().persistedAt(stateMillis, offsetMillis);
        }

        @Override
        public void clockOffset(long offsetMillis) {
            node.time().followPrimary(offsetMillis);
        }
    }
}
