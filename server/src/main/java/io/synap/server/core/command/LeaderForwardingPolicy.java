package io.synap.server.core.command;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BinaryNode;
import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandSpec.ResourceArgument;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.command.RedisCommandFlag;
import io.synap.protocol.command.RetrySafety;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.MemberLinks;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.core.value.JsonObjectReader;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The routing decision and the retry rule of a cluster member, for HTTP, RESP and WebSockets. Stateless.
 *
 * <p>The node that holds a client's connection decides where its requests run. {@link #route} decides whether a request
 * runs here. If not, {@link #routingShard} and {@link #destination} choose the one leader that gets it. That leader
 * executes the request, or returns it with a shard that replaces the routing shard. So a stale topology costs only time.
 * {@link #mayRetry} decides whether a request is sent again after the loss of the leader.
 *
 * <p>The transports differ in their arguments, and add only what depends on a connection, such as the order of pipelined
 * requests. {@code RoutingTableTest} lists the results for every command.
 */
public final class LeaderForwardingPolicy {
    /**
     * A snapshot of a node's role.
     *
     * @param servesOwnClients whether member links are enabled, which carry read fences and subscriptions
     * @param servesReads whether {@code cluster.reads} is {@code member}, and the node's data has not diverged
     */
    public record Role(ReplicationRole replication, boolean servesOwnClients, boolean servesReads) {
        /** The role of a node outside a cluster, which routes like a leader. */
        private static final Role STANDALONE =
                new Role(ReplicationRole.PRIMARY, /* servesOwnClients= */ false, /* servesReads= */ false);

        /**
         * Takes the snapshot of a node that the caller has found to be a follower. It still counts as one if it has
         * been elected since, so that a request is routed for one role throughout.
         */
        public static Role asFollower(DataNode node) {
            LeaderTracker leaderTracker = node.leaderTracker();
            if (leaderTracker == null) {
                return STANDALONE;
            }
            MemberLinks links = leaderTracker.links();
            boolean isLoading = node.role() == ReplicationRole.LOADING;
            return new Role(
                    isLoading ? ReplicationRole.LOADING : ReplicationRole.REPLICA,
                    links.isEnabled(),
                    links.servesReads());
        }
    }

    /** The consistency of the reads of a session. */
    public enum Reads {
        LINEARIZABLE,
        /** The client accepts stale reads, and this node is at most a few seconds behind the leader. */
        STALE,
        /** The client accepts stale reads, but this node has no contact with the leader. */
        STALE_WITHOUT_LEADER
    }

    /**
     * The flags of a client's session that affect routing.
     *
     * @param isClusterAware whether the client is a Redis Cluster client
     */
    public record Session(Reads reads, boolean isClusterAware) {
        public static final Session DEFAULT = new Session(Reads.LINEARIZABLE, /* isClusterAware= */ false);

        private static Session of(DataNode node, AccessControl.Client client) {
            LeaderTracker leaderTracker = node.leaderTracker();
            Reads reads = Reads.LINEARIZABLE;
            if (leaderTracker != null && client.allowsStaleReads()) {
                reads = leaderTracker.hasLeaderContact() ? Reads.STALE : Reads.STALE_WITHOUT_LEADER;
            }
            return new Session(reads, client.isClusterAware());
        }
    }

    /** The state that a request uses. A transport can know more about that than the descriptor. */
    public enum Scope {
        /** The descriptor and the session decide whether the request needs the leader's state. */
        DECLARED,
        /** The request needs the leader's state, whatever its descriptor says. */
        LEADER,
        /** The request subscribes to events, or waits for them, and a follower can deliver them. */
        SUBSCRIPTION,
        /** The request uses only the state of its connection. */
        CONNECTION
    }

    /** The transports, which differ in the commands that they retry, and in how often. */
    public enum Transport {
        /** Retries reads, until the request's deadline for finding a leader. */
        HTTP(Integer.MAX_VALUE),
        /** Retries reads and idempotent connection commands. The limit counts the consecutive retries of a connection. */
        RESP(5),
        /** Retries the commands with {@link RetrySafety#FREELY}, which include idempotent writes. */
        WEBSOCKET(3);

        private final int retriesMax;

        Transport(int retriesMax) {
            this.retriesMax = retriesMax;
        }

        /** Whether another retry may follow this many. The limit stops a request that itself breaks the link to the leader. */
        public boolean allowsRetryAfter(int retries) {
            return retries < retriesMax;
        }
    }

    /** The delivery state of a forwarded request that has no reply. */
    public enum Attempt {
        /** Nothing protects the request against a second execution. */
        PLAIN,
        /** The request has an idempotency sequence number, so the leader deduplicates it. */
        NUMBERED,
        /** A later write of the connection may have been committed, so a retry could run out of order. */
        OVERTAKEN,
        /** The request's effect ends by itself, as a subscription ends with its link and a delivery with its lease. */
        TRANSIENT
    }

    /** The Redis commands other than reads that can safely be retried on another leader. */
    private static final Set<String> IDEMPOTENT_REDIS_COMMANDS =
            Set.of("PING", "ECHO", "SELECT", "HELLO", "AUTH", "PUBSUB");

    private LeaderForwardingPolicy() {}

    /** Decides where a request of a network client runs. */
    public static RequestRoute route(Role role, CommandSpec command, Scope scope, Session session) {
        if (role.replication() == ReplicationRole.PRIMARY
                || (scope == Scope.DECLARED && !needsLeaderState(role, command, session))) {
            return RequestRoute.UNROUTED;
        }
        if (!role.servesOwnClients()) {
            return RequestRoute.FORWARDED;
        }
        return switch (scope) {
            case CONNECTION -> RequestRoute.LOCAL;
            case SUBSCRIPTION -> RequestRoute.FENCED;
            case DECLARED, LEADER ->
                role.servesReads() && isMemberRead(command) ? RequestRoute.FENCED : RequestRoute.FORWARDED;
        };
    }

    /**
     * Whether this node, as a follower, is a <em>relay</em>: it sends all requests to its own leader, which then decides
     * for it. A spare knows no other groups, and a leader below the feature level cannot return a member's request.
     */
    public static boolean isRelay(DataNode node) {
        return node.groups().otherGroups().isEmpty()
                || node.groups().isRelayRequired()
                || !node.featureLevel().allows(FeatureLevel.RETURNED_REQUESTS)
                || !servesOwnClients(node);
    }

    /**
     * Returns the shard by which a follower routes a request, or {@link ShardGroupTopology#LEADER} if its own leader has
     * to run the handler first. That leader also splits or refuses a request that spans groups, and explains why a group
     * has no known leader.
     */
    public static int routingShard(
            DataNode node, CommandSpec command, JsonObjectReader payload, CommandShards shards, ClientIdentity client) {
        if (isRelay(node) || needsOwnLeader(command)) {
            return ShardGroupTopology.LEADER;
        }
        ShardGroupTopology topology = node.groups();
        if (shards.mask() == 0 || !topology.isInOneGroup(shards.mask())) {
            return ShardGroupTopology.LEADER;
        }
        int shard = Long.numberOfTrailingZeros(shards.mask());
        int owner = topology.owner(shard);
        boolean isOwnerKnown = owner == topology.ownGroup() || topology.leader(owner) != null;
        boolean isGranted =
                client.permissions().isUnlimited() || (shards.isExact() && grantsAllNames(command, payload, client));
        return isOwnerKnown && isGranted ? shard : ShardGroupTopology.LEADER;
    }

    private static boolean needsOwnLeader(CommandSpec command) {
        return !command.needsData()
                || command.has(CommandTrait.ON_LEADER)
                || command.has(CommandTrait.ON_MEMBER)
                || command.family() == CommandFamily.PRESENCE;
    }

    /** Without these grants the own leader decides, because its accounts can be more recent than those of the owner. */
    private static boolean grantsAllNames(CommandSpec command, JsonObjectReader payload, ClientIdentity client) {
        List<ResourceArgument> arguments = CommandShards.nameArguments(command);
        return !arguments.isEmpty()
                && !command.has(CommandTrait.AUTHORIZES_STEPS)
                && AccessControl.isPermitted(command, client)
                && arguments.stream()
                        .map(argument -> payload.find(argument.argument()))
                        .allMatch(field -> field != null
                                && CommandShards.namesIn(field).stream()
                                        .allMatch(name -> grantsName(command, name, client)));
    }

    private static boolean grantsName(CommandSpec command, JsonNode name, ClientIdentity client) {
        byte[] bytes = name instanceof BinaryNode binary
                ? binary.binaryValue()
                : name.asText().getBytes(StandardCharsets.UTF_8);
        return command.requiredPermissions().stream()
                .allMatch(permission -> client.permissions().allows(command.domain(), permission, bytes));
    }

    /**
     * Returns the group whose leader gets the next attempt of a request; {@link ShardGroupTopology#OWN} for this node's.
     *
     * @param shard the routing shard, or the shard that a handler has found not to be served
     */
    public static int destination(DataNode node, int shard) {
        if (shard == ShardGroupTopology.LEADER || (node.isNonLeaderMember() && isRelay(node))) {
            return ShardGroupTopology.OWN;
        }
        int owner = node.groups().owner(shard);
        return owner == node.groups().ownGroup() ? ShardGroupTopology.OWN : owner;
    }

    /**
     * Returns the shards on which a write that this node has lost can still start. A later write to them waits until
     * their owner has confirmed the revocation. Its ticket ensures that, unless it {@linkplain
     * CommandShards#writtenThroughLeader goes through the own leader}.
     */
    public static long unfencedShards(DataNode node) {
        LeaderTracker leaderTracker = node.leaderTracker();
        long shards = 0;
        if (leaderTracker != null) {
            for (LeaderTracker.Server owner : leaderTracker.sessionClient().unconfirmedOwners()) {
                shards |= node.groups().shardsLedBy(owner);
            }
        }
        return shards;
    }

    /**
     * Decides whether a request that a lost leader may have executed is sent to the next leader. If not, the
     * transport must tell the client that the outcome is unknown.
     *
     * @param command null for an unknown command
     * @param retries the number of earlier retries
     */
    public static boolean mayRetry(Transport transport, @Nullable CommandSpec command, Attempt attempt, int retries) {
        boolean isSafe = switch (attempt) {
            case NUMBERED, TRANSIENT -> true;
            case OVERTAKEN -> false;
            case PLAIN -> command != null && isIdempotent(transport, command);
        };
        return isSafe && transport.allowsRetryAfter(retries);
    }

    private static boolean isIdempotent(Transport transport, CommandSpec command) {
        boolean isRead = command.has(RedisCommandFlag.READONLY) && !command.mayWrite();
        return switch (transport) {
            case HTTP -> isRead;
            case RESP -> isRead || IDEMPOTENT_REDIS_COMMANDS.contains(command.redisName());
            case WEBSOCKET -> command.retrySafety() == RetrySafety.FREELY;
        };
    }

    /** Returns false for a command that concerns only this node, and for a stale read that this follower can serve. */
    private static boolean needsLeaderState(Role role, CommandSpec command, Session session) {
        if (!usesReplicatedState(command)) {
            return false;
        }
        if (command.has(CommandTrait.SIGN_IN)) {
            // A login runs locally only if the leader is unreachable and the client accepts stale reads.
            return session.reads() != Reads.STALE_WITHOUT_LEADER;
        }
        if (session.isClusterAware() && command.redisName().equals("SCRIPT")) {
            // Cluster clients send SCRIPT to every member, because each member has its own script cache.
            return false;
        }
        boolean isStaleRead = session.reads() == Reads.STALE
                && role.replication() == ReplicationRole.REPLICA
                && command.needsData()
                && !command.writes()
                && !(command.keys().hasKeys() && command.mayWrite());
        return !isStaleRead;
    }

    /**
     * Whether a follower can serve this read linearizably after a read fence (Raft ReadIndex). That covers key-
     * value reads and blocking stream reads that name their keys or rooms. Statistics and open transactions are
     * known only to the leader.
     */
    private static boolean isMemberRead(CommandSpec command) {
        if (!command.isPlainRead()
                || command.has(CommandTrait.ON_LEADER)
                || (command.resourceArguments().isEmpty() && !command.keys().hasKeys())) {
            return false;
        }
        return command.domain() == PermissionDomain.KV
                || (command.domain() == PermissionDomain.STREAM && command.mayBlock());
    }

    /**
     * Whether this node must forward the command, unless it runs after a read fence. Allocates nothing on a leader
     * or a single server.
     */
    public static boolean mustForward(DataNode node, CommandSpec command, AccessControl.Client client) {
        return forwards(node, client)
                && route(Role.asFollower(node), command, Scope.DECLARED, Session.of(node, client))
                        != RequestRoute.UNROUTED;
    }

    /** Whether this node forwards the client's leader-only commands. Those of in-process clients are never forwarded. */
    public static boolean forwards(DataNode node, AccessControl.Client client) {
        return node.isNonLeaderMember() && !client.authState().isInProcess();
    }

    /** Whether a command uses replicated state, and not only that of one node or connection. */
    public static boolean usesReplicatedState(CommandSpec command) {
        return command.domain() != PermissionDomain.ADMIN
                || command.family() == CommandFamily.LOGS
                || command.writes()
                || command.has(CommandTrait.ON_LEADER);
    }

    /**
     * Whether this node serves its client connections itself as a follower, instead of tunnelling them to the leader.
     */
    public static boolean servesOwnClients(DataNode node) {
        LeaderTracker leaderTracker = node.leaderTracker();
        return leaderTracker != null && leaderTracker.links().isEnabled();
    }
}
