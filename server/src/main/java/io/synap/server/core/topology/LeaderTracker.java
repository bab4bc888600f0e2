package io.synap.server.core.topology;

import io.synap.replication.replica.ClientPorts;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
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
     * @param host where the other members reach it
     * @param token proves to it that a request comes from a member
     * @param group the number of its group, or {@link ShardGroupTopology#OWN}
     */
    public record Server(String name, String host, ClientPorts ports, String token, int group) {

        /** A member of this node's group. */
        public Server(String name, String host, ClientPorts ports, String pass) {
            this(name, host, ports, pass, ShardGroupTopology.OWN);
        }

        /** As the nodes of other groups know it. */
        public Server in(int number) {
            return new Server(name, host, ports, token, number);
        }
    }

    /** The timeout for finding a leader. An election takes two to three seconds. */
    public static final long WAIT_MILLIS_MAX = 10_000;

    /** The maximum staleness of a stale read from a member or a spare. */
    public static final long AGE_MILLIS_MAX = 3_000;

    /** The pause between two looks for a leader. */
    public static final int LOOK_MILLIS = 25;

    private static final int PASS_BYTES = 24;

    private final String self;
    private final String token;
    private final Map<String, Server> servers = new ConcurrentHashMap<>();
    private final List<Consumer<String>> listeners = new CopyOnWriteArrayList<>();
    /** The other members that have answered when they were last asked. */
    private final Map<String, Server> running = new ConcurrentHashMap<>();

    private final List<Runnable> changeListeners = new CopyOnWriteArrayList<>();
    private final MemberLinks links = new MemberLinks();
    private final MemberSessionTable sessionTable = new MemberSessionTable(System::nanoTime);
    private final MemberSessionClient sessionClient;

    private volatile String leading = "";
    private volatile boolean missed;
    private volatile @Nullable String resigned;
    private volatile LongSupplier stalenessMillis = () -> Long.MAX_VALUE;

    /** @param self the name of this node */
    public LeaderTracker(String self, SecureRandom random) {
        this.self = self;
        byte[] bytes = new byte[PASS_BYTES];
        random.nextBytes(bytes);
        token = HexFormat.of().formatHex(bytes);
        sessionClient = new MemberSessionClient(self, System::nanoTime, random::nextLong);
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
    public boolean isValidToken(@Nullable String sent) {
        return sent != null
                && MessageDigest.isEqual(sent.getBytes(StandardCharsets.UTF_8), token.getBytes(StandardCharsets.UTF_8));
    }

    /** The leader; null if it is not known. */
    public @Nullable Server leader() {
        return servers.get(leading);
    }

    /** Whether the member with this name leads, as far as this node knows. */
    public boolean isLeader(String name) {
        return name.equals(leading);
    }

    /** The leader, if it is another member that can take requests; else null. */
    public @Nullable Server otherLeader() {
        String name = leading;
        return missed || name.equals(self) || hasResigned(name) ? null : servers.get(name);
    }

    /** Sets whether this node has lost contact with the leader, while no other one is named. */
    public void missesLeader(boolean misses) {
        missed = misses;
    }

    /** Whether this node has lost contact with the leader, while no other one is named. */
    public boolean missesLeader() {
        return missed;
    }

    /** Sets the source of {@link #stalenessMillis}. */
    public void setStalenessSource(LongSupplier millis) {
        stalenessMillis = millis;
    }

    /** How long ago the data of this node is known to have been the leader's; {@link Long#MAX_VALUE} if that is not known. */
    public long stalenessMillis() {
        return stalenessMillis.getAsLong();
    }

    /** Whether this node has contact with a leader, so that its own data is at most some seconds old. */
    public boolean hasLeaderContact() {
        return stalenessMillis() < AGE_MILLIS_MAX;
    }

    /** Sets the name of the leader; null if nobody leads, or if it is not known. */
    public void leader(@Nullable String name) {
        if (name != null && !name.equals(self)) {
            // It can have other ports by now, and another pass.
            servers.remove(name);
        }
        if (!leading.equals(name)) {
            // It has probably failed.
            running.remove(leading);
        }
        missed = false;
        leading = name == null ? "" : name;
        if (name != null) {
            listeners.forEach(each -> each.accept(name));
        }
        changeListeners.forEach(Runnable::run);
    }

    /** Adds a listener for changes of the leader or of its address. It must not wait. */
    public void onChange(Runnable listener) {
        changeListeners.add(listener);
    }

    /** The leader has said that it accepts no more writes. It still answers what it has received. */
    public void resigned(String name) {
        resigned = name;
    }

    /** Whether this is the last leader that has {@link #resigned}. */
    public boolean hasResigned(String name) {
        return name.equals(resigned);
    }

    /** The leader has said that it accepts writes. */
    public void linked(String name) {
        if (hasResigned(name)) {
            resigned = null;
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

    /** Adds a listener for the name of each leader. It must not wait. */
    public void onLeader(Consumer<String> listener) {
        listeners.add(listener);
    }

    /** Adds a member, or replaces what was known about it. */
    public void add(Server member) {
        if (!member.equals(servers.put(member.name(), member))) {
            changeListeners.forEach(Runnable::run);
        }
    }

    /** Sets which of the other members answer. */
    public void running(Map<String, Server> byName) {
        running.putAll(byName);
        running.keySet().retainAll(byName.keySet());
    }

    /** This node, the leader and the other members that answer, by name. */
    public List<Server> servers() {
        Map<String, Server> all = new TreeMap<>(running);
        servers.forEach((name, each) -> {
            if (name.equals(self) || isLeader(name)) {
                all.put(name, each);
            }
        });
        return List.copyOf(all.values());
    }
}
