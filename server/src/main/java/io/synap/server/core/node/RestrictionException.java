package io.synap.server.core.node;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;

/** A refusal that Redis does not have, although its code does not show that. It stops the later writes of a transaction. */
public final class RestrictionException extends SynapException {
    public RestrictionException(ErrorCode code, String message) {
        super(code, message);
    }
}
