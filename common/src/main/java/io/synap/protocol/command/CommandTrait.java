package io.synap.protocol.command;

/** A property of a command for which Redis has no {@link RedisCommandFlag}. */
public enum CommandTrait {
    /** It can go on after its reply, and then reports its completion to the requester. */
    REPORTS_COMPLETION,
    /** The command affects its whole domain, so the client needs the permissions on all resource names. */
    ON_ALL_NAMES,
    /** The command is in Redis' category {@code @dangerous}, although it needs no administrator. */
    DANGEROUS,
    /** The arguments can be secrets and must never be displayed or logged. */
    SECRETS,
    /** The command can block for a message, an event or long work. */
    WAITS,
    /** A command that waits only if its {@code wait_ms} is positive. Otherwise it is an ordinary read or write. */
    WAITS_ON_REQUEST,
    /** The command can change data and return it, so it is executed only while there is memory for replies. */
    RETURNS_DATA,
    /**
     * The command is refused when the disk is full, although it lacks {@link RedisCommandFlag#DENYOOM}. A transaction
     * checks this in advance.
     */
    NEEDS_DISK,
    /** The command can be part of a transaction, although it neither names keys nor supports idempotency sessions. */
    IN_TRANSACTION,
    /** The command cannot be part of a transaction, although it names keys or supports idempotency sessions. */
    NOT_IN_TRANSACTION,
    /** Each step of the command is authorized by itself, so read or write on any queue or stream permits it too. */
    AUTHORIZES_STEPS,
    /** A follower forwards the command to the leader, although it is a server command that does not write. */
    ON_LEADER,
    /**
     * The command logs in, subscribes or unsubscribes. A follower executes it for its own connections, after catching
     * up with the leader as for a linearizable read.
     */
    ON_MEMBER,
    /** The command opens a subscription that only the leader serves. */
    LEADER_SUBSCRIPTION,
    /** The command changes accounts. Its response is sent even if the change revokes the client's own permissions. */
    CHANGES_ACCOUNTS,
    /** A member without a leader still executes the command, if the client accepts stale reads. */
    SIGN_IN,
    /** The command's routes accept {@code Prefer: respond-async}. */
    RESPONDS_ASYNC,
    /** An extension command that can take seconds. It runs on the thread pool for slow commands. */
    SLOW,
    /**
     * An extension command that can stream its response. It runs on the streaming thread pool unless it is
     * {@link #SLOW}.
     */
    STREAMS
}
