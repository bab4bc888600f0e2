package io.synap.protocol.operation;

/** An operation that belongs to a session. If it is repeated, it is answered but not executed again. Immutable. */
public record IdempotentOperation(Operation operation, IdempotentRequestId stamp) implements Operation {
    public IdempotentOperation {
        if (operation instanceof IdempotentOperation) {
            throw new IllegalArgumentException("an operation can have only one session stamp");
        }
    }
}
