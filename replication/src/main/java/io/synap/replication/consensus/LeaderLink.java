package io.synap.replication.consensus;

import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import org.apache.ratis.client.RaftClient;
import org.apache.ratis.protocol.Message;

/** The persistent RPC connection of a spare to the presumed leader. Confined to one thread. */
public final class LeaderLink implements Closeable {
    private final Group group;
    private final Member leader;
    private final RaftClient client;

    /** @throws IllegalArgumentException if no member has this name */
    public LeaderLink(Group group, String name) {
        this.group = group;
        this.leader = group.member(name);
        this.client = group.client(name, Group.REPLY_TIME_MAX);
    }

    public Member leader() {
        return leader;
    }

    /** The cluster as this member sees it. */
    public ClusterStatus status() throws IOException {
        return ask(open -> ClusterStatus.of(List.of(
                open.getGroupManagementApi(leader.id()).info(group.raft().getGroupId()))));
    }

    /** Fetches the leader's own status. */
    public Standing standing() throws IOException {
        return ask(open -> Standing.parse(Group.send(open, leader, Message.EMPTY, 0)));
    }

    /** Sends the heartbeat of a spare; returns all spares that the leader knows. */
    public List<Spare> report(Spare self) throws IOException {
        return ask(open -> Spare.parse(Group.consult(open, leader, Spare.QUESTION + Spare.print(List.of(self)))));
    }

    private <T> T ask(Group.Question<T> question) throws IOException {
        try {
            return question.ask(client);
        } catch (RuntimeException away) { // the transport throws these
            throw new IOException(leader.name() + " does not answer", away);
        }
    }

    @Override
    public void close() throws IOException {
        client.close();
    }
}
