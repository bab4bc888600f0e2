package io.synap.server.shards;

import io.synap.replication.consensus.Group;
import io.synap.replication.consensus.GroupLink;
import io.synap.replication.consensus.Member;
import java.io.ByteArrayInputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends RPCs to the leader of one shard group, and rediscovers it after a failure. Confined to one thread, which
 * blocks.
 *
 * <p>A request has the cluster id, the numbers of the sending and the target group, its kind, and a body. A response
 * has a status, and a body or a reason.
 */
public final class GroupClient implements Closeable {

    /** Writes the body of a request or of a response. */
    @FunctionalInterface
    public interface Body {
        Body NONE = out -> {};

        void writeTo(DataOutputStream out) throws IOException;
    }

    static final int ANSWERED = 0;
    static final int FAILED = 1;
    static final int REFUSED = 2;

    private final Group own;
    private final int number;
    private final Supplier<List<Member>> members;
    private final Supplier<GroupList> list;
    private final Duration patience;
    private @Nullable GroupLink link;

    /**
     * @param own the group of this node, whose certificates are used
     * @param number of the group that is meant; other groups refuse the requests
     * @param members those that are asked for their leader
     */
    GroupClient(Group own, int number, Supplier<List<Member>> members, Supplier<GroupList> list, Duration patience) {
        this.own = own;
        this.number = number;
        this.members = members;
        this.list = list;
        this.patience = patience;
    }

    /**
     * Returns the body of the response.
     *
     * @throws IOException a {@link RefusedException}, or another one if the outcome is not known
     */
    public DataInputStream ask(String kind, Body body) throws IOException {
        byte[] question = Wire.bytes(out -> {
            GroupList known = list.get();
            out.writeUTF(known.cluster());
            out.writeInt(known.self());
            out.writeInt(number);
            out.writeUTF(kind);
            body.writeTo(out);
        });
        try {
            DataInputStream answer = input(link().ask(question));
            return switch (answer.readByte()) {
                case ANSWERED -> answer;
                case REFUSED -> throw new RefusedException(answer.readUTF());
                default -> throw new IOException(answer.readUTF());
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

    private GroupLink link() throws IOException {
        GroupLink open = link;
        if (open == null) {
            open = connect(members.get());
            link = open;
        }
        return open;
    }

    private GroupLink connect(List<Member> known) throws IOException {
        Group group = own.other(known);
        IOException missing = new IOException("the group of " + GroupList.print(known)
                + " has no leader, or does not answer; names and addresses are those of its cluster.nodes");
        for (Member each : known) {
            try {
                String leader =
                        group.find(each) == Group.Stage.EXISTS ? group.status().leader() : "";
                if (!leader.isEmpty()) {
                    return group.link(leader, patience);
                }
            } catch (IOException | IllegalArgumentException away) { // the latter if it is no member any more
                missing.addSuppressed(away);
            }
        }
        throw missing;
    }

    /** Ends the connection; the next request opens another one. */
    @Override
    public void close() throws IOException {
        GroupLink open = link;
        link = null;
        if (open != null) {
            open.close();
        }
    }
}
