package io.synap.server.replica;

import io.synap.replication.clock.KeptTime;
import io.synap.replication.copy.IncomingCopy;
import io.synap.replication.log.RecordBuilder;
import io.synap.replication.shipping.ClientPorts;
import io.synap.replication.shipping.Follower;
import io.synap.replication.shipping.ReplicaNode;
import io.synap.replication.shipping.ReplicaOptions;
import io.synap.replication.shipping.Source;
import io.synap.replication.shipping.Timing;
import io.synap.server.node.Node;
import io.synap.server.node.Role;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.function.Function;

/** Follows the primary on a thread of its own, and applies what it sends to the node. Thread-safe. */
final class PrimaryLink {
    private final Replication.Parts parts;
    private final Node node;
    private final PeerAddress address;
    private final PeerClient client;
    private final Follower follower;
    private final StepThread thread;
    private volatile ClientPorts clientPorts = new ClientPorts(0, 0);

    /** @param optionsWithWake makes the options, with an action that wakes the thread */
    PrimaryLink(
            Replication.Parts parts, Source source, Timing timing, Function<Runnable, ReplicaOptions> optionsWithWake) {
        ReplicaOptions options = optionsWithWake.apply(this::wake);
        this.parts = parts;
        this.node = parts.node();
        this.address = PeerAddress.parse(options.following().primary());
        this.client = new PeerClient(parts.vertx(), parts.tls(), address);
        this.follower =
                new Follower(source, new Replica(), options, timing, client::connect, node.role() == Role.REPLICA);
        this.thread = new StepThread("synap-follower", follower::step, follower::close);
        source.log().onSynced(position -> wake());
    }

    void start() {
        thread.start();
    }

    private void wake() {
        thread.wake();
    }

    Follower follower() {
        return follower;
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

    private final class Replica implements ReplicaNode {
        @Override
        public void replay(RecordBuilder record) {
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
            node.follows(names.isEmpty() ? null : String.join(" or ", names));
        }

        @Override
        public void copying() {
            if (node.role() == Role.REPLICA) {
                node.become(Role.LOADING);
            }
        }

        @Override
        public void complete() {
            Source source = Objects.requireNonNull(parts.stored().source());
            IncomingCopy.forgetReplaced(source.files(), source.directory());
            if (node.role() == Role.LOADING) {
                node.become(Role.REPLICA);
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
        public KeptTime timeOf(long stateMillis, OptionalLong offsetMillis) {
            return node.time().keptAt(stateMillis, offsetMillis);
        }

        @Override
        public void clockOffset(long offsetMillis) {
            node.time().followPrimary(offsetMillis);
        }
    }
}
