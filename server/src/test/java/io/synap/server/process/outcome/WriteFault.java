package io.synap.server.process.outcome;

import io.synap.protocol.error.ErrorCode;
import java.util.List;

/** A fault that hits one step of a request, which is a write or an RPC between shard groups. */
enum WriteFault {
    SHARD_MOVING(ErrorCode.SHARD_MOVING),
    OVERLOADED(ErrorCode.OVERLOADED),
    READ_ONLY(ErrorCode.READ_ONLY),
    SHUTTING_DOWN(ErrorCode.SHUTTING_DOWN),
    /** A script holds the shard of a write on an event loop. */
    SHARD_BUSY(ErrorCode.OVERLOADED),
    /** An RPC is executed, and its response is lost. */
    RESPONSE_LOST(ErrorCode.NO_LEADER),
    /** As {@link #RESPONSE_LOST}, and the retry of that RPC is refused. */
    RETRY_REFUSED(ErrorCode.OUT_OF_MEMORY);

    /** The faults that a single server reports without a retry. */
    static final List<WriteFault> REFUSALS = List.of(OVERLOADED, READ_ONLY, SHUTTING_DOWN);

    static final List<WriteFault> ON_SINGLE_SERVER =
            List.of(SHARD_MOVING, OVERLOADED, READ_ONLY, SHUTTING_DOWN, SHARD_BUSY);

    static final List<WriteFault> IN_CLUSTER =
            List.of(SHARD_MOVING, OVERLOADED, READ_ONLY, SHUTTING_DOWN, RESPONSE_LOST, RETRY_REFUSED);

    /** The code that the client gets if nothing converts the error. */
    final ErrorCode code;

    WriteFault(ErrorCode code) {
        this.code = code;
    }

    boolean losesResponse() {
        return this == RESPONSE_LOST || this == RETRY_REFUSED;
    }
}
