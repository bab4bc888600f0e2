package io.synap.protocol.command;

/** A property of a command for which Redis has no {@link RedisCommandFlag}. */
public enum CommandTrait {
    /** It is about everything in its domain: the client needs its permissions on all names. */
    ON_ALL_NAMES,
    /** It is in Redis' category {@code @dangerous}, although it needs no administrator. */
    DANGEROUS,
    /** Its arguments can be secrets, so nothing may show them. */
    SECRETS,
    /** It can wait for a message, an event or long work. */
    WAITS,
    /** It can change data and return it, so it is executed only while there is memory for replies. */
    RETURNS_DATA,
    /** It is refused at a full disk, although it lacks {@link RedisCommandFlag#DENYOOM}. A transaction checks that ahead. */
    NEEDS_DISK,
    /** A follower forwards it to the leader, although it is about the server and does not write. */
    ON_LEADER,
    /** It logs in, or opens or ends a subscription. A follower executes it for its own connections, after a fence. */
    ON_MEMBER,
    /** It opens a subscription that only the leader serves. */
    LEADER_SUBSCRIPTION,
    /** It changes accounts, and is answered also if that ends the permissions of its own client. */
    CHANGES_ACCOUNTS,
    /** A member without a leader answers it, if the client accepts stale reads. */
    SIGN_IN,
    /** Its routes accept {@code Prefer: respond-async}. */
    RESPONDS_ASYNC,
    /** Of an extension: it can take seconds, and runs on the threads for slow commands. */
    SLOW,
    /** Of an extension: it can stream its reply, and runs on the threads for streams unless it is {@link #SLOW}. */
    STREAMS
}
