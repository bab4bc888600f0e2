package io.synap.protocol.command;

/** The kind of resource that a command argument names. */
public enum ResourceKind {
    KEY,
    QUEUE,
    ROOM,
    TOPIC,
    GROUP,
    CHANNEL,
    PROJECT
}
