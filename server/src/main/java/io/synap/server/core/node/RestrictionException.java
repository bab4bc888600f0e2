package io.synap.server.core.node;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;

/**
 * Marks a refusal caused by a restriction that Synap has and Redis lacks, where the error code alone does not show
 * that. A transaction written for Redis does not expect such a failure, so it is rolled back.
 */
public final class RestrictionException extends SynapException {
    public RestrictionException(ErrorCode code, String message) {
        super(code, message);
    }
}
