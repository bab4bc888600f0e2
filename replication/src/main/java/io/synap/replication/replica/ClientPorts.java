package io.synap.replication.replica;

/** A server's client ports; 0 for a port that it does not listen on. */
public record ClientPorts(int http, int resp) {}
