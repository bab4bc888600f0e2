package io.synap.server.simulation.raft;

import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;

/**
 * The voters of a Raft group. Immutable.
 *
 * @param oldVoters empty unless this is a joint configuration
 * @param index the index of its log entry; -1 for the initial configuration
 */
record Configuration(List<RaftPeer> voters, List<RaftPeer> oldVoters, long index) implements RaftConfiguration {
    static Configuration of(LogEntryProto entry) {
        RaftConfigurationProto proto = entry.getConfigurationEntry();
        return new Configuration(
                ProtoUtils.toRaftPeers(proto.getPeersList()),
                ProtoUtils.toRaftPeers(proto.getOldPeersList()),
                entry.getIndex());
    }

    RaftConfigurationProto toProto() {
        return RaftConfigurationProto.newBuilder()
                .addAllPeers(ProtoUtils.toRaftPeerProtos(voters))
                .addAllOldPeers(ProtoUtils.toRaftPeerProtos(oldVoters))
                .build();
    }

    boolean isJoint() {
        return !oldVoters.isEmpty();
    }

    boolean hasVoter(RaftPeerId id) {
        return find(voters, id) != null;
    }

    boolean hasVoterInBoth(RaftPeerId id) {
        return hasVoter(id) && (!isJoint() || find(oldVoters, id) != null);
    }

    List<RaftPeer> peersExcept(RaftPeerId id) {
        return getAllPeers().stream().filter(peer -> !peer.getId().equals(id)).toList();
    }

    boolean isQuorum(Predicate<RaftPeerId> members) {
        return quorumValue(id -> members.test(id) ? 1 : 0) == 1;
    }

    /** Returns the highest value that a majority of the voters, and of the old voters, has reached. */
    long quorumValue(ToLongFunction<RaftPeerId> values) {
        long value = median(voters, values);
        return isJoint() ? Math.min(value, median(oldVoters, values)) : value;
    }

    private static long median(List<RaftPeer> peers, ToLongFunction<RaftPeerId> values) {
        long[] sorted = new long[peers.size()];
        Arrays.setAll(sorted, i -> values.applyAsLong(peers.get(i).getId()));
        Arrays.sort(sorted);
        return sorted[(sorted.length - 1) / 2];
    }

    private static @Nullable RaftPeer find(Collection<RaftPeer> peers, RaftPeerId id) {
        for (RaftPeer peer : peers) {
            if (peer.getId().equals(id)) {
                return peer;
            }
        }
        return null;
    }

    @Override
    public @Nullable RaftPeer getPeer(RaftPeerId id, RaftPeerRole... roles) {
        return find(getAllPeers(), id);
    }

    @Override
    public Collection<RaftPeer> getAllPeers(RaftPeerRole role) {
        return isJoint()
                ? Stream.concat(voters.stream(), oldVoters.stream()).distinct().toList()
                : voters;
    }

    @Override
    public Collection<RaftPeer> getCurrentPeers(RaftPeerRole role) {
        return voters;
    }

    @Override
    public Collection<RaftPeer> getPreviousPeers(RaftPeerRole role) {
        return oldVoters;
    }

    @Override
    public long getLogEntryIndex() {
        return index;
    }

    @Override
    public String toString() {
        return isJoint() ? names(oldVoters) + " -> " + names(voters) : names(voters);
    }

    static String names(List<RaftPeer> peers) {
        return peers.stream()
                .map(peer -> peer.getId().toString().replaceFirst("_\\w+$", ""))
                .sorted()
                .toList()
                .toString();
    }
}
