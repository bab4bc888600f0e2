package io.synap.server.simulation.raft;

import java.io.IOException;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;

/** One round of pre-votes or votes. Confined to the candidate's monitor. */
final class ModelElection {
    enum Phase {
        PRE_VOTE,
        VOTE,
        /** A vote for a leadership transfer or an early election, which is also repeated without a pre-vote. */
        FORCED_VOTE
    }

    private final ModelMember member;
    private final Phase phase;
    private final Configuration configuration;
    private final Set<RaftPeerId> granted = new HashSet<>();
    private final Set<RaftPeerId> rejected = new HashSet<>();
    private int outstanding;

    ModelElection(ModelMember member, Phase phase) {
        this.member = member;
        this.phase = phase;
        this.configuration = member.configuration();
    }

    void start() throws IOException {
        if (!configuration.hasVoter(member.id)) {
            shutDown();
            return;
        }
        granted.add(member.id);
        configuration.peersExcept(member.id).forEach(this::requestVote);
        member.after(member.randomElectionMillis(), () -> {
            if (isSoleOldVoter()) {
                win();
            } else {
                member.startRound(phase == Phase.FORCED_VOTE ? phase : Phase.PRE_VOTE);
            }
        });
        decide();
    }

    private void requestVote(RaftPeer peer) {
        RequestVoteRequestProto request = RequestVoteRequestProto.newBuilder()
                .setServerRequest(member.header(peer))
                .setPreVote(phase == Phase.PRE_VOTE)
                .setCandidateTerm(member.term)
                .setCandidateLastEntry(member.termIndex(member.log.lastIndex()))
                .build();
        Consumer<ModelMember.Step> inRound = member.inCurrentRole();
        outstanding++;
        member.process.spawn("raft-election", () -> {
            try {
                RequestVoteReplyProto reply = member.server.options.termGuard().sendVoteRequest(request, sent ->
                        (RequestVoteReplyProto) member.server.callPeer(peer, sent));
                inRound.accept(() -> onReply(peer.getId(), reply));
            } catch (IOException e) {
                inRound.accept(this::onCallEnded);
            }
        });
    }

    private void onReply(RaftPeerId voter, RequestVoteReplyProto reply) throws IOException {
        if (reply.getShouldShutdown()) {
            shutDown();
        } else if (reply.getTerm() > member.term) {
            member.follow(reply.getTerm());
        } else {
            (reply.getServerReply().getSuccess() ? granted : rejected).add(voter);
            onCallEnded();
        }
    }

    private void onCallEnded() throws IOException {
        outstanding--;
        decide();
    }

    private void decide() throws IOException {
        if (!configuration.isQuorum(voter -> !rejected.contains(voter))) {
            member.becomeFollower();
        } else if (configuration.isQuorum(granted::contains) || (outstanding == 0 && isSoleOldVoter())) {
            win();
        } else if (outstanding == 0) {
            member.becomeFollower();
        }
    }

    /** While a group grows from one voter to two, Ratis elects the first without the reply of the second. */
    private boolean isSoleOldVoter() {
        return configuration.oldVoters().size() == 1 && configuration.hasVoterInBoth(member.id);
    }

    private void win() throws IOException {
        if (phase == Phase.PRE_VOTE) {
            member.startRound(Phase.VOTE);
        } else {
            member.becomeLeader();
        }
    }

    private void shutDown() {
        member.trace("stops, because it is no voter");
        member.close();
        member.stateMachine.notifyServerShutdown(member.view.getRoleInfoProto(), false);
    }
}
