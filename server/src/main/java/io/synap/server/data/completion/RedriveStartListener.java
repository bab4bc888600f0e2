package io.synap.server.data.completion;

import io.synap.protocol.operation.Bytes;
import io.synap.server.core.security.OperationRequester;

/** Receives the redrives that clients start. Implementations are thread-safe. */
public interface RedriveStartListener {
    RedriveStartListener NONE = (by, source, group) -> {};

    /**
     * A client has started a redrive.
     *
     * @param source the queue, or the room of a group
     * @param group empty for a queue
     */
    void started(OperationRequester by, Bytes source, Bytes group);
}
