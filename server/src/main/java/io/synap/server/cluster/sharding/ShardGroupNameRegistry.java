package io.synap.server.cluster.sharding;

import io.synap.engine.Shard;
import io.synap.engine.record.SystemRecordState;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.replication.raft.ClusterMember;
import io.synap.replication.raft.RaftGroupClient;
import io.synap.server.cluster.sharding.ShardGroupNameClient.Placement;
import io.synap.server.cluster.sharding.TopologyRpcs.PlaceNodeRequest;
import io.synap.server.cluster.sharding.TopologyRpcs.RegisterGroupRequest;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.SystemRecordService;
import io.synap.server.core.rpc.NoBody;
import io.synap.server.core.topology.ShardGroupTopology;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Assigns the names of shard groups, on the leader of group 1. Thread-safe; requests are serialized.
 *
 * <p>A committed record reserves a name for the three founding nodes of a group before they learn of each other. A name
 * therefore has at most one group, even if the grid is partitioned. The name is released when its group is removed.
 */
public final class ShardGroupNameRegistry {

    /**
     * The reservation of a group name.
     *
     * @param number the group number; 0 until the group has been added
     */
    private record Reservation(int number, List<ClusterMember> founders) {}

    /** A node that waits for its group to be formed. */
    private record WaitingNode(String group, ClusterMember member) {}

    static final String RECORD_PREFIX = "group-name/";
    private static final int FOUNDER_COUNT = 3;
    private static final int WAITING_NODES_MAX = 1024;
    private static final long WAITING_NODE_TTL_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long COMMIT_TIMEOUT_SECONDS = 10;

    private final ShardGroupRpcClient rpc;
    private final ShardLeaderClientFactory clientFactory;
    private final ReentrantLock lock;

    /** The time of each waiting node's last request. Guarded by the lock. */
    private final Map<WaitingNode, Long> waitingNodes = new LinkedHashMap<>();

    private ShardGroupNameRegistry(ShardGroupRpcClient rpc, RaftGroupClient raftClient) {
        this.rpc = rpc;
        this.lock = rpc.nameLock();
        this.clientFactory = new ShardLeaderClientFactory(rpc.node(), raftClient);
    }

    /** Registers the handlers that serve {@link ShardGroupNameClient} while this node leads group 1. */
    public static void registerHandlers(ShardGroupRpcClient rpc, RaftGroupClient raftClient) {
        ShardGroupNameRegistry registry = new ShardGroupNameRegistry(rpc, raftClient);
        rpc.registerHandler(
                TopologyRpcs.FIRST_GROUP,
                _ -> new Placement(registry.clientFactory.members(ShardGroupTopology.FIRST), /* bootstraps= */ false));
        rpc.registerHandler(
                TopologyRpcs.PLACE_NODE, request -> registry.handleUnderLock(registry::handlePlacement, request));
        rpc.registerHandler(
                TopologyRpcs.REGISTER_GROUP,
                request -> registry.handleUnderLock(registry::handleRegistration, request));
    }

    /** The number of a node's group according to its data: 1 until the group has been added to another cluster. */
    public static int storedGroupNumber(DataNode node) {
        return ClusterTopology.of(readRecord(node, ClusterTopology.RECORD)).self();
    }

    /** Whether the group of a node has neither data nor other groups. It locks one shard after the other. */
    public static boolean isEmptyStandaloneGroup(DataNode node) {
        for (int index = 0; index < HashSlots.SHARDS; index++) {
            Shard shard = node.engine().shard(index);
            shard.lockForInspection();
            try {
                // The rollback of a paused script could bring data back.
                if (shard.hasOpenJournal() || TopologyChangeExecutor.hasUserData(node, shard)) {
                    return false;
                }
            } finally {
                shard.unlock();
            }
        }
        return ClusterTopology.of(readRecord(node, ClusterTopology.RECORD))
                .others()
                .isEmpty();
    }

    private <Q, R> R handleUnderLock(ShardGroupRpcServer.RpcHandler<Q, R> handler, Q request)
            throws IOException, InterruptedException {
        // Use a timeout, so that waiting nodes do not occupy the threads that other groups' RPCs need.
        if (!lock.tryLock(1, TimeUnit.SECONDS)) {
            throw new IOException("group 1 is adding or removing a group");
        }
        try {
            return handler.handle(request);
        } finally {
            lock.unlock();
        }
    }

    /**
     * Tells a starting node the members of its named group, and whether they must bootstrap it. A free name is reserved
     * first.
     */
    private Placement handlePlacement(PlaceNodeRequest request) throws IOException, InterruptedException {
        String group = request.groupName();
        ClusterMember member = request.member();
        Reservation reservation = findReservation(group);
        if (reservation == null) {
            reservation = new Reservation(0, registerWaitingNodeAndChooseFounders(new WaitingNode(group, member)));
            storeReservation(group, reservation);
        }
        // Wait for the commit even if the reservation already existed, because it may come from an earlier request
        // whose commit timed out.
        rpc.awaitCommitted();
        if (reservation.number() != 0) {
            return new Placement(clientFactory.members(reservation.number()), /* bootstraps= */ false);
        }
        if (!reservation.founders().contains(member)) {
            throw nameReservedError(group, reservation);
        }
        return new Placement(reservation.founders(), /* bootstraps= */ true);
    }

    /**
     * Records the requester as waiting, and returns the first three waiting nodes of its group by name. Refuses while
     * fewer are waiting.
     */
    private List<ClusterMember> registerWaitingNodeAndChooseFounders(WaitingNode requester) throws RpcRefusedException {
        long now = rpc.node().scheduler().nanoTime();
        waitingNodes.values().removeIf(requestNanos -> now - requestNanos > WAITING_NODE_TTL_NANOS);
        // Drop the requester's earlier entries, which have its address, or its name in the same group.
        waitingNodes
                .keySet()
                .removeIf(waitingNode ->
                        waitingNode.member().address().equals(requester.member().address())
                                || (waitingNode.group().equals(requester.group())
                                        && waitingNode
                                                .member()
                                                .name()
                                                .equals(requester.member().name())));
        if (waitingNodes.size() < WAITING_NODES_MAX) {
            waitingNodes.put(requester, now);
        }
        List<ClusterMember> waiting = waitingNodes.keySet().stream()
                .filter(waitingNode -> waitingNode.group().equals(requester.group()))
                .map(WaitingNode::member)
                .sorted(Comparator.comparing(ClusterMember::name))
                .limit(FOUNDER_COUNT)
                .toList();
        if (waiting.size() < FOUNDER_COUNT) {
            throw new RpcRefusedException("the cluster has no group " + requester.group() + "; it is formed when "
                    + FOUNDER_COUNT + " nodes with this grid.group wait, and so far these do: "
                    + ClusterTopology.encode(waiting));
        }
        return waiting;
    }

    /** Adds a bootstrapped group to the cluster under its name. Idempotent. */
    private NoBody handleRegistration(RegisterGroupRequest request) throws IOException, InterruptedException {
        String group = request.groupName();
        List<ClusterMember> members = request.members();
        Reservation reservation = findReservation(group);
        if (reservation != null && reservation.number() != 0) {
            if (reservation.number() != request.groupNumber()) {
                throw new RpcRefusedException("group " + reservation.number() + " has the name " + group);
            }
            rpc.awaitCommitted();
            return NoBody.INSTANCE;
        }
        if (reservation == null) {
            storeReservation(group, new Reservation(0, members));
        } else if (Collections.disjoint(reservation.founders(), members)) {
            throw nameReservedError(group, reservation);
        }
        storeReservation(
                group,
                new Reservation(new ShardGroupAdmin(clientFactory).addGroup(ClusterTopology.encode(members)), members));
        return NoBody.INSTANCE;
    }

    private static RpcRefusedException nameReservedError(String group, Reservation reservation) {
        return new RpcRefusedException("the name " + group + " is reserved for "
                + ClusterTopology.encode(reservation.founders())
                + ", which are not added yet; if they never will be, choose another grid.group");
    }

    /** Returns the reservation of a name, or null if the name is free. */
    private @Nullable Reservation findReservation(String group) {
        String[] parts = readRecord(rpc.node(), RECORD_PREFIX + group).split(" ", -1);
        if (parts[0].isEmpty()) {
            return null;
        }
        int number = Integer.parseInt(parts[0]);
        boolean isRemoved = number != 0
                && !ClusterTopology.of(readRecord(rpc.node(), ClusterTopology.RECORD))
                        .members()
                        .containsKey(number);
        return isRemoved ? null : new Reservation(number, ClusterTopology.parseMembers(parts[1]));
    }

    private void storeReservation(String group, Reservation reservation) throws IOException, InterruptedException {
        writeRecord(
                rpc.node(),
                RECORD_PREFIX + group,
                reservation.number() + " " + ClusterTopology.encode(reservation.founders()));
    }

    /** A system record as text; empty if there is none. */
    static String readRecord(DataNode node, String name) {
        SystemRecordState record = node.records().get(name);
        return record == null ? "" : new String(record.value().toArray(), StandardCharsets.UTF_8);
    }

    static void writeRecord(DataNode node, String name, String text) throws IOException, InterruptedException {
        try {
            var _ = node.records()
                    .put(name, Bytes.utf8(text), SystemRecordService.ANY_VERSION)
                    .toCompletableFuture()
                    .get(COMMIT_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException | SynapException e) {
            throw new IOException("the name of the group cannot be committed now", e);
        }
    }
}
