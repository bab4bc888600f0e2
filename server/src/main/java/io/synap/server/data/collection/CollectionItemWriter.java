package io.synap.server.data.collection;

import io.synap.engine.kv.CollectionCursor;
import io.synap.server.transport.resp.codec.RespReplyEncoder;

/** Writes the item at a cursor to a reply. */
@FunctionalInterface
public interface CollectionItemWriter {
    CollectionItemWriter MEMBER = (item, reply) -> reply.bulk(item.member(), item.memberLength());
    CollectionItemWriter VALUE = (item, reply) -> reply.bulk(item.value(), item.valueLength());
    CollectionItemWriter FIELD_AND_VALUE = (item, reply) -> {
        MEMBER.write(item, reply);
        VALUE.write(item, reply);
    };

    void write(CollectionCursor item, RespReplyEncoder reply);
}
