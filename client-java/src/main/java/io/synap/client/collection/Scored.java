package io.synap.client.collection;

/** A member of a sorted set with its score. Immutable. */
public record Scored<V>(V member, double score) {}
