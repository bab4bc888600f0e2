package io.synap.server.core.node;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import org.jspecify.annotations.Nullable;

/** A node's replication role, its allowed transitions, and whether the node accepts writes. Thread-safe. */
final class NodeRoleState {
    private volatile ReplicationRole role = ReplicationRole.PRIMARY;
    private volatile @Nullable String primary;
    /**
     * The error with which writes are refused; null if they are accepted. It is precomputed, because every write reads
     * it.
     */
    private volatile @Nullable ErrorCode refusal;

    /** Whether the initial role has been set. Guarded by this. */
    private boolean isSet;

    /** Guarded by this. */
    private boolean failed;

    ReplicationRole get() {
        return role;
    }

    /** @throws IllegalStateException if a node that serves clients cannot take this role */
    synchronized void set(ReplicationRole next) {
        if (isSet && !canTransitionTo(next)) {
            throw new IllegalStateException("a node cannot change from " + role + " to " + next + " while it serves");
        }
        isSet = true;
        role = next;
        if (!failed) {
            refusal = refusalOf(next);
        }
    }

    private boolean canTransitionTo(ReplicationRole next) {
        return switch (role) {
            case PRIMARY -> next == ReplicationRole.LOADING;
            case REPLICA -> next != ReplicationRole.REPLICA;
            case LOADING -> next == ReplicationRole.REPLICA;
        };
    }

    private static @Nullable ErrorCode refusalOf(ReplicationRole role) {
        return switch (role) {
            case PRIMARY -> null;
            case REPLICA -> ErrorCode.READ_ONLY;
            case LOADING -> ErrorCode.STARTING;
        };
    }

    /** Refuses all further writes with STORAGE_FAILED. */
    synchronized void fail() {
        failed = true;
        refusal = ErrorCode.STORAGE_FAILED;
    }

    @Nullable
    String primary() {
        return primary;
    }

    void setPrimary(@Nullable String address) {
        primary = address;
    }

    /** Whether the node may write. */
    boolean acceptsWrites() {
        return refusal == null;
    }

    /** See {@link DataNode#writeRefusal}. */
    @Nullable
    SynapException refusal() {
        ErrorCode reason = refusal;
        if (reason == null) {
            return null;
        }
        String address = primary;
        if (reason != ErrorCode.READ_ONLY || address == null) {
            return new SynapException(reason);
        }
        String text = reason.message();
        // Replace the message's final period with the primary's address.
        return new SynapException(reason, text.substring(0, text.length() - 1) + "; the primary is " + address);
    }
}
