package io.synap.server.cluster.forwarding;

import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.util.concurrent.EventExecutor;
import io.synap.engine.EngineOptions;
import io.synap.engine.StorageEngine;
import io.synap.engine.kv.EvictionPolicy;
import io.synap.engine.kv.LruLfuMode;
import io.synap.server.core.node.DataMemoryBudget;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.MemberLink;
import io.synap.server.core.topology.MemberLinks;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;

/** Nodes whose member links deliver only when the test says so. Confined to the test's thread, which is their event loop. */
public final class SteppedMemberLinks implements AutoCloseable {
    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final List<DataNode> nodes = new ArrayList<>();
    private int messagesToMembers;
    private long queuedBytesMax = Long.MAX_VALUE;

    private final class End implements MemberLink {
        private final String peer;
        private final MemberLinks.Side side;
        private final boolean ofLeader;
        private End other = this;
        private long queuedBytes;

        End(DataNode own, DataNode peer, boolean ofLeader) {
            this.peer = leadership(peer).self();
            this.ofLeader = ofLeader;
            this.side = ofLeader
                    ? leadership(own).links().asLeader()
                    : leadership(own).links().asMember();
        }

        @Override
        public String peer() {
            return peer;
        }

        @Override
        public boolean send(Kind kind, byte[] message) {
            messagesToMembers += ofLeader ? 1 : 0;
            if (queuedBytes > queuedBytesMax) {
                throw new AssertionError("the queue of the link has overflowed");
            }
            queuedBytes += message.length;
            loop().execute(() -> {
                if (other.side.links().contains(other)) {
                    other.side.onMessage(other, kind, ByteBuffer.wrap(message));
                }
                boolean wasWritable = isWritable();
                queuedBytes -= message.length;
                if (!wasWritable && isWritable()) {
                    side.onDrained(this);
                }
            });
            return true;
        }

        @Override
        public boolean isWritable() {
            return queuedBytes <= queuedBytesMax / 4;
        }

        @Override
        public void close() {
            side.onClose(this);
            other.side.onClose(other);
        }
    }

    private static LeaderTracker leadership(DataNode node) {
        return Objects.requireNonNull(node.leaderTracker());
    }

    /** Lets the test fail if a link queues more than this. A link is writable up to a quarter of it. */
    public void limitQueues(long bytes) {
        queuedBytesMax = bytes;
    }

    /** Adds a follower without a link. */
    public DataNode add() {
        StorageEngine engine = new StorageEngine(new EngineOptions(1, LruLfuMode.LRU, 1 << 20));
        DataMemoryBudget budget = new DataMemoryBudget(engine::usedBytes, 0, EvictionPolicy.ALLKEYS_LRU);
        DataNode node = new DataNode(engine, null, budget, Clock.systemUTC(), new SplittableRandom(1));
        node.setLeaderTracker(new LeaderTracker("n" + nodes.size(), new SecureRandom(), System::nanoTime));
        node.changeRole(ReplicationRole.REPLICA);
        leadership(node).links().start(() -> new MemberLinks.Client() {
            @Override
            public boolean isEnabled() {
                return true;
            }

            @Override
            public boolean isCutOff() {
                return false;
            }

            @Override
            public CompletableFuture<Long> fence() {
                throw new AssertionError("a registration needs no fence");
            }
        });
        nodes.add(node);
        return node;
    }

    /** Closes all links, and lets a node lead. */
    public void elect(int leader) {
        for (DataNode each : nodes) {
            if (!each.isNonLeaderMember()) {
                each.changeRole(ReplicationRole.LOADING);
                leadership(each).links().asLeader().links().forEach(MemberLink::close);
                each.changeRole(ReplicationRole.REPLICA);
            }
            leadership(each).setLeader("n" + leader);
        }
        nodes.get(leader).changeRole(ReplicationRole.PRIMARY);
    }

    /** A member loses its link and its leader, and then finds the same leader again. */
    public void rediscoverLeader(int member, int leader) {
        LeaderTracker tracker = leadership(nodes.get(member));
        cut(member);
        tracker.setLeader(null);
        tracker.setLeader("n" + leader);
        link(member);
    }

    /** The leader resigns, finds no successor, and leads again without an election. */
    public void abortHandover(int leader) {
        DataNode node = nodes.get(leader);
        node.changeRole(ReplicationRole.LOADING);
        leadership(node).links().asLeader().links().forEach(MemberLink::close);
        nodes.forEach(each -> leadership(each).markResigned("n" + leader));
        node.changeRole(ReplicationRole.REPLICA);
        node.changeRole(ReplicationRole.PRIMARY);
    }

    /** Links members to the leader, and delivers everything. */
    public void link(int... members) {
        DataNode leader = nodes.stream()
                .filter(each -> !each.isNonLeaderMember())
                .findFirst()
                .orElseThrow();
        for (int member : members) {
            End ofLeader = new End(leader, nodes.get(member), true);
            End ofMember = new End(nodes.get(member), leader, false);
            ofLeader.other = ofMember;
            ofMember.other = ofLeader;
            ofLeader.side.onOpen(ofLeader);
            ofMember.side.onOpen(ofMember);
        }
        deliver();
    }

    public void cut(int member) {
        Objects.requireNonNull(leadership(nodes.get(member)).links().toLeader()).close();
    }

    /** Delivers everything; returns the number of messages to members since the last call. */
    public int deliver() {
        channel.runPendingTasks();
        int count = messagesToMembers;
        messagesToMembers = 0;
        return count;
    }

    public EventExecutor loop() {
        return channel.eventLoop();
    }

    @Override
    public void close() {
        nodes.forEach(each -> each.engine().close());
    }
}
