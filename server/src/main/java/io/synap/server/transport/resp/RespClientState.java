package io.synap.server.transport.resp;

import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.resp.RespArguments;
import io.synap.server.core.command.AccessControl;
import io.synap.server.core.node.WatchedKeys;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.security.ConnectionAuthState;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import io.synap.server.transport.resp.relay.RelayCheckpoint;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The state of a RESP client. Written by its connection's event loop; other threads may see earlier values. */
public final class RespClientState implements AccessControl.Client {
    private final long id;
    private String address;
    private final String localAddress;
    private final long createdMillis;
    private long activeMillis;
    private long bytesIn;
    private long bytesOut;
    private long lastWrite;
    private String name = "";
    private String libraryName = "";
    private String libraryVersion = "";
    /** The last command of a client that has sent none, or an unknown one, as Redis reports it. */
    static final String NO_COMMAND = "NULL";

    private String lastCommand = NO_COMMAND;
    private boolean resp3;
    private int database;
    private final ConnectionAuthState who;
    private ReplyMode replyMode = ReplyMode.ON;
    private List<String> login = List.of();
    private boolean isClusterAware;
    private boolean allowsStaleReads;
    private int channels;
    private int patterns;
    private int shardChannels;
    private boolean forwarded;
    private @Nullable Origin origin;
    /** The commands that the forwarding member can still send to restore the client's state; null outside its handshake. */
    private @Nullable List<String> handshake;

    /** Whether the rate limit has counted the present command on the {@link FastPath}, which can still leave it to the parser. */
    private boolean rateLimitCharged;

    private boolean carriesHeartbeats;

    private boolean runsOnMember;
    private @Nullable MultiExecTransaction transaction;
    private @Nullable WatchedKeys watch;
    private @Nullable ClientTrackingState tracking;
    /** Made by the first thread that has a message. */
    private volatile @Nullable TrackingInvalidationQueue invalidations;

    /** The ID that a relayed connection has on its member, with the {@link RespConnectionRegistry#runId} of that member. */
    public record Origin(String runId, long id) {}

    /** Whether replies are sent. */
    public enum ReplyMode {
        ON,
        OFF,
        /** The next command gets no reply. */
        SKIP_NEXT,
        /** The current command gets no reply. */
        SKIP;

        /** The argument of CLIENT REPLY that has the same effect on the next command; empty if none is needed. */
        String forNextCommand() {
            return switch (this) {
                case OFF -> "OFF";
                case SKIP_NEXT, SKIP -> "SKIP";
                case ON -> "";
            };
        }
    }

    RespClientState(long id, String address, String localAddress, long nowMillis, ClientIdentity guest) {
        this.who = new ConnectionAuthState(guest, host(address));
        this.id = id;
        this.address = address;
        this.localAddress = localAddress;
        this.createdMillis = nowMillis;
        this.activeMillis = nowMillis;
    }

    private static String host(String address) {
        return address.substring(0, Math.max(0, address.lastIndexOf(':')));
    }

    /** The log position of its last write; 0 if it has written nothing. */
    long lastWrite() {
        return lastWrite;
    }

    public void wrote(long position) {
        lastWrite = position;
    }

    @Override
    public long clientId() {
        return id;
    }

    @Override
    public ClientIdentity identity() {
        return who.identity();
    }

    @Override
    public ConnectionAuthState who() {
        return who;
    }

    public long id() {
        return id;
    }

    /** The ID that the client knows, which is that on the node that it is connected to. */
    public long visibleId() {
        return origin == null ? id : origin.id();
    }

    @Nullable
    Origin origin() {
        return origin;
    }

    public void origin(Origin onMember) {
        origin = onMember;
    }

    public String address() {
        return address;
    }

    public String localAddress() {
        return localAddress;
    }

    long createdMillis() {
        return createdMillis;
    }

    long activeMillis() {
        return activeMillis;
    }

    /** Sets when the client last sent something or stopped waiting. */
    void active(long nowMillis) {
        activeMillis = nowMillis;
    }

    void received(int bytes) {
        bytesIn += bytes;
    }

    void sent(long bytes) {
        bytesOut += bytes;
    }

    long bytesIn() {
        return bytesIn;
    }

    long bytesOut() {
        return bytesOut;
    }

    void executing(String command) {
        lastCommand = command;
    }

    /** The last command; a subcommand follows a bar, as in {@code client|list}. */
    String lastCommand() {
        return lastCommand;
    }

    public String name() {
        return name;
    }

    public void name(String given) {
        name = given;
    }

    String libraryName() {
        return libraryName;
    }

    public void libraryName(String given) {
        libraryName = given;
    }

    String libraryVersion() {
        return libraryVersion;
    }

    public void libraryVersion(String given) {
        libraryVersion = given;
    }

    /** The name of its user as Redis has it, where clients without a name of their own are the user default. */
    public String user() {
        String user = identity().user();
        return user.isEmpty() ? "default" : user;
    }

    public int database() {
        return database;
    }

    public void select(int number) {
        database = number;
    }

    public boolean isResp3() {
        return resp3;
    }

    public void resp3(boolean speaks) {
        resp3 = speaks;
    }

    public ReplyMode replyMode() {
        return replyMode;
    }

    public void replyMode(ReplyMode mode) {
        replyMode = mode;
    }

    /** Applies CLIENT REPLY; returns false if its argument is no mode. */
    public boolean changeReplyMode(RespArguments request) {
        if (request.is(2, "ON")) {
            replyMode = ReplyMode.ON;
        } else if (request.is(2, "OFF")) {
            replyMode = ReplyMode.OFF;
        } else if (!request.is(2, "SKIP")) {
            return false;
        } else if (replyMode == ReplyMode.ON) {
            replyMode = ReplyMode.SKIP_NEXT;
        }
        return true;
    }

    /** Sets the numbers of subscriptions. */
    public void subscribed(int toChannels, int toPatterns, int toShardChannels) {
        channels = toChannels;
        patterns = toPatterns;
        shardChannels = toShardChannels;
    }

    int channels() {
        return channels;
    }

    int patterns() {
        return patterns;
    }

    int shardChannels() {
        return shardChannels;
    }

    public boolean isSubscriber() {
        return (channels | patterns | shardChannels) != 0;
    }

    /** The user and the password of its last login, for the leader of a cluster; empty if it has not logged in. */
    List<String> login() {
        return login;
    }

    public void login(String user, String password) {
        login = List.of(user, password);
    }

    /** A member of a cluster forwards the connection of a client with this address. */
    public void forwarded(String ofClient) {
        forwarded = true;
        address = ofClient;
        who.host(host(ofClient));
        handshake = new ArrayList<>(List.of("AUTH", "SELECT"));
    }

    /** The next command is the client's own. */
    public void endHandshake() {
        handshake = null;
    }

    /** Marks the connection of a member's heartbeats, which do not count as commands. */
    public void noteHeartbeat() {
        carriesHeartbeats = true;
    }

    boolean carriesHeartbeats() {
        return carriesHeartbeats;
    }

    void rateLimitCharged(boolean charged) {
        rateLimitCharged = charged;
    }

    /** A tunnel does not mark the end of its handshake, so any other command ends it. */
    @Override
    public boolean countsInRateLimit(CommandSpec command) {
        if (rateLimitCharged) {
            rateLimitCharged = false;
            return false;
        }
        if (handshake != null && !handshake.remove(command.redisName())) {
            handshake = null;
        }
        return handshake == null;
    }

    @Override
    public boolean isClusterAware() {
        return isClusterAware;
    }

    @Override
    public boolean runsOnMember() {
        return runsOnMember;
    }

    /** Sets whether a follower may execute the present command itself. */
    void runsOnMember(boolean passed) {
        runsOnMember = passed;
    }

    public void learnsSlots() {
        isClusterAware = true;
    }

    @Override
    public boolean allowsStaleReads() {
        return allowsStaleReads;
    }

    public void allowsStaleReads(boolean accepts) {
        allowsStaleReads = accepts;
    }

    /** Whether only a few commands are allowed, because the client has subscriptions and uses RESP2. */
    public boolean isSubscriberMode() {
        return !resp3 && isSubscriber();
    }

    /** Whether the client's state has no effect on the execution of commands. */
    boolean isPlain() {
        return replyMode == ReplyMode.ON && !isSubscriberMode() && transaction == null && tracking == null;
    }

    /** Whether to drop the reply to the current command. Must be called once for each command. */
    boolean mutesReply() {
        switch (replyMode) {
            case ON -> {
                return false;
            }
            case OFF -> {}
            case SKIP_NEXT -> replyMode = ReplyMode.SKIP;
            case SKIP -> replyMode = ReplyMode.ON;
        }
        return true;
    }

    RelayCheckpoint.Session session() {
        return new RelayCheckpoint.Session(resp3, database, name, libraryName, libraryVersion, login);
    }

    /** Copies all but the login, which has to be verified. */
    void restore(RelayCheckpoint.Session session) {
        resp3 = session.resp3();
        database = session.database();
        name = session.name();
        libraryName = session.libraryName();
        libraryVersion = session.libraryVersion();
    }

    /** Restores the state of a new connection. */
    public void reset() {
        endTransaction();
        endTracking();
        name = "";
        resp3 = false;
        database = 0;
        replyMode = ReplyMode.ON;
        login = List.of();
        allowsStaleReads = false;
    }

    public boolean isForwarded() {
        return forwarded;
    }

    /** Whether it has state that would be lost if its connection were forwarded. */
    boolean hasLocalState() {
        return transaction != null || watch != null || tracking != null;
    }

    /** The commands since MULTI; null without one. */
    @Nullable
    public MultiExecTransaction transaction() {
        return transaction;
    }

    public void transaction(MultiExecTransaction started) {
        transaction = started;
    }

    long queuedBytes() {
        MultiExecTransaction present = transaction;
        return present == null ? 0 : present.capacity();
    }

    /** Also ends the watch. */
    public void endTransaction() {
        if (transaction != null) {
            transaction.release();
            transaction = null;
        }
        unwatch();
    }

    @Nullable
    public WatchedKeys watch() {
        return watch;
    }

    public void watch(WatchedKeys started) {
        watch = started;
    }

    public void unwatch() {
        if (watch != null) {
            watch.close();
            watch = null;
        }
    }

    @Nullable
    public ClientTrackingState tracking() {
        return tracking;
    }

    public void tracking(ClientTrackingState started) {
        tracking = started;
    }

    public void endTracking() {
        if (tracking != null) {
            tracking.end();
            tracking = null;
        }
    }

    /** Thread-safe. */
    synchronized TrackingInvalidationQueue invalidations(RespConnection own) {
        TrackingInvalidationQueue present = invalidations;
        if (present == null) {
            present = new TrackingInvalidationQueue(own);
            invalidations = present;
        }
        return present;
    }

    void appendInvalidations(RespReplyEncoder reply) {
        TrackingInvalidationQueue present = invalidations;
        if (present != null) {
            present.writeTo(reply);
        }
    }

    /** Its connection is closed. */
    void release() {
        endTransaction();
        endTracking();
        TrackingInvalidationQueue present = invalidations;
        if (present != null) {
            present.clear();
        }
    }
}
