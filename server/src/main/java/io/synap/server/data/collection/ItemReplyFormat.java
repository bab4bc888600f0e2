package io.synap.server.data.collection;

import io.synap.engine.kv.CollectionCursor;
import io.synap.server.transport.resp.codec.RespReplyEncoder;

/** Writes the item at a cursor to a reply. */
@FunctionalInterface
public interface ItemReplyFormat {
    ItemReplyFormat MEMBER = (item, reply) -> reply.bulk(item.member(), item.memberLength());
    ItemReplyFormat VALUE = (item, reply) -> reply.bulk(item.value(), item.valueLength());
    ItemReplyFormat FIELD_AND_VALUE = (item, reply) -> {
        MEMBER.write(item, reply);
        VALUE.write(item, reply);
    };

    void write(CollectionCursor item, RespReplyEncoder reply);
}
