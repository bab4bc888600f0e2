package io.synap.server.data.completion;

import io.synap.protocol.oplog.Bytes;
import io.synap.server.core.security.OperationRequester;

/** Receives the redrives that clients start. Implementations are thread-safe. */
public interface RedriveStartListener {
    RedriveStartListener NONE = (requester, source, group) -> {};

    /**
     * A client has started a redrive.
     *
     * @param source the queue, or the room of a group
     * @param group empty for a queue
     */
    void onRedriveStarted(OperationRequester requester, Bytes source, Bytes group);
}
