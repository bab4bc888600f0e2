package io.synap.server.transport.resp.codec;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.node.ShardAccessor;

/**
 * Refuses a command whose reply is too large, unless it has changed something: then its client must get the reply. Commands that write
 * before they reply limit what they return. Confined to one event loop.
 */
public final class ReplySizeLimit {
    private final ShardAccessor access;
    private final String setting;
    private long changesBefore;

    /** @param isOfConnections false for the clients of other transports */
    public ReplySizeLimit(ShardAccessor access, boolean isOfConnections) {
        this.access = access;
        this.setting = isOfConnections ? " (resp.output_buffer_bytes_max)" : "";
    }

    public void beginCommand() {
        changesBefore = access.changes();
    }

    /** @throws SynapException REPLY_TOO_LARGE if the command has changed nothing */
    public void exceeded() {
        if (access.changes() == changesBefore) {
            throw new SynapException(ErrorCode.REPLY_TOO_LARGE, ErrorCode.REPLY_TOO_LARGE.message() + setting);
        }
    }
}
