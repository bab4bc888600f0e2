package io.synap.server.transport.resp;

import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.resp.RespArguments;
import io.synap.server.core.command.AccessControl;
import io.synap.server.core.node.WatchedKeys;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.security.ConnectionAuthState;
import io.synap.server.core.topology.RedisClusterAddress;
import io.synap.server.core.topology.RequestEffects;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import io.synap.server.transport.resp.relay.RelayCheckpoint;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state of a RESP client. Written by its connection's event loop; other threads may see stale values.
 *
 * <p>A follower ("member") can forward a client's connection to the leader. It then starts with a handshake that
 * replays the client's AUTH and SELECT on the leader.
 */
public final class RespClientState implements AccessControl.Client {
    private final long id;
    private String address;
    private final String localAddress;
    private final long createdMillis;
    private long lastActiveMillis;
    private long bytesIn;
    private long bytesOut;
    private long lastWritePosition;
    private String name = "";
    private String libraryName = "";
    private String libraryVersion = "";
    /** The last command of a client that has sent none, or an unknown one, as Redis reports it. */
    static final String NO_COMMAND = "NULL";

    private String lastCommand = NO_COMMAND;
    private boolean resp3;
    private int database;
    private RequestEffects effects = new RequestEffects();
    private final ConnectionAuthState authState;
    private ReplyMode replyMode = ReplyMode.ON;
    private List<String> credentials = List.of();

    /**
     * Whether the client is a Redis Cluster client, which gets MOVED redirects instead of having its requests
     * forwarded.
     */
    private boolean isClusterAware;

    /** Whether the client has sent a SENTINEL query with the master name; see {@link SentinelSubscriptionPolicy}. */
    private boolean isSentinelClient;

    private RedisClusterAddress memberAddresses = RedisClusterAddress.ADVERTISED;

    /** Whether the client accepts a follower's possibly stale data. */
    private boolean allowsStaleReads;

    private int channelSubscriptions;
    private int patternSubscriptions;
    private int shardChannelSubscriptions;
    private boolean forwarded;
    private @Nullable Origin origin;
    /** The commands that the forwarding member can still send to restore the client's state; null outside its handshake. */
    private @Nullable List<String> handshakeCommands;

    /**
     * Whether the {@link FastPath} has charged the current command to the rate limit. Prevents a second charge if the
     * command falls back to the parser.
     */
    private boolean rateLimitCharged;

    private boolean carriesHeartbeats;

    private boolean runsOnMember;
    private @Nullable MultiExecTransaction transaction;
    private @Nullable WatchedKeys watchedKeys;
    private @Nullable ClientTrackingState tracking;
    /** The pending invalidation messages. Created lazily by the first thread that has a message for this client. */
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
        SKIP
    }

    RespClientState(long id, String address, String localAddress, long nowMillis, ClientIdentity initialIdentity) {
        this.authState = new ConnectionAuthState(initialIdentity, host(address));
        this.id = id;
        this.address = address;
        this.localAddress = localAddress;
        this.createdMillis = nowMillis;
        this.lastActiveMillis = nowMillis;
    }

    private static String host(String address) {
        return address.substring(0, Math.max(0, address.lastIndexOf(':')));
    }

    /** Returns the log position of the client's last write; 0 if it has written nothing. */
    long lastWritePosition() {
        return lastWritePosition;
    }

    public void recordWrite(long position) {
        lastWritePosition = position;
    }

    @Override
    public long clientId() {
        return id;
    }

    /** Whether the current command may have changed data. A connection reuses the object for all its commands. */
    RequestEffects effects() {
        return effects;
    }

    /** Makes the client's writes count for the request of another transport. */
    void setEffects(RequestEffects requestEffects) {
        effects = requestEffects;
    }

    @Override
    public ClientIdentity identity() {
        return authState.identity();
    }

    @Override
    public ConnectionAuthState authState() {
        return authState;
    }

    public long id() {
        return id;
    }

    /** Returns the ID that the client sees: its ID on the node that it is directly connected to. */
    public long visibleId() {
        return origin == null ? id : origin.id();
    }

    @Nullable
    Origin origin() {
        return origin;
    }

    public void setOrigin(Origin newOrigin) {
        origin = newOrigin;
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

    long lastActiveMillis() {
        return lastActiveMillis;
    }

    /** Sets when the client last sent something or stopped waiting. */
    void markActive(long nowMillis) {
        lastActiveMillis = nowMillis;
    }

    void addBytesIn(int bytes) {
        bytesIn += bytes;
    }

    void addBytesOut(long bytes) {
        bytesOut += bytes;
    }

    long bytesIn() {
        return bytesIn;
    }

    long bytesOut() {
        return bytesOut;
    }

    void setLastCommand(String command) {
        lastCommand = command;
    }

    /** The last command; a subcommand follows a bar, as in {@code client|list}. */
    String lastCommand() {
        return lastCommand;
    }

    public String name() {
        return name;
    }

    public void setName(String value) {
        name = value;
    }

    String libraryName() {
        return libraryName;
    }

    public void setLibraryName(String value) {
        libraryName = value;
    }

    String libraryVersion() {
        return libraryVersion;
    }

    public void setLibraryVersion(String value) {
        libraryVersion = value;
    }

    /** Returns the user name. As in Redis, a client without one is the user {@code default}. */
    public String user() {
        String user = identity().user();
        return user.isEmpty() ? "default" : user;
    }

    public int database() {
        return database;
    }

    public void selectDatabase(int number) {
        database = number;
    }

    public boolean isResp3() {
        return resp3;
    }

    public void setResp3(boolean enabled) {
        resp3 = enabled;
    }

    public ReplyMode replyMode() {
        return replyMode;
    }

    public void setReplyMode(ReplyMode mode) {
        replyMode = mode;
    }

    /** Applies CLIENT REPLY; returns false if its argument is not a valid mode. */
    public boolean applyClientReplyCommand(RespArguments request) {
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
    public void setSubscriptionCounts(int channelCount, int patternCount, int shardChannelCount) {
        channelSubscriptions = channelCount;
        patternSubscriptions = patternCount;
        shardChannelSubscriptions = shardChannelCount;
    }

    int channelSubscriptionCount() {
        return channelSubscriptions;
    }

    int patternSubscriptionCount() {
        return patternSubscriptions;
    }

    int shardChannelSubscriptionCount() {
        return shardChannelSubscriptions;
    }

    public boolean isSubscriber() {
        return (channelSubscriptions | patternSubscriptions | shardChannelSubscriptions) != 0;
    }

    /**
     * Returns the user and password of the last login, to authenticate with the cluster leader; empty if the client has
     * not logged in.
     */
    List<String> credentials() {
        return credentials;
    }

    public void rememberCredentials(String user, String password) {
        credentials = List.of(user, password);
    }

    /**
     * Marks the connection as forwarded by a cluster member for the client at this address, and starts the handshake.
     */
    public void markForwarded(String clientAddress) {
        forwarded = true;
        address = clientAddress;
        authState.host(host(clientAddress));
        handshakeCommands = new ArrayList<>(List.of("AUTH", "SELECT"));
    }

    /** Ends the handshake of the forwarding member. Further commands come from the client itself. */
    public void endHandshake() {
        handshakeCommands = null;
    }

    /**
     * Marks this as the connection on which a cluster member sends heartbeats, which the command statistics exclude.
     */
    public void markHeartbeatConnection() {
        carriesHeartbeats = true;
    }

    boolean carriesHeartbeats() {
        return carriesHeartbeats;
    }

    void setRateLimitCharged(boolean charged) {
        rateLimitCharged = charged;
    }

    /**
     * Returns whether to charge this command to the client's rate limit. It is not charged if the fast path has already
     * done so, or if it belongs to a forwarding member's handshake. A handshake without frames does not signal its end,
     * so the first other command ends it.
     */
    @Override
    public boolean countsInRateLimit(CommandSpec command) {
        if (rateLimitCharged) {
            rateLimitCharged = false;
            return false;
        }
        // Each handshake command is free once. Any other command ends the handshake.
        if (handshakeCommands != null && !handshakeCommands.remove(command.redisName())) {
            handshakeCommands = null;
        }
        return handshakeCommands == null;
    }

    @Override
    public boolean isClusterAware() {
        return isClusterAware;
    }

    @Override
    public boolean runsOnNonLeader() {
        return runsOnMember;
    }

    /** Sets whether a follower may execute the current command locally. */
    void setRunsOnMember(boolean allowed) {
        runsOnMember = allowed;
    }

    boolean isSentinelClient() {
        return isSentinelClient;
    }

    public void markSentinelClient() {
        isSentinelClient = true;
    }

    /** Returns which addresses of the members this client can reach. They follow from the port that it has connected to. */
    public RedisClusterAddress memberAddresses() {
        return memberAddresses;
    }

    public void setMemberAddresses(RedisClusterAddress addresses) {
        memberAddresses = addresses;
    }

    public void markClusterAware() {
        isClusterAware = true;
    }

    @Override
    public boolean allowsStaleReads() {
        return allowsStaleReads;
    }

    public void setAllowsStaleReads(boolean allowed) {
        allowsStaleReads = allowed;
    }

    /** Whether only a few commands are allowed, because the client has subscriptions and uses RESP2. */
    public boolean isSubscriberMode() {
        return !resp3 && isSubscriber();
    }

    /** Whether the client's state has no effect on the execution of commands. */
    boolean allowsFastPath() {
        return replyMode == ReplyMode.ON && !isSubscriberMode() && transaction == null && tracking == null;
    }

    /**
     * Advances the CLIENT REPLY state, and returns whether to drop the reply to the current command. Must be called
     * once for each command.
     */
    boolean advanceReplyMode() {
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

    /** Returns the connection state that the leader reports to a forwarding follower. */
    RelayCheckpoint.Session session() {
        return new RelayCheckpoint.Session(resp3, database, name, libraryName, libraryVersion, credentials);
    }

    /** Restores the session state except for the login, which must be verified separately. */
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
        credentials = List.of();
        allowsStaleReads = false;
        isSentinelClient = false;
    }

    public boolean isForwarded() {
        return forwarded;
    }

    /** Returns whether the client has state that would be lost if its connection were forwarded. */
    boolean hasLocalState() {
        return transaction != null || watchedKeys != null || tracking != null;
    }

    /** Returns the commands queued since MULTI; null outside a transaction. */
    @Nullable
    public MultiExecTransaction transaction() {
        return transaction;
    }

    public void setTransaction(MultiExecTransaction value) {
        transaction = value;
    }

    long transactionBufferBytes() {
        MultiExecTransaction current = transaction;
        return current == null ? 0 : current.allocatedBytes();
    }

    /** Discards the transaction, if any, and unwatches all keys. */
    public void endTransaction() {
        if (transaction != null) {
            transaction.release();
            transaction = null;
        }
        unwatch();
    }

    @Nullable
    public WatchedKeys watchedKeys() {
        return watchedKeys;
    }

    public void setWatchedKeys(WatchedKeys value) {
        watchedKeys = value;
    }

    public void unwatch() {
        if (watchedKeys != null) {
            watchedKeys.close();
            watchedKeys = null;
        }
    }

    @Nullable
    public ClientTrackingState tracking() {
        return tracking;
    }

    public void setTracking(ClientTrackingState value) {
        tracking = value;
    }

    public void endTracking() {
        if (tracking != null) {
            tracking.end();
            tracking = null;
        }
    }

    /** Returns the invalidation queue, and creates it on first use. Thread-safe. */
    synchronized TrackingInvalidationQueue getOrCreateInvalidationQueue(RespConnection connection) {
        TrackingInvalidationQueue current = invalidations;
        if (current == null) {
            current = new TrackingInvalidationQueue(connection);
            invalidations = current;
        }
        return current;
    }

    void appendInvalidations(RespReplyEncoder reply) {
        TrackingInvalidationQueue current = invalidations;
        if (current != null) {
            current.writeTo(reply);
        }
    }

    /** Releases the client's resources after its connection has closed. */
    void release() {
        endTransaction();
        endTracking();
        TrackingInvalidationQueue current = invalidations;
        if (current != null) {
            current.clear();
        }
    }
}
