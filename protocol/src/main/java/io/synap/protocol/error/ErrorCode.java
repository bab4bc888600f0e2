package io.synap.protocol.error;

/**
 * Every error that a client can receive, on any transport. Immutable.
 *
 * <p>An error has a stable name, a {@link Kind}, an HTTP status, a RESP prefix and a default message. The engine
 * rejects an operation by putting a code in its outcome; other code throws a {@link SynapException}, which can carry a
 * more specific message. Each transport renders the code in its own format.
 *
 * <p>The kind tells a client whether it may retry. An UNAVAILABLE request was not executed, so a retry is safe. An
 * INDETERMINATE request may have been executed, and should be retried only within an idempotency session.
 *
 * <p>Names must not change: clients match on them, and idempotency sessions store them. Messages use Redis' own wording
 * where Redis has one, because Redis clients match on the text.
 */
public enum ErrorCode {
    UNKNOWN_COMMAND(Kind.INVALID, 404, "ERR", "unknown command"),
    WRONG_ARITY(Kind.INVALID, 400, "ERR", "wrong number of arguments"),
    SYNTAX(Kind.INVALID, 400, "ERR", "syntax error"),
    INVALID_ARGUMENT(Kind.INVALID, 400, "ERR", "invalid argument"),
    MALFORMED(Kind.INVALID, 400, "ERR", "Protocol error"),
    WRONG_PROTOCOL(Kind.INVALID, 400, "ERR", "Protocol error: this port speaks the Redis protocol, not HTTP or TLS"),
    INVALID_CURSOR(Kind.INVALID, 400, "ERR", "invalid cursor"),
    INVALID_EXPIRE(Kind.INVALID, 400, "ERR", "invalid expire time"),
    KEY_TOO_LARGE(Kind.INVALID, 400, "ERR", "key exceeds the maximum allowed size"),
    VALUE_TOO_LARGE(Kind.INVALID, 413, "ERR", "string exceeds maximum allowed size (limits.value_bytes_max)"),
    BODY_TOO_LARGE(Kind.INVALID, 413, "ERR", "request body exceeds the maximum allowed size"),
    ROUTE_NOT_FOUND(Kind.INVALID, 404, "ERR", "no such route"),
    METHOD_NOT_ALLOWED(Kind.INVALID, 405, "ERR", "method not allowed"),
    UNSUPPORTED_MEDIA_TYPE(Kind.INVALID, 415, "ERR", "unsupported media type"),
    URI_TOO_LONG(Kind.INVALID, 414, "ERR", "the request line exceeds the maximum allowed size"),
    HEADERS_TOO_LARGE(Kind.INVALID, 431, "ERR", "the request headers exceed the maximum allowed size"),
    REQUEST_TIMEOUT(Kind.INVALID, 408, "ERR", "the request did not arrive within the time allowed"),
    ORIGIN_REFUSED(Kind.INVALID, 403, "ERR", "a web page of another origin may not use a server on loopback"),
    UNAUTHENTICATED(Kind.INVALID, 401, "NOAUTH", "Authentication required."),
    WRONG_CREDENTIALS(Kind.INVALID, 401, "WRONGPASS", "invalid username-password pair or user is disabled."),
    NO_PERMISSION(Kind.INVALID, 403, "NOPERM", "this client has no permission to execute the command"),
    REPLY_TOO_LARGE(Kind.INVALID, 400, "ERR", "the reply would exceed the maximum allowed size; ask for less"),
    UPGRADE_REQUIRED(Kind.INVALID, 426, "ERR", "this path speaks WebSocket, version 13"),
    DB_OUT_OF_RANGE(Kind.INVALID, 400, "ERR", "DB index is out of range"),
    NOT_SUPPORTED(Kind.INVALID, 501, "ERR", "not supported"),

    CROSS_SLOT(
            Kind.INVALID,
            400,
            "CROSSSLOT",
            "the names are in different groups of the cluster; give them the same part in braces, such as {user1}"),
    ACCOUNT_NOT_FOUND(Kind.REJECTED, 404, "ERR", "no such user, key or role"),
    ACCOUNT_EXISTS(Kind.REJECTED, 409, "ERR", "the user already exists"),
    LAST_ADMINISTRATOR(
            Kind.REJECTED, 409, "ERR", "the last administrator cannot be removed, disabled or lose its permissions"),
    CLIENT_NOT_FOUND(Kind.REJECTED, 404, "ERR", "No such client"),
    SUBSCRIPTION_NOT_FOUND(Kind.REJECTED, 404, "ERR", "no such subscription on this connection"),
    ALREADY_SUBSCRIBED(Kind.REJECTED, 409, "ERR", "this connection already has a subscription with this name"),
    TOO_MANY_SUBSCRIPTIONS(
            Kind.REJECTED, 409, "ERR", "this connection has reached its maximum number of subscriptions"),
    SLOW_CONSUMER(Kind.REJECTED, 409, "ERR", "the subscriber did not read its messages fast enough"),
    CURSOR_EXPIRED(Kind.REJECTED, 410, "ERR", "the events after this cursor have been removed"),
    CANCELLED(Kind.REJECTED, 409, "ERR", "the client cancelled the request while it was waiting; nothing was consumed"),

    NOT_INTEGER(Kind.REJECTED, 409, "ERR", "value is not an integer or out of range"),
    NOT_FLOAT(Kind.REJECTED, 409, "ERR", "value is not a valid float"),
    OVERFLOW(Kind.REJECTED, 409, "ERR", "increment or decrement would overflow"),
    NAN_OR_INFINITY(Kind.REJECTED, 409, "ERR", "increment would produce NaN or Infinity"),
    OFFSET_OUT_OF_RANGE(Kind.REJECTED, 400, "ERR", "offset is out of range"),
    KEY_NOT_FOUND(Kind.REJECTED, 404, "ERR", "no such key"),
    SCRIPT_NOT_FOUND(Kind.REJECTED, 404, "NOSCRIPT", "No matching script. Please use EVAL."),
    KEY_EXISTS(Kind.REJECTED, 409, "ERR", "target key exists"),
    CONDITION_FAILED(Kind.REJECTED, 412, "ERR", "the condition of the write is not met"),
    VERSION_MISMATCH(Kind.REJECTED, 412, "VERSIONMISMATCH", "the key has another version"),
    WRONG_TYPE(Kind.REJECTED, 409, "WRONGTYPE", "Operation against a key holding the wrong kind of value"),

    QUEUE_NOT_FOUND(Kind.REJECTED, 404, "QUEUENOTFOUND", "no such queue"),
    QUEUE_EXISTS(Kind.REJECTED, 409, "QUEUEEXISTS", "the queue already exists"),
    QUEUE_FULL(Kind.REJECTED, 507, "QUEUEFULL", "the queue is full"),
    MESSAGE_NOT_FOUND(Kind.REJECTED, 404, "MESSAGENOTFOUND", "no such message"),
    MESSAGE_TOO_LARGE(Kind.INVALID, 413, "ERR", "message exceeds the maximum allowed size (limits.message_bytes_max)"),
    CHANNEL_TOO_LONG(
            Kind.INVALID, 400, "ERR", "channel or pattern exceeds the maximum allowed size (pubsub.channel_bytes_max)"),
    LEASE_LOST(Kind.REJECTED, 409, "LEASELOST", "the lease of this delivery has ended"),
    ROOM_NOT_FOUND(Kind.REJECTED, 404, "ROOMNOTFOUND", "no such room"),
    ROOM_EXISTS(Kind.REJECTED, 409, "ROOMEXISTS", "the room already exists"),
    EVENT_NOT_FOUND(Kind.REJECTED, 404, "EVENTNOTFOUND", "no such event"),
    INVALID_EVENT_ID(Kind.INVALID, 400, "ERR", "Invalid stream ID specified as stream command argument"),
    EVENT_ID_TOO_SMALL(
            Kind.REJECTED, 409, "ERR", "The ID specified in XADD is equal or smaller than the target stream top item"),
    EVENT_ID_ZERO(Kind.INVALID, 400, "ERR", "The ID specified in XADD must be greater than 0-0"),
    EVENT_IDS_EXHAUSTED(
            Kind.REJECTED, 409, "ERR", "The stream has exhausted the last possible ID, unable to add more items"),
    LAST_ID_TOO_SMALL(
            Kind.REJECTED, 409, "ERR", "The ID specified in XSETID is smaller than the target stream top item"),
    LAST_ID_BELOW_DELETED(
            Kind.REJECTED, 409, "ERR", "The ID specified in XSETID is smaller than current max_deleted_entry_id"),
    ENTRIES_ADDED_TOO_SMALL(
            Kind.REJECTED,
            409,
            "ERR",
            "The entries_added specified in XSETID is smaller than the target stream length"),
    GROUP_NOT_FOUND(Kind.REJECTED, 404, "NOGROUP", "No such consumer group"),
    GROUP_EXISTS(Kind.REJECTED, 409, "BUSYGROUP", "Consumer Group name already exists"),
    CONSUMER_NOT_FOUND(Kind.REJECTED, 404, "NOCONSUMER", "no such consumer in the group"),
    MEMBER_NOT_FOUND(Kind.REJECTED, 404, "MEMBERNOTFOUND", "no such member of the group; join again"),
    STALE_GENERATION(
            Kind.REJECTED, 409, "STALEGENERATION", "the group has a different generation; get the current assignment"),
    TOPIC_NOT_FOUND(Kind.REJECTED, 404, "TOPICNOTFOUND", "no such topic"),
    TOPIC_EXISTS(Kind.REJECTED, 409, "TOPICEXISTS", "the topic already exists"),
    PARTITION_NOT_FOUND(Kind.REJECTED, 404, "PARTITIONNOTFOUND", "no such partition"),
    PARTITION_NOT_ASSIGNED(
            Kind.REJECTED, 409, "NOTASSIGNED", "the partition is not assigned to this member in this generation"),
    PROJECT_NOT_FOUND(Kind.REJECTED, 404, "ERR", "no such project"),
    PROJECT_EXISTS(Kind.REJECTED, 409, "ERR", "the project already exists"),
    RULE_NOT_FOUND(Kind.REJECTED, 404, "ERR", "no such alert rule"),
    CHANNEL_NOT_FOUND(Kind.REJECTED, 404, "ERR", "no such channel for notifications"),
    SILENCE_NOT_FOUND(Kind.REJECTED, 404, "ERR", "no such silence"),
    ID_TAKEN(Kind.REJECTED, 409, "ERR", "a rule, a channel or a silence has this id already"),
    CHANNEL_REFUSED(Kind.REJECTED, 409, "ERR", "the server's settings do not allow the channel, or a rule uses it"),
    AI_NOT_CONFIGURED(Kind.REJECTED, 409, "ERR", "the project has no AI provider"),
    AI_REFUSED(Kind.REJECTED, 409, "ERR", "the AI providers refuse the request, the model or the key"),
    AI_FAILED(Kind.REJECTED, 502, "ERR", "no AI provider returned a complete response"),
    FORMAT_NOT_FOUND(Kind.REJECTED, 404, "ERR", "no such log format"),
    SOURCE_NOT_FOUND(Kind.REJECTED, 404, "ERR", "no such source"),
    SOURCE_EXISTS(Kind.REJECTED, 409, "ERR", "the source already exists"),
    SOURCE_REFUSED(Kind.REJECTED, 409, "ERR", "the source is stopped, or the server's settings do not allow it"),
    SEARCH_NOT_FOUND(Kind.REJECTED, 404, "ERR", "no such saved search"),
    SEARCH_EXISTS(Kind.REJECTED, 409, "ERR", "the saved search already exists"),
    KNOWLEDGE_NOT_FOUND(Kind.REJECTED, 404, "ERR", "no such entry of the knowledge base"),
    KNOWLEDGE_EXISTS(Kind.REJECTED, 409, "ERR", "the entry of the knowledge base already exists"),
    TICKET_NOT_FOUND(Kind.REJECTED, 404, "ERR", "no such ticket"),
    TICKET_EXISTS(Kind.REJECTED, 409, "ERR", "another ticket has this id"),
    FILE_NOT_FOUND(Kind.REJECTED, 404, "ERR", "no such file"),
    FILE_REFUSED(Kind.REJECTED, 422, "ERR", "the scanner has refused the file"),
    UPLOAD_INCOMPLETE(Kind.REJECTED, 409, "ERR", "the upload has failed after some of its lines were stored"),
    ANALYSIS_NOT_FOUND(Kind.REJECTED, 404, "ERR", "no such analysis"),
    RECORDS_EXPIRED(Kind.REJECTED, 410, "ERR", "records of this export have been removed"),
    SHARE_NOT_FOUND(Kind.REJECTED, 404, "ERR", "no such share link"),
    SHARE_ENDED(Kind.REJECTED, 410, "ERR", "the share link has ended"),
    SHARE_PASSWORD(Kind.REJECTED, 401, "ERR", "the password of the share link is missing or wrong"),
    SHARING_OFF(Kind.REJECTED, 409, "ERR", "the server's settings do not allow share links"),
    PATTERN_NOT_FOUND(Kind.REJECTED, 404, "ERR", "no such pattern"),
    REQUEST_NOT_FOUND(Kind.REJECTED, 404, "ERR", "no such captured request"),
    REPLAY_REFUSED(Kind.REJECTED, 409, "ERR", "the request cannot be replayed to this target"),
    REPLAY_FAILED(Kind.REJECTED, 502, "ERR", "the target did not return a complete response"),
    JOB_NOT_FOUND(Kind.REJECTED, 404, "ERR", "no such job or type of job"),
    JOB_REFUSED(Kind.REJECTED, 409, "ERR", "the job has no handler, or the server's settings do not allow it"),
    SCHEDULE_NOT_FOUND(Kind.REJECTED, 404, "ERR", "no such schedule"),
    SCHEDULE_EXISTS(Kind.REJECTED, 409, "ERR", "the schedule already exists"),
    BENCHMARK_NOT_FOUND(Kind.REJECTED, 404, "ERR", "no such run of the benchmark"),
    HOOK_REFUSED(Kind.REJECTED, 403, "ERR", "the application's backend refuses this"),
    HOOK_FAILED(Kind.UNAVAILABLE, 502, "ERR", "the application's backend did not return a valid response"),
    CANNOT_FOLLOW(Kind.REJECTED, 409, "ERR", "the server cannot follow this primary"),
    ERASURE_INCOMPLETE(Kind.REJECTED, 409, "ERR", "the erasure has not finished on every server; run it again"),
    CLUSTER_REFUSED(Kind.REJECTED, 409, "ERR", "the cluster refuses this"),
    LIMIT_REACHED(Kind.REJECTED, 409, "LIMITREACHED", "a limit of the server is reached"),

    OUT_OF_MEMORY(Kind.UNAVAILABLE, 507, "OOM", "command not allowed when used memory > 'maxmemory'."),
    DISK_FULL(
            Kind.UNAVAILABLE,
            507,
            "MISCONF",
            "no space is left on the disk for the operation log; reads and deletes still work"),
    TOO_MANY_REQUESTS(Kind.UNAVAILABLE, 429, "RATELIMITED", "too many requests; retry later"),
    OVERLOADED(Kind.UNAVAILABLE, 503, "BUSY", "the server has reached a limit; retry later"),
    HISTORY_UNAVAILABLE(
            Kind.UNAVAILABLE, 503, "HISTORYUNAVAILABLE", "sealed events were not read from disk in time; retry later"),
    STARTING(Kind.UNAVAILABLE, 503, "LOADING", "Synap is loading the dataset in memory"),
    SHUTTING_DOWN(Kind.UNAVAILABLE, 503, "ERR", "the server is shutting down"),
    READ_ONLY(Kind.UNAVAILABLE, 503, "READONLY", "You can't write against a read only replica."),
    MOVED(Kind.UNAVAILABLE, 503, "MOVED", "another member of the cluster has the key"),
    FEATURE_NOT_READY(
            Kind.UNAVAILABLE,
            503,
            "TRYAGAIN",
            "the command needs a feature level that not all members of the cluster have confirmed; upgrade them"),
    SHARD_MOVING(Kind.UNAVAILABLE, 503, "TRYAGAIN", "the shard moves to another group of the cluster; retry later"),
    ISSUER_UNAVAILABLE(Kind.UNAVAILABLE, 503, "TRYAGAIN", "the identity provider's keys are unavailable; retry later"),
    NO_LEADER(Kind.UNAVAILABLE, 503, "CLUSTERDOWN", "the cluster has no leader; retry later"),
    TOO_MANY_SESSIONS(Kind.UNAVAILABLE, 503, "BUSY", "the maximum number of sessions is reached; retry later"),
    TOO_MANY_CONNECTIONS(Kind.UNAVAILABLE, 503, "ERR", "max number of clients reached"),

    DURABILITY_UNKNOWN(Kind.INDETERMINATE, 504, "ERR", "written, but not confirmed durable within the timeout"),
    LEADER_LOST(
            Kind.INDETERMINATE,
            504,
            "ERR",
            "the leader of the cluster has not answered; the request may have been executed"),
    RESULT_FORGOTTEN(
            Kind.INDETERMINATE, 409, "ERR", "this request was already executed; its result was too large to keep"),
    SESSION_NUMBER_PASSED(
            Kind.INDETERMINATE, 409, "ERR", "the result of the session's request with this number is no longer kept"),

    STORAGE_FAILED(Kind.FAULT, 500, "MISCONF", "the operation log cannot be written; the server is stopping"),
    HISTORY_UNREADABLE(Kind.FAULT, 500, "HISTORYUNREADABLE", "a file with sealed events is damaged or missing"),
    INTERNAL(Kind.FAULT, 500, "ERR", "internal error");

    /** The error category, from the client's point of view. */
    public enum Kind {
        /** Rejected before execution: the request itself is invalid. */
        INVALID,
        /** Rejected by the current state; a retry gets the same error until the state changes. */
        REJECTED,
        /** Not executed; safe to retry. */
        UNAVAILABLE,
        /** It may have been executed, but the outcome is unknown; retry within a session. */
        INDETERMINATE,
        /** The server or its storage has failed. */
        FAULT
    }

    private final Kind kind;
    private final int httpStatus;
    private final String respPrefix;
    private final String message;

    ErrorCode(Kind kind, int httpStatus, String respPrefix, String message) {
        this.kind = kind;
        this.httpStatus = httpStatus;
        this.respPrefix = respPrefix;
        this.message = message;
    }

    public Kind kind() {
        return kind;
    }

    public int httpStatus() {
        return httpStatus;
    }

    /** The first word of the RESP error line. */
    public String respPrefix() {
        return respPrefix;
    }

    /** The default message, without the prefix. */
    public String message() {
        return message;
    }

    public boolean retryIsSafe() {
        return kind == Kind.UNAVAILABLE;
    }

    /**
     * Whether the error refuses a valid command because of a limit, a quota or the state of the server. Such an error
     * rolls back a transaction or script, whose later commands might delete data that the refused one should have stored.
     */
    public boolean isCapacityRefusal() {
        return switch (this) {
            case QUEUE_FULL, LIMIT_REACHED, KEY_TOO_LARGE, VALUE_TOO_LARGE, MESSAGE_TOO_LARGE, CHANNEL_TOO_LONG -> true;
            default -> kind == Kind.UNAVAILABLE;
        };
    }

    /** A one-sentence remedy for the client; empty if the message is enough. */
    public String hint() {
        return ErrorHints.of(this);
    }
}
