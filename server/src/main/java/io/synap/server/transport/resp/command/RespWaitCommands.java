package io.synap.server.transport.resp.command;

import io.synap.server.control.admin.ServerCommandDescriptors;
import io.synap.server.core.durability.ReplicaAckBarrier;
import io.synap.server.core.node.AwaitedPositions;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.RespConnection;
import io.synap.server.transport.resp.SuspendedCommand;
import io.synap.server.transport.resp.codec.RespReplyEncoder;

/**
 * Commands that wait until the writes of their connection are replicated or are on disk. Confined to one event loop.
 */
final class RespWaitCommands {
    private final DataNode node;

    RespWaitCommands(DataNode node) {
        this.node = node;
    }

    void register(RespCommandTable table) {
        table.add(ServerCommandDescriptors.WAIT, this::awaitReplicas);
        table.add(ServerCommandDescriptors.WAITAOF, this::awaitFsync);
    }

    private void awaitReplicas(RespCommandContext call) {
        long requiredReplicas = call.integer(1);
        long timeout = call.timeoutMillis(2);
        ensurePrimary("WAIT");
        new Wait(call, /* local= */ false, requiredReplicas, /* onDisk= */ false).begin(call, timeout);
    }

    private void awaitFsync(RespCommandContext call) {
        long local = call.integer(1);
        if (local < 0 || local > 1) {
            throw RespCommandContext.error("value is out of range, value must between 0 and 1");
        }
        long requiredReplicas = call.integer(2);
        if (requiredReplicas < 0) {
            throw RespCommandContext.error("value is out of range, must be positive");
        }
        long timeout = call.timeoutMillis(3);
        ensurePrimary("WAITAOF");
        if (local == 1 && !isPersistent()) {
            throw RespCommandContext.error("WAITAOF cannot be used when numlocal is set but appendonly is disabled.");
        }
        new Wait(call, local == 1, requiredReplicas, /* onDisk= */ true).begin(call, timeout);
    }

    private void ensurePrimary(String command) {
        if (node.role() != ReplicationRole.PRIMARY) {
            throw RespCommandContext.error(command + " cannot be used with replica instances.");
        }
    }

    /** Returns whether the node has a write-ahead log. Without one, it reports every position as synced. */
    private boolean isPersistent() {
        return node.syncedPosition() != Long.MAX_VALUE;
    }

    /** One WAIT or WAITAOF command in progress. */
    private final class Wait {
        private final RespConnection connection;
        private final long position;
        private final boolean local;
        private final int requiredReplicas;
        private final boolean onDisk;

        Wait(RespCommandContext call, boolean local, long requiredReplicas, boolean onDisk) {
            this.connection = call.connection();
            this.position = call.loop().lastWritePosition(connection);
            this.local = local;
            this.requiredReplicas = Math.clamp(requiredReplicas, 0, Integer.MAX_VALUE);
            this.onDisk = onDisk;
        }

        void begin(RespCommandContext call, long timeoutMillis) {
            if (!isLocalSyncSatisfied()) {
                // The fsync overlaps the wait for replicas.
                node.requestSync();
            }
            if ((isLocalSyncSatisfied() && isReplicated()) || call.isAtomic()) {
                writeReply(call.reply());
                return;
            }
            ackBarrier().ensureCapacity();
            SuspendedCommand suspension = connection.suspend();
            if (isReplicated()) {
                suspension.markCompletedByServer();
            }
            suspension.allowUnblock(this::writeReply);
            proceed(suspension);
            suspension.scheduleTimeout(timeoutMillis);
        }

        private ReplicaAckBarrier ackBarrier() {
            return connection.loop().replicaAckBarrier();
        }

        private boolean isLocalSyncSatisfied() {
            return !local || node.syncedPosition() >= position;
        }

        private boolean isReplicated() {
            return ackBarrier().ackCount(position, onDisk) >= requiredReplicas;
        }

        /**
         * Waits for the condition that is not met yet, and then checks both again: a replica can disconnect during the
         * local fsync.
         */
        private void proceed(SuspendedCommand suspension) {
            if (connection.blockReasons().suspension() != suspension) {
                return;
            }
            if (!isReplicated()) {
                suspension.onEnd(
                        ackBarrier().await(position, requiredReplicas, onDisk, () -> proceed(suspension))::cancel);
            } else if (!isLocalSyncSatisfied()) {
                connection.loop().whenCommitted(AwaitedPositions.synced(position), () -> proceed(suspension));
            } else {
                suspension.complete(0, this::writeReply);
            }
        }

        private void writeReply(RespReplyEncoder reply) {
            int ackCount = ackBarrier().ackCount(position, onDisk);
            if (onDisk) {
                reply.array(2);
                reply.integer(isPersistent() && node.syncedPosition() >= position);
            }
            reply.integer(ackCount);
        }
    }
}
