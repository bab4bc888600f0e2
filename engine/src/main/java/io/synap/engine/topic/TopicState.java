package io.synap.engine.topic;

import io.synap.protocol.oplog.Bytes;

/**
 * The state of a topic at one moment.
 *
 * @param createdMillis milliseconds since 1970
 */
public record TopicState(Bytes name, int partitions, long createdMillis) {}
