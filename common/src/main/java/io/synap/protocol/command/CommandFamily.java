package io.synap.protocol.command;

/** The family of a command. */
public enum CommandFamily {
    /** String values. */
    KV("string", "@string", PermissionDomain.KV),
    /** Generic key commands: names, types, copies. */
    KEY("generic", "@keyspace", PermissionDomain.KV),
    HASH("hash", "@hash", PermissionDomain.KV),
    LIST("list", "@list", PermissionDomain.KV),
    SET("set", "@set", PermissionDomain.KV),
    SORTED_SET("sorted-set", "@sortedset", PermissionDomain.KV),
    GEO("geo", "@geo", PermissionDomain.KV),
    BITMAP("bitmap", "@bitmap", PermissionDomain.KV),
    HYPERLOGLOG("hyperloglog", "@hyperloglog", PermissionDomain.KV),
    /** Scripts and functions. */
    SCRIPT("scripting", "@scripting", PermissionDomain.KV),
    /** Rooms: streams of events, and the groups that share a room's events. */
    STREAM("stream", "@stream", PermissionDomain.STREAM),
    /** Topics: events in partitions. */
    TOPIC("stream", "@stream", PermissionDomain.STREAM),
    /** Exclusive consumer groups, whose members own partitions. */
    GROUP("stream", "@stream", PermissionDomain.STREAM),
    /** Queues, their messages and their dead letters. */
    QUEUE("queue", "@queue", PermissionDomain.QUEUE),
    /** The runs of jobs. A job is a message in the queue of its type. */
    JOB("queue", "", PermissionDomain.QUEUE),
    /** Pub/sub channels, which store nothing. */
    PUBSUB("pubsub", "@pubsub", PermissionDomain.PUBSUB),
    /** The members of a room. */
    PRESENCE("pubsub", "@pubsub", PermissionDomain.STREAM),
    /** Projects of log analysis. */
    LOGS("logs", "", PermissionDomain.LOGS),
    /** The connection that sends the command. */
    CONNECTION("connection", "@connection", PermissionDomain.ADMIN),
    /** The server as a whole. */
    SERVER("server", "", PermissionDomain.ADMIN);

    private final String docsGroup;
    private final String aclCategory;
    private final PermissionDomain domain;

    CommandFamily(String docsGroup, String aclCategory, PermissionDomain domain) {
        this.docsGroup = docsGroup;
        this.aclCategory = aclCategory;
        this.domain = domain;
    }

    /** Its group in the reply to COMMAND DOCS. */
    public String docsGroup() {
        return docsGroup;
    }

    /** The kind of resources that its commands use. */
    PermissionDomain domain() {
        return domain;
    }

    /** Its category in access control lists; empty when it has none. */
    public String aclCategory() {
        return aclCategory;
    }
}
