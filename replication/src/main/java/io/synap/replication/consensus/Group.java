package io.synap.replication.consensus;

import java.io.File;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.client.RaftClient;
import org.apache.ratis.client.RaftClientConfigKeys;
import org.apache.ratis.client.api.GroupManagementApi;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.proto.RaftProtos.LogInfoProto;
import org.apache.ratis.protocol.GroupInfoReply;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.exceptions.TimeoutIOException;
import org.apache.ratis.retry.RetryPolicies;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.apache.ratis.util.ProtoUtils;
import org.apache.ratis.util.TimeDuration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends RPCs to the members of one Raft group: at first those of cluster.nodes, then those of the Raft configuration.
 * Thread-safe; the RPCs block.
 */
public final class Group {
    /**
     * Certificates for the connections between members, in PEM files.
     *
     * @param authorities those that have signed the members' certificates
     */
    public record Tls(File key, File certificate, File authorities) {}

    /** How far the bootstrap of a server's cluster is. */
    public enum Stage {
        /** The server belongs to none. */
        NONE,
        /** It waits for the first election. */
        FOUNDING,
        /** It has log entries. */
        EXISTS
    }

    /** Another server wants to bootstrap a cluster with other members. */
    static final class OtherListException extends IOException {
        OtherListException(String name) {
            super(name
                    + " has another list of members (cluster.nodes); start it again with the same list as this server,"
                    + " and with an empty folder (--data)");
        }
    }

    private static final Logger LOG = LoggerFactory.getLogger(Group.class);
    /** The prefix of a leadership transfer request; the client id follows. */
    static final String HAND_OVER = "hand over ";

    /** As {@link #HAND_OVER}, with the successor first. A version that does not know it responds with its {@link Standing}. */
    static final String TRANSFER_TO = "transfer to ";

    /** The prefix of a divergence report; the term, the entry number and the member's name follow. */
    static final String DIFFERS = "differs ";

    private static final long ANSWER_MILLIS_MAX = 1_000;
    static final TimeDuration REPLY_TIME_MAX = TimeDuration.valueOf(3, TimeUnit.SECONDS);
    /** A new member has to catch up in this time, and another leader has to be found. */
    private static final TimeDuration CHANGE_TIME_MAX = TimeDuration.valueOf(10, TimeUnit.SECONDS);

    private final @Nullable Tls tls;
    private final Handshakes handshakes = new Handshakes();
    private volatile RaftGroup raft;

    public Group(List<Member> members, @Nullable Tls tls) {
        this.tls = tls;
        // Only the bootstrap member's id counts; the others adopt it.
        this.raft = RaftGroup.valueOf(RaftGroupId.randomId(), peers(members));
    }

    static List<RaftPeer> peers(List<Member> members) {
        return members.stream()
                .map(each -> RaftPeer.newBuilder()
                        .setId(each.id())
                        .setAddress(each.address())
                        .build())
                .toList();
    }

    List<Member> members() {
        return members(raft.getPeers());
    }

    static List<Member> members(Collection<RaftPeer> peers) {
        return peers.stream()
                .map(each -> new Member(Member.name(each.getId()), each.getAddress()))
                .sorted(Comparator.comparing(Member::name))
                .toList();
    }

    /** The member that chooses the id of a new cluster. */
    String founder() {
        return members().getFirst().name();
    }

    /** The voters of a new cluster. Further members become spares. */
    List<Member> founders() {
        return members().stream().limit(Seat.VOTERS_MAX).toList();
    }

    RaftGroup raft() {
        return raft;
    }

    /** Asks the other members at the same time for their cluster. Those that do not answer, or have none, are left out. */
    Map<String, RaftGroupId> clusterIds(String self) {
        Map<String, RaftGroupId> ids = new ConcurrentSkipListMap<>();
        askOthers(self, other -> clusterId(other).ifPresent(id -> ids.put(other.name(), id)));
        return ids;
    }

    /** The cluster that a member belongs to, if any. */
    Optional<RaftGroupId> clusterId(Member member) throws IOException {
        return ask(
                        member.name(),
                        client -> client.getGroupManagementApi(member.id()).list())
                .getGroupIds()
                .stream()
                .findFirst();
    }

    @FunctionalInterface
    interface MemberRpc {
        void call(Member member) throws IOException;
    }

    /** Calls all other members at the same time, and waits until each has answered or failed. */
    void askOthers(String self, MemberRpc rpc) {
        try (ExecutorService asking = Executors.newVirtualThreadPerTaskExecutor()) {
            for (Member other : others(self)) {
                asking.execute(() -> {
                    try {
                        rpc.call(other);
                    } catch (IOException away) {
                        LOG.debug("{} does not answer", other.name(), away);
                    }
                });
            }
        }
    }

    /** The same cluster with some of the members; others join later. */
    RaftGroup only(List<Member> first) {
        return RaftGroup.valueOf(raft.getGroupId(), peers(first));
    }

    /** Sets the cluster id; the members are not known yet. */
    void is(RaftGroupId id) {
        raft = RaftGroup.valueOf(id, raft.getPeers());
    }

    /** Sets the members, unless the list is empty. */
    void has(Collection<RaftPeer> members) {
        if (!members.isEmpty()) {
            raft = RaftGroup.valueOf(raft.getGroupId(), members);
        }
    }

    /** Sets the members to the voters of this status. For a server that receives no entries. */
    public void has(ClusterStatus status) {
        has(peers(status.voters()));
    }

    /** The members except one. */
    public List<Member> others(String self) {
        return members().stream().filter(each -> !each.name().equals(self)).toList();
    }

    /** @throws IllegalArgumentException if no member has this name */
    public Member member(String name) {
        return members().stream()
                .filter(each -> each.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("no member has the name " + name));
    }

    Parameters parameters() {
        Parameters parameters = new Parameters();
        Tls files = tls;
        if (files != null) {
            GrpcTlsConfig config = new GrpcTlsConfig(files.key(), files.certificate(), files.authorities(), true);
            GrpcConfigKeys.TLS.setConf(parameters, config);
        }
        return parameters;
    }

    /** Warns if the others cannot accept the certificate of this server: then it cannot ask itself either. */
    public void checkCertificate(Member self) {
        try {
            if (tls != null) {
                var _ = new Group(List.of(self), tls).find(self);
            }
        } catch (IOException away) {
            LOG.debug("this server does not answer itself", away);
        }
    }

    /** Fetches the status of a member. */
    public Standing ask(String name) throws IOException {
        return Standing.parse(ask(name, Message.EMPTY, REPLY_TIME_MAX));
    }

    /**
     * Transfers the leadership, if this member leads.
     *
     * @param client the connection of the client of that member that wants it; 0 for none
     */
    public void handOver(String name, long client) throws IOException {
        var _ = ask(name, Message.valueOf(HAND_OVER + client), CHANGE_TIME_MAX);
    }

    /** As {@link #handOver(String, long)}, to one voter. */
    public void handOver(String name, long client, String successor) throws IOException {
        if (!ask(name, Message.valueOf(TRANSFER_TO + successor + " " + client), CHANGE_TIME_MAX)
                .isEmpty()) {
            throw new IOException("the version of " + name + " cannot choose its successor; drain it without one");
        }
    }

    /** Whether an RPC has timed out or lost its connection, so that the member can have executed it. */
    public static boolean isUnanswered(IOException failure) {
        return failure instanceof TimeoutIOException || failure.getCause() instanceof StatusRuntimeException;
    }

    /**
     * Tells a member that the data of another one differs from the leader's after an entry.
     *
     * @param term in which the entry's operations were executed
     * @return whether that member has compared its data after the entry, and has the leader's
     */
    public boolean isLikeLeader(String name, String different, long term, long number) throws IOException {
        Message question = Message.valueOf(DIFFERS + term + " " + number + " " + different);
        return Boolean.parseBoolean(ask(name, question, REPLY_TIME_MAX));
    }

    /** Opens a connection to a member, for a server of another group. {@link #find} comes first. */
    public GroupLink link(String name, Duration patience) {
        TimeDuration millis = TimeDuration.valueOf(patience.toMillis(), TimeUnit.MILLISECONDS);
        return new GroupLink(client(name, millis), member(name).id());
    }

    /** Another group, which is asked with the certificates of this one. */
    public Group other(List<Member> members) {
        return new Group(members, tls);
    }

    /** The spares that report to a leader. */
    public List<Spare> spares(String leader) throws IOException {
        return Spare.parse(consult(leader, Spare.QUESTION));
    }

    /** Sends a membership RPC. The response is empty if the member's version does not know it. */
    String consult(String name, String question) throws IOException {
        return ask(name, client -> consult(client, member(name), question));
    }

    static String consult(RaftClient client, Member member, String question) throws IOException {
        Message request = Message.valueOf(GroupLink.PREFIX.toStringUtf8() + Reception.PREFIX + question);
        // A member that has just started responds too, although it has no commit index yet.
        String answer = send(client, member, request, -1);
        return answer.startsWith(Reception.PREFIX) ? answer.substring(Reception.PREFIX.length()) : "";
    }

    private String ask(String name, Message request, TimeDuration patience) throws IOException {
        return ask(name, patience, client -> send(client, member(name), request, 0));
    }

    /** @param agreedMin the member refuses if its commit index is lower */
    static String send(RaftClient client, Member member, Message request, long agreedMin) throws IOException {
        RaftClientReply reply = client.io().sendStaleRead(request, agreedMin, member.id());
        if (!reply.isSuccess()) {
            throw new IOException(member.name() + " refuses: " + reason(reply), reply.getException());
        }
        return reply.getMessage().getContent().toStringUtf8();
    }

    private static String reason(RaftClientReply reply) {
        Throwable reason = reply.getException();
        while (reason != null && reason.getCause() != null) {
            reason = reason.getCause();
        }
        return reason == null ? "no reason given" : String.valueOf(reason.getMessage());
    }

    /**
     * Asks all members at the same time.
     *
     * @throws IOException if none answers
     */
    public ClusterStatus status() throws IOException {
        return status(members());
    }

    ClusterStatus status(List<Member> some) throws IOException {
        List<CompletableFuture<@Nullable GroupInfoReply>> asked =
                some.stream().map(this::askAside).toList();
        List<GroupInfoReply> answers = new ArrayList<>();
        for (CompletableFuture<@Nullable GroupInfoReply> each : asked) {
            GroupInfoReply answer = each.join();
            if (answer != null) {
                answers.add(answer);
            }
        }
        if (answers.isEmpty()) {
            throw new IOException("no member answers that belongs to the cluster; it is founded when all members run");
        }
        return ClusterStatus.of(answers);
    }

    private CompletableFuture<@Nullable GroupInfoReply> askAside(Member member) {
        CompletableFuture<@Nullable GroupInfoReply> answer = new CompletableFuture<>();
        Thread.ofVirtual().name("synap-cluster-status").start(() -> {
            try {
                answer.complete(ask(
                        member.name(),
                        client -> client.getGroupManagementApi(member.id()).info(raft.getGroupId())));
            } catch (IOException | RuntimeException away) {
                LOG.debug("{} does not answer", member.name(), away);
                answer.complete(null);
            }
        });
        return answer.completeOnTimeout(null, ANSWER_MILLIS_MAX, TimeUnit.MILLISECONDS);
    }

    /** Asks a member which cluster it belongs to. If it belongs to one, that is the cluster of this group from here on. */
    public Stage find(Member member) throws IOException {
        Optional<GroupInfoReply> answer = ask(member.name(), client -> {
            GroupManagementApi groups = client.getGroupManagementApi(member.id());
            List<RaftGroupId> ids = groups.list().getGroupIds();
            return ids.isEmpty() ? Optional.empty() : Optional.of(groups.info(ids.getFirst()));
        });
        if (answer.isEmpty()) {
            return Stage.NONE;
        }
        GroupInfoReply found = answer.get();
        List<RaftPeer> peers = found.getConf()
                .map(members -> ProtoUtils.toRaftPeers(members.getPeersList()))
                .orElse(List.of());
        LogInfoProto log = found.getLogInfoProto();
        boolean exists = log.hasLastEntry() || log.hasLastSnapshot();
        if (!exists && peers.isEmpty()) {
            return Stage.NONE;
        }
        if (!exists && !members(peers).equals(founders())) {
            throw new OtherListException(member.name());
        }
        is(found.getGroup().getGroupId());
        has(peers);
        return exists ? Stage.EXISTS : Stage.FOUNDING;
    }

    /** Whether the others have a leader without this server, so that they have everything that was acknowledged. */
    boolean continuesWithout(String self) {
        for (Member other : others(self)) {
            try {
                if (find(other) == Stage.EXISTS) {
                    ClusterStatus status = status();
                    return !status.leader().equals(self)
                            && status.member(status.leader())
                                    .filter(ClusterStatus.State::answers)
                                    .isPresent();
                }
            } catch (IOException away) {
                LOG.debug("{} does not answer", other.name(), away);
            }
        }
        return false;
    }

    /**
     * Changes the Raft configuration by compare-and-set. A new member has to catch up first.
     *
     * @throws IOException if the leader refuses, or is none any more
     */
    public void change(List<Member> next, ClusterStatus present) throws IOException {
        try {
            propose(next, present);
        } catch (IOException refused) {
            // A leader of Ratis can go on sending to a member that was removed while it failed. After an attempt
            // to add that member again, it refuses every change in this way for as long as it leads.
            if (String.valueOf(refused.getMessage()).startsWith(IllegalStateException.class.getName())) {
                LOG.warn(
                        "{} cannot change the members any more, so another member has to lead",
                        present.leader(),
                        refused);
                handOver(present.leader(), 0);
            }
            throw refused;
        }
    }

    /** Removes a member for good, as {@link #change} does: it does not return as a spare. */
    public void remove(String name, ClusterStatus present) throws IOException {
        Roll roll = Roll.of(this, present.leader());
        roll.exchangeWithOthers(this, name);
        roll.remove(name);
        roll.exchangeWithOthers(this, name);
        change(present.without(name), present);
    }

    private void propose(List<Member> next, ClusterStatus present) throws IOException {
        var _ = ask(present.leader(), CHANGE_TIME_MAX, client -> {
            RaftClientReply reply = client.admin()
                    .setConfiguration(SetConfigurationRequest.Arguments.newBuilder()
                            .setMode(SetConfigurationRequest.Mode.COMPARE_AND_SET)
                            .setServersInCurrentConf(peers(present.voters()))
                            .setServersInNewConf(peers(next))
                            .build());
            if (!reply.isSuccess()) {
                throw new IOException("the leader refuses: " + reason(reply), reply.getException());
            }
            return true;
        });
    }

    @FunctionalInterface
    interface Question<T> {
        T ask(RaftClient client) throws IOException;
    }

    private <T> T ask(String name, Question<T> question) throws IOException {
        return ask(name, REPLY_TIME_MAX, question);
    }

    private <T> T ask(String name, TimeDuration patience, Question<T> question) throws IOException {
        try (RaftClient client = client(name, patience)) {
            T answer = question.ask(client);
            handshakes.answered(name);
            return answer;
        } catch (IOException away) {
            handshakes.failed(name, away);
            throw away;
        } catch (RuntimeException away) { // the transport throws these
            handshakes.failed(name, away);
            throw new IOException(name + " does not answer", away);
        }
    }

    RaftClient client(String member, TimeDuration patience) {
        RaftProperties properties = new RaftProperties();
        RaftClientConfigKeys.Rpc.setRequestTimeout(properties, patience);
        return RaftClient.newBuilder()
                .setProperties(properties)
                .setLeaderId(member(member).id())
                .setParameters(parameters())
                .setRaftGroup(raft)
                .setRetryPolicy(RetryPolicies.noRetry())
                .build();
    }
}
