package io.synap.server.transport.resp.codec;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.node.ShardAccessor;

/**
 * Refuses a command whose reply is too large, unless it has changed data: then its client must get the reply. Commands
 * that write before they reply must bound their reply size themselves. Confined to one event loop.
 */
public final class ReplySizeLimit {
    private final ShardAccessor access;
    private final String settingHint;
    private long changesBefore;

    /**
     * Creates the limit check of one event loop.
     *
     * @param servesRespConnections false for the clients of other transports
     */
    public ReplySizeLimit(ShardAccessor access, boolean servesRespConnections) {
        this.access = access;
        this.settingHint = servesRespConnections ? " (resp.output_buffer_bytes_max)" : "";
    }

    public void beginCommand() {
        changesBefore = access.effectCount();
    }

    /**
     * Called when the reply exceeds its limit.
     *
     * @throws SynapException REPLY_TOO_LARGE if the command has changed nothing
     */
    public void onExceeded() {
        if (access.effectCount() == changesBefore) {
            throw new SynapException(ErrorCode.REPLY_TOO_LARGE, ErrorCode.REPLY_TOO_LARGE.message() + settingHint);
        }
    }
}
