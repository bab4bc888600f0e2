package io.synap.protocol.oplog;

/**
 * The decoded view of an operation, for replay tools, feeds and tests. The encoded form is the canonical one;
 * {@link OperationCodec} converts between them.
 */
public sealed interface Operation
        permits KvOperation,
                CollectionOperation,
                QueueOperation,
                StreamOperation,
                SharedGroupOperation,
                TopicOperation,
                SystemRecordOperation,
                ShardControlOperation,
                IdempotentOperation {}
