package io.synap.server.core.node;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.IdempotencySessionId;

/**
 * Identifies one attempt of a request. Immutable.
 *
 * @param retryId the ID shared by all attempts of a write outside an idempotency session; otherwise NONE
 * @param number the attempt number, from 1; 0 if the client does not count its attempts
 */
public record RequestAttempt(IdempotencySessionId retryId, long number) {
    public static final RequestAttempt UNKNOWN = new RequestAttempt(IdempotencySessionId.NONE, 0);

    private static final RequestAttempt FIRST = new RequestAttempt(IdempotencySessionId.NONE, 1);

    /** @throws SynapException INVALID_ARGUMENT */
    public static RequestAttempt of(IdempotencySessionId retryId, long number) {
        if (retryId.isNone() && (number == 0 || number == 1)) {
            return number == 0 ? UNKNOWN : FIRST;
        }
        if (number < 1) {
            throw new SynapException(ErrorCode.INVALID_ARGUMENT, "'attempt' must be at least 1");
        }
        return new RequestAttempt(retryId, number);
    }

    /** Returns this attempt marked as a retry, for a member that resends it. */
    public RequestAttempt asRetry() {
        return new RequestAttempt(retryId, Math.max(2, number));
    }

    /** Whether the client has sent no earlier attempt. */
    public boolean isFirst() {
        return number == 1;
    }
}
