package io.synap.server.transport.resp.command;

import io.synap.server.control.admin.ServerCommandDescriptors;
import io.synap.server.core.durability.ReplicaAckBarrier;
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
        table.add(ServerCommandDescriptors.WAITAOF, this::awaitDisks);
    }

    private void awaitReplicas(RespCommandContext call) {
        long wanted = call.integer(1);
        long timeout = call.timeoutMillis(2);
        ensurePrimary("WAIT");
        new Wait(call, false, wanted, false).begin(call, timeout);
    }

    private void awaitDisks(RespCommandContext call) {
        long local = call.integer(1);
        if (local < 0 || local > 1) {
            throw RespCommandContext.error("value is out of range, value must between 0 and 1");
        }
        long wanted = call.integer(2);
        if (wanted < 0) {
            throw RespCommandContext.error("value is out of range, must be positive");
        }
        long timeout = call.timeoutMillis(3);
        ensurePrimary("WAITAOF");
        if (local == 1 && !isStored()) {
            throw RespCommandContext.error("WAITAOF cannot be used when numlocal is set but appendonly is disabled.");
        }
        if (local == 1) {
            var _ = call.access().syncLastWrite();
        }
        new Wait(call, local == 1, wanted, true).begin(call, timeout);
    }

    private void ensurePrimary(String command) {
        if (node.role() != ReplicationRole.PRIMARY) {
            throw RespCommandContext.error(command + " cannot be used with replica instances.");
        }
    }

    private boolean isStored() {
        return node.synced() != Long.MAX_VALUE;
    }

    /** One connection's blocked wait. */
    private final class Wait {
        private final RespConnection connection;
        private final long position;
        private final boolean local;
        private final int wanted;
        private final boolean onDisk;

        Wait(RespCommandContext call, boolean local, long wanted, boolean onDisk) {
            this.connection = call.connection();
            this.position = call.loop().lastWrite(connection);
            this.local = local;
            this.wanted = Math.clamp(wanted, 0, Integer.MAX_VALUE);
            this.onDisk = onDisk;
        }

        void begin(RespCommandContext call, long timeoutMillis) {
            if ((isHere() && isCopied()) || call.isAtomic()) {
                answer(call.reply());
                return;
            }
            gate().ensureCapacity();
            SuspendedCommand waiting = connection.suspend();
            if (isCopied()) {
                waiting.answersItself();
            }
            waiting.mayBeUnblocked(this::answer);
            proceed(waiting);
            waiting.timeOutIn(timeoutMillis);
        }

        private ReplicaAckBarrier gate() {
            return connection.loop().replicas();
        }

        private boolean isHere() {
            return !local || node.synced() >= position;
        }

        private boolean isCopied() {
            return gate().ackCount(position, onDisk) >= wanted;
        }

        /** Waits for what is still missing. A replica can leave while the disk is awaited. */
        private void proceed(SuspendedCommand waiting) {
            if (connection.stops().suspension() != waiting) {
                return;
            }
            if (!isCopied()) {
                waiting.whenOver(gate().await(position, wanted, onDisk, () -> proceed(waiting))::cancel);
            } else if (!isHere()) {
                connection.loop().onceSynced(position, () -> proceed(waiting));
            } else {
                waiting.complete(0, this::answer);
            }
        }

        private void answer(RespReplyEncoder reply) {
            int copies = gate().ackCount(position, onDisk);
            if (onDisk) {
                reply.array(2);
                reply.integer(isStored() && node.synced() >= position);
            }
            reply.integer(copies);
        }
    }
}
