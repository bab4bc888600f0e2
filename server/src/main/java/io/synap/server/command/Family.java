package io.synap.server.command;

import io.synap.server.security.Domain;

/** The family of a command. */
public enum Family {
    /** Values under keys. */
    KV("string", "@string", Domain.KV),
    /** Keys as such: names, types, copies. */
    KEY("generic", "@keyspace", Domain.KV),
    HASH("hash", "@hash", Domain.KV),
    LIST("list", "@list", Domain.KV),
    SET("set", "@set", Domain.KV),
    SORTED_SET("sorted-set", "@sortedset", Domain.KV),
    GEO("geo", "@geo", Domain.KV),
    BITMAP("bitmap", "@bitmap", Domain.KV),
    HYPERLOGLOG("hyperloglog", "@hyperloglog", Domain.KV),
    /** Scripts and functions. */
    SCRIPT("scripting", "@scripting", Domain.KV),
    /** Rooms: streams of events, and the groups that share a room's events. */
    STREAM("stream", "@stream", Domain.STREAM),
    /** Topics: events in partitions. */
    TOPIC("stream", "@stream", Domain.STREAM),
    /** Groups whose members own partitions. */
    GROUP("stream", "@stream", Domain.STREAM),
    /** Queues, their messages and their dead letters. */
    QUEUE("queue", "@queue", Domain.QUEUE),
    /** Channels that store nothing. */
    PUBSUB("pubsub", "@pubsub", Domain.PUBSUB),
    /** The members of a room. */
    PRESENCE("pubsub", "@pubsub", Domain.STREAM),
    /** Projects of log analysis. */
    LOGS("logs", "", Domain.LOGS),
    /** The connection that sends the command. */
    CONNECTION("connection", "@connection", Domain.ADMIN),
    /** The server as a whole. */
    SERVER("server", "", Domain.ADMIN);

    private final String group;
    private final String category;
    private final Domain domain;

    Family(String group, String category, Domain domain) {
        this.group = group;
        this.category = category;
        this.domain = domain;
    }

    /** Its group in the reply to COMMAND DOCS. */
    public String group() {
        return group;
    }

    /** The kind of resources that its commands use. */
    Domain domain() {
        return domain;
    }

    /** Its category in access control lists; empty when it has none. */
    public String category() {
        return category;
    }
}
