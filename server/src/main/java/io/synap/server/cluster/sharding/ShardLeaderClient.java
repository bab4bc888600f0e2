package io.synap.server.cluster.sharding;

import io.synap.replication.raft.ClusterMember;
import io.synap.replication.raft.RaftGroupClient;
import io.synap.replication.raft.ShardGroupRpcConnection;
import io.synap.replication.raft.TlsFailureLogger;
import java.io.ByteArrayInputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Sends RPCs to the leader of one shard group, and rediscovers it after a failure. Confined to one thread, which
 * blocks.
 *
 * <p>A request has the cluster id, the numbers of the sending and the target group, its kind, and a body. A response
 * has a status, and a body or a reason.
 */
public final class ShardLeaderClient implements Closeable {

    /** Writes the body of a request or of a response. */
    @FunctionalInterface
    public interface Body {
        Body NONE = out -> {};

        void writeTo(DataOutputStream out) throws IOException;
    }

    static final int OK = 0;
    static final int FAILED = 1;
    static final int REFUSED = 2;

    private final RaftGroupClient own;
    private final int number;
    private final Supplier<List<ClusterMember>> members;
    private final Supplier<ClusterTopology> list;
    private final Duration timeout;
    private @Nullable ShardGroupRpcConnection connection;

    /** Null for the clients that add a group to the cluster. */
    private @Nullable GroupCopyGuard guard;

    /** The member that is called instead of the leader. */
    private @Nullable ClusterMember only;

    /**
     * @param own the group of this node, whose certificates are used
     * @param number of the group that is meant; other groups refuse the requests
     * @param members those that are asked for their leader
     */
    ShardLeaderClient(
            RaftGroupClient own,
            int number,
            Supplier<List<ClusterMember>> members,
            Supplier<ClusterTopology> list,
            Duration timeout) {
        this.own = own;
        this.number = number;
        this.members = members;
        this.list = list;
        this.timeout = timeout;
    }

    /** Another client, for one member of the same group. The caller closes it. From any thread. */
    ShardLeaderClient toMember(ClusterMember member) {
        ShardLeaderClient client = new ShardLeaderClient(own, number, members, list, timeout);
        client.only = member;
        client.guard = guard;
        return client;
    }

    /** Lets a guard admit each request of this client. */
    ShardLeaderClient guardedBy(GroupCopyGuard admitting) {
        guard = admitting;
        return this;
    }

    /**
     * Returns the body of the response.
     *
     * @throws IOException a {@link RpcRefusedException}, or another one if the outcome is not known
     */
    public DataInputStream call(String kind, Body body) throws IOException {
        if (guard != null) {
            guard.admit(number, kind, this);
        }
        return send(kind, body);
    }

    /** For the guard. This request changes nothing in the other group. */
    ShardGroupStatus fetchStatusUnguarded() throws IOException {
        return ShardGroupStatus.read(send(ShardGroupStatus.REQUEST, Body.NONE));
    }

    private DataInputStream send(String kind, Body body) throws IOException {
        byte[] request = ShardGroupRpcCodec.bytes(out -> {
            ClusterTopology known = list.get();
            out.writeUTF(known.clusterId());
            out.writeInt(known.self());
            out.writeInt(number);
            out.writeUTF(kind);
            body.writeTo(out);
        });
        try {
            DataInputStream response = input(connection().call(request));
            return switch (response.readByte()) {
                case OK -> response;
                case REFUSED -> throw new RpcRefusedException(response.readUTF());
                default -> throw new IOException(response.readUTF());
            };
        } catch (IOException failed) {
            close();
            throw failed;
        }
    }

    static DataInputStream input(ByteBuffer buffer) {
        byte[] bytes = new byte[buffer.remaining()];
        buffer.get(bytes);
        return new DataInputStream(new ByteArrayInputStream(bytes));
    }

    private ShardGroupRpcConnection connection() throws IOException {
        ShardGroupRpcConnection open = connection;
        if (open == null) {
            open = only == null ? connect(members.get()) : connect(only);
            connection = open;
        }
        return open;
    }

    private ShardGroupRpcConnection connect(ClusterMember member) throws IOException {
        RaftGroupClient group = own.other(List.of(member));
        try {
            if (group.discover(member) == RaftGroupClient.BootstrapStage.EXISTS) {
                return group.connect(member.name(), timeout);
            }
        } catch (IOException | IllegalArgumentException unreachable) { // the latter if it is no member any more
            throw new IOException("it does not answer; start or remove it", unreachable);
        }
        throw new IOException("it has not joined its group");
    }

    private ShardGroupRpcConnection connect(List<ClusterMember> known) throws IOException {
        RaftGroupClient group = own.other(known);
        IOException missing = new IOException("the group of " + ClusterTopology.print(known)
                + " has no leader, or does not answer; names and addresses are those of its cluster.nodes");
        for (ClusterMember each : known) {
            try {
                String leader = group.discover(each) == RaftGroupClient.BootstrapStage.EXISTS
                        ? group.status().leader()
                        : "";
                if (!leader.isEmpty()) {
                    return group.connect(leader, timeout);
                }
            } catch (IOException | IllegalArgumentException unreachable) { // the latter if it is no member any more
                missing.addSuppressed(unreachable);
            }
        }
        throw Stream.of(missing.getSuppressed())
                .flatMap(each -> TlsFailureLogger.tlsCause(each).stream())
                .findFirst()
                .map(reason -> new IOException(
                        "TLS with the group of " + ClusterTopology.print(known) + " fails: " + reason.getMessage()
                                + "; all groups need tls.replication, and certificates of a CA in tls.primary_ca",
                        missing))
                .orElse(missing);
    }

    /** Ends the connection; the next request opens another one. */
    @Override
    public void close() throws IOException {
        ShardGroupRpcConnection open = connection;
        connection = null;
        if (open != null) {
            open.close();
        }
    }
}
