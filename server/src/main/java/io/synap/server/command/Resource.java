package io.synap.server.command;

/** The kind of resource that a command argument names. */
public enum Resource {
    KEY,
    QUEUE,
    ROOM,
    TOPIC,
    GROUP,
    CHANNEL,
    PROJECT
}
