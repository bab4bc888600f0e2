package io.synap.client.websocket;

/**
 * Assigns sessions and sequence numbers to the calls that the server deduplicates. Only the holder of the wire lock
 * assigns them.
 *
 * <p>A long poll would keep its session's window from advancing. Long polls therefore have their own session, which is
 * replaced when its window is full; outstanding polls keep the previous session.
 */
final class ClientSessions {
    private final ClientIdempotencySession writeSession = new ClientIdempotencySession();
    private ClientIdempotencySession longPollSession = new ClientIdempotencySession();

    /** Assigns a session and a sequence number. Returns false if the window is full. */
    boolean assign(OutboundClientCall clientCall) {
        if (clientCall.call.mayWait() && longPollSession.isFull()) {
            longPollSession = new ClientIdempotencySession();
        }
        ClientIdempotencySession session = clientCall.call.mayWait() ? longPollSession : writeSession;
        clientCall.sequence = session.nextSequence();
        clientCall.session = clientCall.sequence == 0 ? null : session;
        return clientCall.sequence != 0;
    }

    /** Whether the window of the write session is full. */
    boolean isFull() {
        return writeSession.isFull();
    }
}
