package io.synap.server.collection;

import io.synap.engine.kv.Items;

/** Writes the item at a cursor to a reply. */
@FunctionalInterface
public interface ItemFormat {
    ItemFormat MEMBER = (item, reply) -> reply.bulk(item.member(), item.memberLength());
    ItemFormat VALUE = (item, reply) -> reply.bulk(item.value(), item.valueLength());
    ItemFormat FIELD_AND_VALUE = (item, reply) -> {
        MEMBER.write(item, reply);
        VALUE.write(item, reply);
    };

    void write(Items item, Replies reply);
}
