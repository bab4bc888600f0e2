package io.synap.protocol.oplog;

/**
 * The session and the request that an operation belongs to. Immutable.
 *
 * @param number the request's number, 1 or more; the client never uses it for another request
 * @param answeredBelow the client has received the responses of all requests with a lower number; from 1 to
 *     {@code number}
 * @param part the operation's index within the request, 0 to 65,535
 */
public record IdempotentRequestId(IdempotencySessionId session, long number, long answeredBelow, int part) {
    public IdempotentRequestId {
        if (session.isNone()
                || answeredBelow < 1
                || answeredBelow > number
                || part < 0
                || part > IdempotencyLimits.PART_MAX) {
            throw new IllegalArgumentException(
                    "invalid session stamp: " + session + ", " + number + ", " + answeredBelow + ", " + part);
        }
    }
}
