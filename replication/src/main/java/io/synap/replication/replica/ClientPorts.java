package io.synap.replication.replica;

/** The ports of a server for its clients; 0 if it does not have one. */
public record ClientPorts(int http, int resp) {}
