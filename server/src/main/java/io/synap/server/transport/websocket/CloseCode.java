package io.synap.server.transport.websocket;

import io.synap.protocol.error.ErrorCode;

/** WebSocket close codes: those of RFC 6455, section 7.4, and Synap's from 4000 on. Thread-safe. */
final class CloseCode {
    static final int GOING_AWAY = 1001;
    static final int PROTOCOL_ERROR = 1002;
    static final int UNSUPPORTED_DATA = 1003;
    /** A close frame without a code. Never sent. */
    static final int NO_STATUS = 1005;
    /** A connection that ended without a close frame. Never sent. */
    static final int ABNORMAL = 1006;

    static final int INVALID_DATA = 1007;
    static final int TOO_BIG = 1009;
    static final int UNEXPECTED = 1011;
    static final int UNAUTHENTICATED = 4401;
    static final int DISCONNECTED = 4403;
    static final int IDLE = 4408;
    static final int SLOW_CONSUMER = 4429;
    static final int HOOK_REFUSED = 4430;

    private static final int APPLICATION_CODE_BASE = 4000;

    private CloseCode() {}

    /** Whether a client may send this code. Only servers send 1012 to 1014. */
    static boolean isValid(int code) {
        return switch (code) {
            case 1000, 1001, 1002, 1003, 1007, 1008, 1009, 1010, 1011 -> true;
            default -> code >= 3000 && code < 5000;
        };
    }

    /**
     * The code that closes a connection after its only subscription has ended: 4000 plus the HTTP status, except for
     * errors with a specific code.
     */
    static int of(ErrorCode error) {
        return switch (error) {
            case SLOW_CONSUMER -> SLOW_CONSUMER;
            // This error has its own code, because a client would reconnect after 4403.
            case HOOK_REFUSED -> HOOK_REFUSED;
            // At shutdown, some event sources stop before the connections are closed.
            case SHUTTING_DOWN -> GOING_AWAY;
            default -> ofStatus(error.httpStatus());
        };
    }

    static int ofStatus(int httpStatus) {
        return APPLICATION_CODE_BASE + httpStatus;
    }
}
