package io.synap.server.cluster;

import io.synap.replication.consensus.ClusterStatus;
import io.synap.replication.consensus.Consensus;
import io.synap.replication.consensus.Group;
import io.synap.replication.consensus.Member;
import io.synap.replication.consensus.Place;
import io.synap.replication.consensus.Standing;
import io.synap.replication.copy.Following;
import io.synap.replication.history.SequenceVector;
import io.synap.replication.shipping.Source;
import io.synap.server.node.Node;
import io.synap.server.node.Role;
import io.synap.server.replica.Stored;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A member that takes no part yet, because it copies the data of another one. Thread-safe. When it has everything that was agreed on
 * up to some place, it starts again there as a member.
 */
public final class MemberCopy implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MemberCopy.class);
    private static final long LOOK_MILLIS = 100;
    private static final int LOOKS_PER_CHECK = 50;
    private static final int MISSES_MAX = 3;

    private final Group group;
    private final String self;
    private final Node node;
    private final Stored stored;
    private final Runnable restart;
    private final CountDownLatch closing = new CountDownLatch(1);
    /** How often the member whose data is copied did not answer. Confined to the thread that copies. */
    private int misses;

    /** @param restart lets the server start again as a member */
    public MemberCopy(Group group, String self, Node node, Stored stored, Runnable restart) {
        this.group = group;
        this.self = self;
        this.node = node;
        this.stored = stored;
        this.restart = restart;
    }

    public void start() {
        Thread.ofVirtual().name("synap-member-copy").start(this::copy);
    }

    private void copy() {
        Standing wanted = null;
        try {
            for (int look = 1; !closing.await(LOOK_MILLIS, TimeUnit.MILLISECONDS); look++) {
                if (look % LOOKS_PER_CHECK == 0 && isWithoutSource()) {
                    return;
                }
                if (node.role() != Role.REPLICA) {
                    continue;
                }
                if (wanted == null) {
                    wanted = ask();
                } else if (wanted.sequences().isWithin(source().sequences())) {
                    ClusterStatus status = status();
                    if (status != null) {
                        join(Objects.requireNonNull(wanted.place()), status);
                        return;
                    }
                }
            }
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        } catch (IOException failed) {
            var _ = node.fault(failed);
        }
    }

    /** Copies from another member if the present one is away for some time, or has another port. Returns whether it does. */
    private boolean isWithoutSource() throws IOException {
        String other = null;
        for (Member each : group.others(self)) {
            try {
                int port = group.find(each) == Group.Stage.EXISTS
                        ? group.ask(each.name()).replicationPort()
                        : 0;
                String address = each.host() + ":" + port;
                if (address.equals(stored.following().primary())) {
                    misses = 0;
                    return false;
                }
                other = port == 0 ? other : address;
            } catch (IOException | RuntimeException away) {
                LOG.debug("{} does not answer", each.name(), away);
            }
        }
        misses++;
        if (other == null || misses < MISSES_MAX) {
            return false;
        }
        LOG.info(
                "{} does not answer any more, so this server copies the data of {}",
                stored.following().primary(),
                other);
        stored.change(new Following(other, "", true, SequenceVector.ZERO));
        restart.run();
        return true;
    }

    /** What any other member says about itself; null if none answers that has a place. */
    private @Nullable Standing ask() {
        for (Member other : group.others(self)) {
            try {
                if (group.find(other) == Group.Stage.EXISTS) {
                    Standing answer = group.ask(other.name());
                    if (answer.place() != null) {
                        return answer;
                    }
                }
            } catch (IOException | RuntimeException away) {
                LOG.debug("{} does not answer", other.name(), away);
            }
        }
        return null;
    }

    private @Nullable ClusterStatus status() {
        try {
            return group.status();
        } catch (IOException away) {
            LOG.debug("no member answers", away);
            return null;
        }
    }

    private Source source() {
        return Objects.requireNonNull(stored.source());
    }

    private void join(Place place, ClusterStatus status) throws IOException {
        // In this order: a place is only true for data that is on the disk.
        source().log().awaitSynced(source().log().appended());
        Consensus.takeMembers(source().directory(), self, place, status);
        place.keep(source().files(), source().directory());
        stored.change(stored.following().changed("", false));
        LOG.info("this server has the data of the cluster, and takes part again");
        restart.run();
    }

    @Override
    public void close() {
        closing.countDown();
    }
}
