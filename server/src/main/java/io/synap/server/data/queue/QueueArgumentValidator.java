package io.synap.server.data.queue;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;

/** Helpers that refuse invalid queue arguments with INVALID_ARGUMENT. Stateless. */
final class QueueArgumentValidator {
    private QueueArgumentValidator() {}

    static void check(boolean valid, String error) {
        if (!valid) {
            throw invalid(error);
        }
    }

    static SynapException invalid(String error) {
        return new SynapException(ErrorCode.INVALID_ARGUMENT, error);
    }
}
