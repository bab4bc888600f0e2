package io.synap.server.transport.resp;

/** The behaviour of a command after MULTI. Immutable. */
public enum TransactionRole {
    /** It is executed at once. */
    NOT_QUEUED,
    /** It is refused, because it waits for other threads that would need the locked shards. */
    FORBIDDEN,
    /** It is queued, and can access keys that are not among its arguments. */
    USES_UNDECLARED_KEYS,
    QUEUED;

    static TransactionRole of(String lowerName) {
        return switch (lowerName) {
            case "exec", "discard", "multi", "watch", "quit", "reset" -> NOT_QUEUED;
            case "save", "shutdown", "replicaof", "slaveof" -> FORBIDDEN;
            case "eval", "evalsha", "eval_ro", "evalsha_ro", "fcall", "fcall_ro", "sort", "sort_ro" ->
                USES_UNDECLARED_KEYS;
            default -> QUEUED;
        };
    }
}
