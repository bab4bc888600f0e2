package io.synap.client.websocket;

/**
 * Assigns a session and a sequence number to each call whose retries the server deduplicates. A session allows only a
 * fixed window of numbers beyond its oldest outstanding call. Only the thread that holds the connection's write lock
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
