package io.synap.replication.raft;

import java.io.IOException;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.protocol.RaftPeerId;

/**
 * A member of a cluster.
 *
 * @param address the {@code host:port} at which the other members reach it; an IPv6 address is in brackets
 */
public record ClusterMember(String name, String address) {
    /** Parses {@code name@host:port}. */
    public static ClusterMember parse(String text) {
        int at = text.indexOf('@');
        return new ClusterMember(text.substring(0, at), text.substring(at + 1));
    }

    /** The text that {@link #parse} reads. */
    @Override
    public String toString() {
        return name + "@" + address;
    }

    /** The peer id. Ratis keeps the first address that it learns for an id, so another address needs another id. */
    RaftPeerId id() {
        return RaftPeerId.valueOf(name + "_" + Integer.toHexString(address.hashCode()));
    }

    /** Extracts the member name from a peer {@link #id}. */
    static String name(RaftPeerId id) {
        String text = id.toString();
        return text.substring(0, Math.max(0, text.lastIndexOf('_')));
    }

    static String name(RaftPeerProto peer) {
        return name(RaftPeerId.valueOf(peer.getId()));
    }

    /** Creates the exception for a server that tries to join under this running member's name. */
    public IOException nameConflictException() {
        return new IOException("the cluster has a member " + name + " at " + address
                + ", which runs; give this server another name (cluster.node)");
    }

    public String host() {
        return address.substring(0, address.lastIndexOf(':'));
    }

    public int port() {
        return Integer.parseInt(address.substring(address.lastIndexOf(':') + 1));
    }
}
