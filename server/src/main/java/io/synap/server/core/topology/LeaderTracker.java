package io.synap.server.core.topology;

import io.synap.replication.raft.AdvertisedAddress;
import io.synap.replication.raft.ClusterMember;
import io.synap.replication.raft.MemberStatus;
import io.synap.replication.replica.ClientPorts;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Tracks the cluster's leader, and the addresses and tokens for request forwarding. Thread-safe. */
public final class LeaderTracker {
    /**
     * A member of the cluster.
     *
     * @param host the host at which the other members reach this member
     * @param token the secret with which other members authenticate their requests to this member
     * @param group the number of its shard group, or {@link ShardGroupTopology#OWN}
     * @param advertised the address for clients; its unset parts are taken from {@code host} and {@code ports}
     */
    public record Server(
            String name, String host, ClientPorts ports, String token, int group, AdvertisedAddress advertised) {

        public Server {
            advertised = advertised.withDefaults(host, ports);
        }

        /** A member of this node's group. */
        public Server(String name, String host, ClientPorts ports, String token) {
            this(name, host, ports, token, ShardGroupTopology.OWN, AdvertisedAddress.UNSET);
        }

        /** Returns the member of this node's group that has reported a status. */
        public static Server of(ClusterMember member, MemberStatus status) {
            return new Server(member.name(), member.host(), status.clients(), status.token())
                    .withAdvertised(status.advertised());
        }

        public Server withAdvertised(AdvertisedAddress address) {
            return new Server(name, host, ports, token, group, address);
        }

        /** Returns the address for clients if it differs from the address for members. */
        public Optional<AdvertisedAddress> advertisedIfDifferent() {
            return advertised.equals(new AdvertisedAddress(host, ports)) ? Optional.empty() : Optional.of(advertised);
        }

        /**
         * Returns a copy with an explicit group number, which is how the nodes of other groups refer to this member.
         */
        public Server withGroup(int groupNumber) {
            return new Server(name, host, ports, token, groupNumber, advertised);
        }
    }

    /** The timeout for finding a leader. An election takes two to three seconds. */
    public static final long LEADER_WAIT_MILLIS_MAX = 10_000;

    /**
     * The maximum lag behind the leader at which a follower or a spare (a standby node without a vote) may serve stale
     * reads.
     */
    public static final long STALENESS_MILLIS_MAX = 3_000;

    /** The interval at which a waiting request polls for a leader. */
    public static final int LEADER_POLL_MILLIS = 25;

    private static final int TOKEN_BYTES = 24;

    private final String self;
    private final String token;
    private final Map<String, Server> servers = new ConcurrentHashMap<>();
    private final List<Consumer<String>> leaderListeners = new CopyOnWriteArrayList<>();
    /** The other members that responded to the last poll, by name. */
    private final Map<String, Server> reachableMembers = new ConcurrentHashMap<>();

    private final List<Runnable> changeListeners = new CopyOnWriteArrayList<>();
    private final MemberLinks links = new MemberLinks();
    private final MemberSessionTable sessionTable;
    private final MemberSessionClient sessionClient;

    /** The leader's name; empty if it is not known. */
    private volatile String leaderName = "";

    private volatile boolean leaderUnreachable;

    /**
     * The name of the leader that has stopped accepting writes; null once it accepts them again, or if none has
     * resigned.
     */
    private volatile @Nullable String resignedLeader;

    private volatile LongSupplier stalenessMillis = () -> Long.MAX_VALUE;

    /** @param self the name of this node */
    public LeaderTracker(String self, SecureRandom random, LongSupplier nanoClock) {
        this.self = self;
        byte[] bytes = new byte[TOKEN_BYTES];
        random.nextBytes(bytes);
        token = HexFormat.of().formatHex(bytes);
        sessionTable = new MemberSessionTable(nanoClock);
        sessionClient = new MemberSessionClient(self, nanoClock, random::nextLong, this::otherLeader);
    }

    /** The name of this node. */
    public String self() {
        return self;
    }

    /** The token with which other members authenticate their requests to this node. */
    public String token() {
        return token;
    }

    /** Whether a request with this token comes from a member. */
    public boolean isValidToken(@Nullable String candidate) {
        return candidate != null
                && MessageDigest.isEqual(
                        candidate.getBytes(StandardCharsets.UTF_8), token.getBytes(StandardCharsets.UTF_8));
    }

    /** The leader; null if it is not known. */
    public @Nullable Server leader() {
        return servers.get(leaderName);
    }

    /** Whether the member with this name leads, as far as this node knows. */
    public boolean isLeader(String name) {
        return name.equals(leaderName);
    }

    /** Returns the leader if it is another member and can accept requests, otherwise null. */
    public @Nullable Server otherLeader() {
        String name = leaderName;
        return leaderUnreachable || name.equals(self) || hasResigned(name) ? null : servers.get(name);
    }

    /** Returns the leader, which may be this node; null if this node has no contact with one that accepts requests. */
    public @Nullable Server reachableLeader() {
        return isLeader(self) ? leader() : otherLeader();
    }

    /** Sets whether this node has lost contact with the leader and knows no successor yet. */
    public void setLeaderUnreachable(boolean unreachable) {
        boolean hasRecovered = leaderUnreachable && !unreachable;
        leaderUnreachable = unreachable;
        if (hasRecovered) {
            changeListeners.forEach(Runnable::run);
        }
    }

    /** Whether this node has lost contact with the leader and knows no successor yet. */
    public boolean isLeaderUnreachable() {
        return leaderUnreachable;
    }

    /** Sets the source of {@link #stalenessMillis}. */
    public void setStalenessSource(LongSupplier millis) {
        stalenessMillis = millis;
    }

    /**
     * The time since this node's data was last known to be up to date with the leader; {@link Long#MAX_VALUE} if
     * unknown.
     */
    public long stalenessMillis() {
        return stalenessMillis.getAsLong();
    }

    /** Whether this node has contact with a leader, so that its own data is at most some seconds old. */
    public boolean hasLeaderContact() {
        return stalenessMillis() < STALENESS_MILLIS_MAX;
    }

    /**
     * Sets the leader's name, or null if it is unknown, and notifies the listeners. For another member, {@link #leader}
     * returns null until {@link #add} supplies its current address.
     */
    public void setLeader(@Nullable String name) {
        if (name != null && !name.equals(self)) {
            // The cached entry may be stale: the member's ports and token can have changed.
            servers.remove(name);
        }
        if (!leaderName.equals(name)) {
            // The previous leader has probably failed.
            reachableMembers.remove(leaderName);
        }
        leaderUnreachable = false;
        leaderName = name == null ? "" : name;
        if (name != null) {
            leaderListeners.forEach(listener -> listener.accept(name));
        }
        changeListeners.forEach(Runnable::run);
    }

    /** Adds a listener for changes of the leader, of its address or of the reachable members. It must not block. */
    public void onChange(Runnable listener) {
        changeListeners.add(listener);
    }

    /** Records that the leader accepts no more writes. It still responds to the requests that it has received. */
    public void markResigned(String name) {
        resignedLeader = name;
    }

    /** Whether this member is the leader that resigned last, see {@link #markResigned}. */
    public boolean hasResigned(String name) {
        return name.equals(resignedLeader);
    }

    /** Records that the leader has announced that it accepts writes. */
    public void markAcceptingWrites(String name) {
        if (hasResigned(name)) {
            resignedLeader = null;
        }
        changeListeners.forEach(Runnable::run);
    }

    /** The links between this node and the other members. */
    public MemberLinks links() {
        return links;
    }

    /** The sessions of the nodes that forward requests to this one. */
    public MemberSessionTable sessionTable() {
        return sessionTable;
    }

    /** The sessions of this node on the leaders of its own and other shard groups. */
    public MemberSessionClient sessionClient() {
        return sessionClient;
    }

    /** Adds a listener that receives the leader's name whenever a leader is set. The listener must not block. */
    public void onLeader(Consumer<String> listener) {
        leaderListeners.add(listener);
    }

    /** Adds a member, or replaces what was known about it. */
    public void add(Server member) {
        if (!member.equals(servers.put(member.name(), member))) {
            changeListeners.forEach(Runnable::run);
        }
    }

    /** Replaces the set of other members that respond to polls. */
    public void setReachableMembers(Map<String, Server> byName) {
        if (!reachableMembers.equals(byName)) {
            reachableMembers.putAll(byName);
            reachableMembers.keySet().retainAll(byName.keySet());
            changeListeners.forEach(Runnable::run);
        }
    }

    /** Returns this node, the leader and the other reachable members, sorted by name. */
    public List<Server> servers() {
        Map<String, Server> all = new TreeMap<>(reachableMembers);
        servers.forEach((name, member) -> {
            if (name.equals(self) || isLeader(name)) {
                all.put(name, member);
            }
        });
        return List.copyOf(all.values());
    }

    /** Returns the {@link #servers} that have a RESP port, except the named one. */
    public List<Server> respServersExcept(String name) {
        return servers().stream()
                .filter(member -> !member.name().equals(name) && member.ports().resp() > 0)
                .toList();
    }
}
