package io.synap.server.core.node;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import org.jspecify.annotations.Nullable;

/** The role of a node, and with it whether the node may write. Thread-safe. */
final class NodeRoleState {
    private volatile ReplicationRole role = ReplicationRole.PRIMARY;
    private volatile @Nullable String primary;
    /** Why the node does not write; null if it does. One field, because every write reads it. */
    private volatile @Nullable ErrorCode refusal;

    /** Guarded by this. */
    private boolean isSet;

    /** Guarded by this. */
    private boolean failed;

    ReplicationRole get() {
        return role;
    }

    /** @throws IllegalStateException if a node that serves clients cannot take this role */
    synchronized void set(ReplicationRole next) {
        if (isSet && !mayFollow(next)) {
            throw new IllegalStateException("a node cannot change from " + role + " to " + next + " while it serves");
        }
        isSet = true;
        role = next;
        if (!failed) {
            refusal = refusalOf(next);
        }
    }

    private boolean mayFollow(ReplicationRole next) {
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

    /** The node never writes again. */
    synchronized void fail() {
        failed = true;
        refusal = ErrorCode.STORAGE_FAILED;
    }

    @Nullable
    String primary() {
        return primary;
    }

    void follow(@Nullable String address) {
        primary = address;
    }

    /** Whether the node may write. */
    boolean writes() {
        return refusal == null;
    }

    /** See {@link DataNode#refusal}. */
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
        return new SynapException(reason, text.substring(0, text.length() - 1) + "; the primary is " + address);
    }
}
