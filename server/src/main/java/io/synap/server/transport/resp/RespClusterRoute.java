package io.synap.server.transport.resp;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.synap.protocol.command.RedisCommandFlag;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.resp.RespArguments;
import io.synap.protocol.resp.RespParser;
import io.synap.protocol.resp.RespText;
import io.synap.server.core.command.LeaderForwardingPolicy;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.MemberLinks;
import io.synap.server.transport.resp.codec.RespRequestEncoder;
import io.synap.server.transport.resp.relay.BlockingTimeoutRewriter;
import io.synap.server.transport.resp.relay.RelayCheckpoint;
import io.synap.server.transport.resp.relay.RespUpstream;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Decides where each request of one connection is executed in a cluster. Confined to the connection's event loop.
 *
 * <p>A follower executes subscriptions, blocking XREAD and, with {@code cluster.reads: member}, reads, all behind a fence. The rest goes
 * to the leader through a {@link RespUpstream}. A request is executed here only when the upstream has answered all earlier ones.
 *
 * <p>A command about the node is executed here whether or not there is an upstream. The state of the connection, such as its login and
 * its transaction, is on the leader while there is one, so the commands that change that state are forwarded.
 */
public final class RespClusterRoute implements RespUpstream.Downstream {
    /** The outcome for a request. */
    enum Decision {
        /** It goes to the dispatcher, which can still ask for an upstream. */
        DISPATCH,
        FORWARDED,
        WAIT
    }

    private enum Kind {
        SUBSCRIBE,
        /** It needs neither data nor a leader. */
        UNFENCED,
        RESET,
        /** See {@link RespCommandEntry#isAboutNode}. */
        NODE,
        /** A read of a Redis Cluster client, which gets a redirect or stale data. */
        CLUSTER_READ,
        /** Any other command of a Redis Cluster client that does not open an upstream. */
        CLUSTER_OTHER,
        BLOCKING_READ,
        READ,
        OTHER
    }

    /** A read that loses this many upstreams in a row closes the connection, because it may be the cause. */
    private static final int REPEATS_MAX = 5;

    private static final long NOT_FENCED = Long.MIN_VALUE;

    private final RespConnection connection;
    private final RespClientState client;
    private final DataNode node;

    /** Null outside a cluster. */
    private final @Nullable MemberLinks links;

    private @Nullable RespUpstream upstream;

    /** Set on the leader, for a connection that a member relays. */
    private @Nullable RelayFrameEncoder frames;

    /** Whether the last forwarded request was CLIENT REPLY SKIP, so that the leader drops its next reply. */
    private boolean leaderSkipsReply;

    private boolean leaderMissing;
    private int repeats;

    /** Whether this follower has tried the present read, which has turned out to write. */
    private boolean refusedHere;

    /** The input up to this offset had arrived before the last fence, and nothing was forwarded since. */
    private long fencedBytes = NOT_FENCED;

    private long fenceMillis;

    /** The input up to this offset has waited for a leader in vain. Its requests fail together, not after one timeout each. */
    private long timedOutBytes = Long.MIN_VALUE;

    /** When the first request of the input began to block on a former leader; empty if it has not. */
    private OptionalLong blockedSinceNanos = OptionalLong.empty();

    /** A protocol error that has to follow the replies of the upstream. */
    private @Nullable SynapException malformed;

    RespClusterRoute(RespConnection connection, RespClientState client, DataNode node) {
        this.connection = connection;
        this.client = client;
        this.node = node;
        LeaderTracker leadership = node.leadership();
        this.links = leadership == null ? null : leadership.links();
    }

    /** Whether the cluster relays requests. Otherwise it tunnels whole connections. */
    boolean relaysRequests() {
        return node.featureLevel().allows(FeatureLevel.MEMBER_LINK);
    }

    /** Whether members have links to the leader, which they need to serve subscriptions and reads. */
    boolean isEnabled() {
        return links != null && links.isEnabled();
    }

    // Requests

    /** Whether the next request needs no decision if it is one of the {@link FastPath}. */
    boolean allowsFastPath() {
        if (links == null) {
            return true;
        }
        beginRequest();
        return upstream == null
                && (frames == null || !frames.isReleasing())
                && (!node.isBehindLeader() || client.allowsStaleReads());
    }

    private void beginRequest() {
        if (client.runsOnMember()) {
            client.runsOnMember(false);
            // The last request had the time of its fence.
            connection.loop().access().tick();
        }
    }

    /** Whether the upstream has requests to answer. Another thread may see an earlier state. */
    boolean isForwarding() {
        RespUpstream open = upstream;
        return open != null && !open.isSettled();
    }

    /** Decides for the request between two addresses; {@code inputEnd} is the end of all input. */
    Decision decide(RespParser request, long start, long end, long inputEnd) {
        if (links == null || connection.progress() != null) {
            return Decision.DISPATCH;
        }
        beginRequest();
        if (frames != null) {
            if (node.isBehindLeader()) {
                frames.release();
            }
            return frames.isReleasing() ? await() : Decision.DISPATCH;
        }
        leaderMissing = client.bytesIn() - (inputEnd - end) <= timedOutBytes;
        if (upstream == null && !(node.isBehindLeader() && links.isEnabled())) {
            leaderMissing &= node.isBehindLeader();
            refusedHere = false;
            return Decision.DISPATCH;
        }
        RespCommandEntry command = connection.loop().commands().find(request.arguments());
        Kind kind = refusedHere ? Kind.OTHER : kind(command, request.arguments());
        if (connection.output().isPaused() && kind != Kind.SUBSCRIBE && kind != Kind.UNFENCED) {
            return await();
        }
        RespUpstream open = upstream;
        if (open != null) {
            if (isForUpstream(open, kind) && open.hasCapacity()) {
                return forward(open, command, request, start, end);
            }
            if (!open.isSettled() || !open.hasCapacity()) {
                return await();
            }
            if (kind == Kind.RESET
                    || kind == Kind.CLUSTER_OTHER
                    || (kind == Kind.SUBSCRIBE && !client.isResp3() && !open.has(RelayCheckpoint.PINNED))) {
                close();
            }
        }
        return switch (kind) {
            case NODE, CLUSTER_READ, CLUSTER_OTHER, OTHER -> Decision.DISPATCH;
            case UNFENCED, RESET -> serve(kind, client.bytesIn() - (inputEnd - end), links);
            case SUBSCRIBE, BLOCKING_READ, READ ->
                leaderMissing ? Decision.DISPATCH : serve(kind, client.bytesIn() - (inputEnd - end), links);
        };
    }

    /** CLIENT PAUSE, CLIENT LIST and MONITOR of this node also cover the requests that it forwards. */
    private Decision forward(
            RespUpstream open, @Nullable RespCommandEntry command, RespParser request, long start, long end) {
        if (command != null) {
            if (connection.loop().pauses().holds(connection, command)) {
                return Decision.WAIT;
            }
            client.executing(command.lowerName());
            connection.loop().shared().monitors().show(connection, command, request.arguments());
        }
        fencedBytes = NOT_FENCED;
        refusedHere = false;
        if (hasSkippedReplyHere()) {
            // The leader drops this reply instead of the next one that the client expects.
            open.send(RespRequestEncoder.encode(List.of("PING")));
        }
        if (command != null && blockedSinceNanos.isPresent()) {
            open.sendOnce(BlockingTimeoutRewriter.encode(command.lowerName(), request.arguments(), blockedMillis()));
        } else {
            open.send(request, start, end, command != null && command.isRepeatable());
        }
        endRequest();
        // The commands that are executed here need the reply mode too.
        if (command != null && request.arguments().count() == 3 && command.isClient("REPLY", request.arguments())) {
            var _ = client.changeReplyMode(request.arguments());
        }
        var _ = client.mutesReply();
        leaderSkipsReply = client.replyMode() == RespClientState.ReplyMode.SKIP;
        return Decision.FORWARDED;
    }

    /** The time since the present request began to block on a former leader; 0 if it has not. */
    long blockedMillis() {
        return blockedSinceNanos.isEmpty()
                ? 0
                : TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - blockedSinceNanos.getAsLong());
    }

    /** The present request has been forwarded, executed or refused. */
    void endRequest() {
        blockedSinceNanos = OptionalLong.empty();
    }

    private boolean hasSkippedReplyHere() {
        return leaderSkipsReply && client.replyMode() != RespClientState.ReplyMode.SKIP;
    }

    private Kind kind(@Nullable RespCommandEntry command, RespArguments arguments) {
        if (command == null || !command.accepts(arguments.count()) || client.transaction() != null) {
            return Kind.OTHER;
        }
        Kind kind = switch (command.lowerName()) {
            case "subscribe", "psubscribe", "ssubscribe" -> Kind.SUBSCRIBE;
            case "unsubscribe", "punsubscribe", "sunsubscribe" -> Kind.UNFENCED;
            case "reset" -> Kind.RESET;
            default -> client.isSubscriberMode() ? Kind.UNFENCED : Kind.OTHER;
        };
        if (kind != Kind.OTHER) {
            return kind == Kind.RESET || isEnabled() ? kind : Kind.OTHER;
        }
        if (command.isAboutNode(arguments)) {
            return unblocksOnLeader(command, arguments) ? Kind.OTHER : Kind.NODE;
        }
        if (client.isClusterAware()) {
            if (command.spec().has(RedisCommandFlag.PUBSUB)
                    || command.lowerName().equals("ping")) {
                return Kind.OTHER;
            }
            return command.spec().has(RedisCommandFlag.READONLY) ? Kind.CLUSTER_READ : Kind.CLUSTER_OTHER;
        }
        if (!isEnabled()) {
            return Kind.OTHER;
        }
        if (command.isBlockingRead(arguments)) {
            return Kind.BLOCKING_READ;
        }
        return LeaderForwardingPolicy.isMemberRead(node, command.spec()) ? Kind.READ : Kind.OTHER;
    }

    private boolean isForUpstream(RespUpstream open, Kind kind) {
        boolean pinned = open.has(RelayCheckpoint.PINNED);
        return switch (kind) {
            case OTHER -> true;
            case RESET -> false;
            // The leader queues or refuses it in a transaction, and refuses it to a subscriber that uses RESP2.
            case NODE ->
                open.isSettled()
                        && (open.has(RelayCheckpoint.IN_TRANSACTION)
                                || (open.has(RelayCheckpoint.LISTENING) && !client.isResp3()));
            // A read behind a write follows it, so that a pipeline does not stall.
            case READ -> pinned || !open.isSettled();
            case BLOCKING_READ, CLUSTER_READ, CLUSTER_OTHER -> pinned && open.isSettled();
            case SUBSCRIBE, UNFENCED ->
                pinned && open.isSettled() && (!client.isSubscriber() || open.has(RelayCheckpoint.IN_TRANSACTION));
        };
    }

    private Decision serve(Kind kind, long requestEnd, MemberLinks cluster) {
        if (kind != Kind.UNFENCED && kind != Kind.RESET && client.identity().isValid()) {
            if (requestEnd > fencedBytes || node.role() == ReplicationRole.LOADING) {
                fence(cluster);
                return Decision.WAIT;
            }
            connection.loop().access().readAt(fenceMillis);
            if (kind == Kind.BLOCKING_READ) {
                // The time of this fence is too old for the requests that wait behind it.
                fencedBytes = NOT_FENCED;
            }
        }
        client.runsOnMember(true);
        return Decision.DISPATCH;
    }

    private void fence(MemberLinks cluster) {
        long arrived = client.bytesIn();
        connection.stops().add(RespBlockReasons.AWAITING_LEADER);
        var _ = cluster.fence()
                .whenCompleteAsync(
                        (time, failure) -> {
                            if (failure == null) {
                                fencedBytes = arrived;
                                fenceMillis = time;
                            }
                            if (failure != null && upstream != null) {
                                connection.closeWhenSent();
                            }
                            stay(failure != null);
                        },
                        connection.loop().eventLoop());
    }

    private Decision await() {
        connection.stops().add(RespBlockReasons.AWAITING_UPSTREAM);
        return Decision.WAIT;
    }

    /** Whether a command about this node has to open an upstream. */
    boolean needsUpstream(RespCommandEntry command, RespArguments arguments) {
        return upstream == null && !client.hasLocalState() && unblocksOnLeader(command, arguments);
    }

    /** Whether it is CLIENT UNBLOCK for a connection of this node whose command waits on the leader. */
    private boolean unblocksOnLeader(RespCommandEntry command, RespArguments arguments) {
        if (!command.isClient("UNBLOCK", arguments)
                || arguments.count() < 3
                || !RespText.isLong(arguments.address(2), arguments.length(2))) {
            return false;
        }
        RespConnection target =
                connection.loop().shared().clients().byId(RespText.toLong(arguments.address(2), arguments.length(2)));
        return target != null && target.route().isForwarding() && relaysClientIds();
    }

    /** Whether the handshake of an upstream has the {@link RespClientState.Origin}. */
    boolean relaysClientIds() {
        return node.featureLevel().allows(FeatureLevel.RELAYED_CLIENT_IDS);
    }

    /** Holds the output until the leader knows a change of the subscriptions. */
    void confirmAfter(CompletionStage<?> registered) {
        connection.output().pause();
        var _ = registered.whenCompleteAsync(
                (_, failure) -> {
                    if (failure == null) {
                        connection.output().unpause();
                        resume();
                    } else {
                        connection.abort();
                    }
                },
                connection.loop().eventLoop());
    }

    /** Ends the connection with a protocol error, after the replies of the upstream. */
    void refuseLater(SynapException error) {
        malformed = error;
        connection.stops().add(RespBlockReasons.AWAITING_LEADER);
    }

    void endBatch() {
        if (upstream != null) {
            upstream.endBatch();
        }
    }

    // The upstream

    /** See {@link RespLeaderForwarder#open}. */
    void findLeader(boolean onlyWaits) {
        if (frames != null) {
            frames.release();
            var _ = await();
        } else {
            connection.stops().add(RespBlockReasons.AWAITING_LEADER);
            connection.loop().tunnels().open(connection, onlyWaits);
        }
    }

    /** The role of this node has refused the present request, which is decided again in a moment. */
    void retry(ErrorCode refusal) {
        refusedHere = client.runsOnMember() && refusal == ErrorCode.READ_ONLY;
        connection.stops().awaitShard();
    }

    /** The waiting request is decided again. */
    void stay(boolean withoutLeader) {
        timedOutBytes = withoutLeader ? client.bytesIn() : Long.MIN_VALUE;
        connection.stops().resumeAfter(RespBlockReasons.AWAITING_LEADER);
    }

    /** Whether the current request has waited for a leader without success. */
    boolean takeLeaderMissing() {
        boolean missing = leaderMissing;
        refusedHere &= !missing;
        leaderMissing = false;
        return missing;
    }

    void attach(RespUpstream opened) {
        close();
        upstream = opened;
        leaderSkipsReply = client.replyMode() == RespClientState.ReplyMode.SKIP;
        stay(false);
    }

    void readReplies(boolean more) {
        if (upstream != null) {
            // The reply of a command that is suspended here must not interrupt a push of the leader.
            upstream.read(
                    more && !(has(RelayCheckpoint.PINNED) && connection.stops().has(RespBlockReasons.SUSPENDED)));
        }
    }

    /** Whether the last checkpoint of the upstream had one of these flags. Another thread may see an earlier state. */
    boolean has(int flags) {
        RespUpstream open = upstream;
        return open != null && open.has(flags);
    }

    /** Whether local messages must wait, because the client has a part of a reply. */
    boolean isInReply() {
        return upstream != null && upstream.isInReply();
    }

    long unansweredBytes() {
        return upstream == null ? 0 : upstream.unansweredBytes();
    }

    @Override
    public void write(ByteBuf output) {
        connection.output().push(output);
    }

    @Override
    public void resume() {
        connection.stops().resumeAfter(RespBlockReasons.AWAITING_UPSTREAM);
    }

    @Override
    public void failed(Throwable fault) {
        connection.failed(fault);
    }

    @Override
    public void reached(RelayCheckpoint checkpoint) {
        repeats = 0;
        RelayCheckpoint.Session session = checkpoint.session();
        if (session != null) {
            client.restore(session);
            if (has(RelayCheckpoint.LOGGED_IN) || !session.login().equals(client.login())) {
                login(session.login().getFirst(), session.login().getLast());
            }
        }
        if (!isForwarding() && !has(RelayCheckpoint.PINNED | RelayCheckpoint.RELEASED)) {
            // Any other mode pins the connection. The leader can have refused or discarded a CLIENT REPLY.
            client.replyMode(RespClientState.ReplyMode.ON);
            leaderSkipsReply = false;
        }
        if (client.isSubscriber() || connection.loop().shared().monitors().has(connection)) {
            connection.subscriptions().writeTo(connection.output());
        }
        if (malformed != null && !isForwarding()) {
            connection.output().error(malformed.code().respPrefix() + " " + malformed.getMessage());
            close();
            connection.refuseRest();
        }
    }

    /** Repeats a login that the leader has accepted, for the requests that are executed here. */
    private void login(String user, String password) {
        RespEventLoop loop = connection.loop();
        client.login(user, password);
        connection.stops().add(RespBlockReasons.LOGGING_IN);
        MemberLinks cluster = Objects.requireNonNull(links);
        var _ = (cluster.isEnabled() ? cluster.fence() : cluster.accountsCaughtUp())
                .thenComposeAsync(
                        _ -> loop.shared()
                                .control()
                                .authenticator()
                                .verifyAuth(user, password, client.who().host()),
                        loop.eventLoop())
                .whenCompleteAsync(
                        (identity, failure) -> {
                            if (failure != null) {
                                connection.closeWhenSent();
                            } else if (client.login().equals(List.of(user, password))) {
                                loop.identified(connection, identity);
                                connection.stops().resumeAfter(RespBlockReasons.LOGGING_IN);
                            }
                        },
                        loop.eventLoop());
    }

    @Override
    public void ended(@Nullable Collection<ByteBuf> requests) {
        if (has(RelayCheckpoint.REPLY_OFF)) {
            client.replyMode(RespClientState.ReplyMode.OFF);
        } else {
            boolean skips = has(RelayCheckpoint.REPLY_SKIP) && (isForwarding() || !hasSkippedReplyHere());
            client.replyMode(skips ? RespClientState.ReplyMode.SKIP : RespClientState.ReplyMode.ON);
        }
        if (upstream != null && isForwarding()) {
            blockedSinceNanos = upstream.blockedSinceNanos();
        }
        upstream = null;
        if (requests == null || malformed != null || (!requests.isEmpty() && ++repeats > REPEATS_MAX)) {
            connection.closeWhenSent();
            return;
        }
        if (!requests.isEmpty()) {
            connection.input().prepend(requests);
        }
    }

    /** Closes the upstream. */
    void close() {
        if (upstream != null) {
            upstream.close();
            upstream = null;
        }
    }

    // The leader

    /** Accepts the connection as the upstream of a member. */
    public void acceptRelay(RespClientState.ReplyMode replyMode) {
        frames = new RelayFrameEncoder(connection, replyMode);
        connection.output().frameWith(frames);
    }

    boolean isRelayed() {
        return frames != null;
    }

    /** The leadership of this node ends. A blocked command continues at the next leader, with the remainder of its timeout. */
    void handOver() {
        if (client.hasLocalState() || (client.isForwarded() && frames == null)) {
            connection.closeWhenSent();
            return;
        }
        if (frames != null) {
            frames.release();
        }
        SuspendedCommand blocked = connection.stops().suspension();
        if (blocked != null && blocked.request != null) {
            blockedSinceNanos = OptionalLong.of(blocked.sinceNanos);
            connection.stops().endSuspension();
            connection.input().prepend(List.of(Unpooled.wrappedBuffer(blocked.request)));
        } else if (blocked != null && frames != null && blocked.awaitsOthers()) {
            // The log position of a WAIT means nothing to the next leader, so it ends as at its timeout.
            var _ = blocked.unblock(false);
        }
        connection.resume();
    }
}
