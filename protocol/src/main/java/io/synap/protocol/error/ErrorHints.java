package io.synap.protocol.error;

/** Advice for the errors of {@link ErrorCode}. Stateless. */
final class ErrorHints {
    private ErrorHints() {}

    static String of(ErrorCode code) {
        return switch (code) {
            case QUEUE_NOT_FOUND -> "create the queue first, or check its name";
            case ROOM_NOT_FOUND -> "create the room first, or let the command create it";
            case TOPIC_NOT_FOUND -> "create the topic first, or check its name";
            case PROJECT_NOT_FOUND -> "create the project first, or check its id";
            case GROUP_NOT_FOUND -> "create the group first, or check its name";
            case QUEUE_FULL -> "consume faster, raise the queue's limits, or let the queue drop its oldest messages";
            case LEASE_LOST ->
                "the message is delivered again: process it faster, extend the lease, or use a longer one";
            case VERSION_MISMATCH -> "read it again and retry with its current version";
            case NOT_INTEGER, NOT_FLOAT -> "the value of the key is not a number: check it";
            case VALUE_TOO_LARGE, MESSAGE_TOO_LARGE, BODY_TOO_LARGE ->
                "send less data, or raise the limit named in the message";
            case CURSOR_EXPIRED -> "read from the oldest event, then continue with live events";
            case SLOW_CONSUMER -> "process events faster, grant more credit, or use drop-oldest";
            case MEMBER_NOT_FOUND, STALE_GENERATION -> "join the group again";
            case OUT_OF_MEMORY -> "delete data, raise memory.max, or set an eviction policy";
            case DISK_FULL -> "free space on the disk of persistence.dir; writes are then accepted again";
            case RESULT_FORGOTTEN -> "the request was executed exactly once: read the data that it changed";
            case READ_ONLY -> "write to the primary";
            case HISTORY_UNREADABLE -> "restore the file from a backup or a replica, or trim its events";
            case STORAGE_FAILED -> "check the server's log and its disk";
            default ->
                switch (code.kind()) {
                    case UNAVAILABLE -> "nothing was executed: retry later";
                    case INDETERMINATE -> "it may have been executed: check before you retry";
                    case FAULT -> "check the server's log";
                    case INVALID, REJECTED -> "";
                };
        };
    }
}
