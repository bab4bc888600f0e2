package io.synap.client.websocket;

/**
 * Numbers the calls that the server executes once. Only the thread that holds the wire lock assigns numbers.
 *
 * <p>A call that waits at the server holds back its session's window. So such calls have their own session, which is
 * replaced when its window is full; the calls that still wait keep the former one.
 */
final class ClientSessions {
    private final ClientIdempotencySession writes = new ClientIdempotencySession();
    private ClientIdempotencySession waits = new ClientIdempotencySession();

    /** Gives the call its session and its number; false if it must wait for earlier answers. */
    boolean assign(OutboundClientCall clientCall) {
        if (clientCall.call.mayWait() && waits.isFull()) {
            waits = new ClientIdempotencySession();
        }
        ClientIdempotencySession session = clientCall.call.mayWait() ? waits : writes;
        clientCall.number = session.take();
        clientCall.session = clientCall.number == 0 ? null : session;
        return clientCall.number != 0;
    }

    /** Whether writes must wait for earlier answers. */
    boolean isFull() {
        return writes.isFull();
    }
}
