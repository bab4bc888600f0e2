package io.synap.protocol.oplog;

/** An operation in an idempotency session. A retry gets the cached result and is not executed again. Immutable. */
public record IdempotentOperation(Operation operation, IdempotentRequestId stamp) implements Operation {
    public IdempotentOperation {
        if (operation instanceof IdempotentOperation) {
            throw new IllegalArgumentException("an operation can have only one session stamp");
        }
    }
}
