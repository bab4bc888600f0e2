package io.synap.server.core.node;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;

/**
 * A Synap-specific refusal, which Redis would not make, but whose error code does not identify it as such. It stops the
 * later writes of a transaction.
 */
public final class RestrictionException extends SynapException {
    public RestrictionException(ErrorCode code, String message) {
        super(code, message);
    }
}
