package io.synap.replication.raft;

import static io.synap.replication.AwaitConditions.awaitTrue;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.replication.files.DiskFileStore;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.JavaUtils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Member a restarts while b is down. Member c grants every vote, and sends no RPC by itself. */
@Tag("ci")
@EnabledOnOs(OS.LINUX) // Only Linux routes 127.0.0.2 by default.
final class ClonedMemberGuardTest implements RaftTermGuard.Listener {
    private final List<Long> preVoteNanos = new CopyOnWriteArrayList<>();

    @TempDir
    Path folder;

    @Test
    void onlyTheProcessAtTheAddressOfTheMemberIsElected() throws IOException {
        List<ClusterMember> members = InProcessRaftMember.threeOnFreePorts();
        RaftGroupId id = bootstrapAndStop(members);
        ScriptedFollower voter = new ScriptedFollower(folder.resolve("voter"), false, id, members.reversed());
        try {
            // Ratis ignores the vote of a member with an empty log.
            var entry =
                    voter.append(ScriptedFollower.LEADER, 1, null, new byte[1]).getEntries(0);
            var _ = voter.log().appendEntry(entry).join();
            voter.guard.setListeners(this);
            try (var clone = new InProcessRaftMember(members, "a", folder, "127.0.0.2")) {
                awaitTrue(60, () -> clone.term > 0 || preVoteNanos.size() >= 2);

                assertThat(clone.term).as("the term that the clone leads").isZero();
                assertThat(voter.info().getCurrentTerm()).isZero();
                assertThat(Duration.ofNanos(preVoteNanos.get(1) - preVoteNanos.get(0)))
                        .as("the time for the voter's own election timeout")
                        .isGreaterThan(Duration.ofSeconds(4));
            }
            try (var original = new InProcessRaftMember(members, "a", folder)) {
                RaftGroupClient group = new RaftGroupClient(members, null);
                group.setClusterId(id);
                voter.matchIndexes.exchange(group, "a");

                awaitTrue(60, () -> original.term > 0);
            }
        } finally {
            voter.stop();
        }
    }

    private RaftGroupId bootstrapAndStop(List<ClusterMember> members) throws IOException {
        List<InProcessRaftMember> running = new ArrayList<>();
        try {
            for (ClusterMember member : members) {
                running.add(new InProcessRaftMember(members, member.name(), folder));
            }
            awaitTrue(90, () -> running.stream().anyMatch(member -> member.term > 0));
            InProcessRaftMember leader =
                    running.stream().filter(member -> member.term > 0).findAny().orElseThrow();
            leader.log.becomeLeader(leader.term, leader.consensus);
            leader.write();
            awaitTrue(() -> running.stream().allMatch(member -> member.operations() == 1));
        } finally {
            running.parallelStream().forEach(member -> JavaUtils.runAsUnchecked(member::close));
        }
        return Objects.requireNonNull(RaftNode.clusterIdOf(new DiskFileStore(), folder.resolve("a")));
    }

    @Override
    public void beforeAppend(RaftServer.Division member, AppendEntriesRequestProto request) {}

    @Override
    public boolean allowsVote(RequestVoteRequestProto request) {
        if (request.getPreVote()) {
            preVoteNanos.add(System.nanoTime());
        }
        return true;
    }
}
