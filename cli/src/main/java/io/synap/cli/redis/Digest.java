package io.synap.cli.redis;

import io.synap.protocol.rdb.Item;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.function.Consumer;

/** Tells whether two values have the same content. Deadlines and other times do not count. Confined to its owner. */
final class Digest implements Consumer<Item> {

    private final MessageDigest hash;
    private long sum;
    private long rank;
    private boolean isIncomplete;

    Digest() {
        try {
            hash = MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    @Override
    public void accept(Item item) {
        switch (item) {
            case Item.Text text -> add("text", text.value());
            case Item.Element element -> add("element " + rank++, element.value());
            case Item.Member member -> add("member", member.name());
            // Servers differ in whether they keep the sign of zero.
            case Item.Scored scored -> add("score " + (scored.score() + 0.0), scored.name());
            case Item.Field field -> add("field", field.name(), field.value());
            case Item.Event event -> add("event " + event.id(), event.fields().toArray(byte[][]::new));
            case Item.Counters counters -> add("last " + counters.last());
            case Item.Group group -> add("group " + group.last(), group.name());
            case Item.Reader reader -> add("reader", reader.group(), reader.name());
            case Item.Pending pending -> add("pending " + pending.id(), pending.group(), pending.reader());
            case Item.Unsupported _ -> isIncomplete = true;
        }
    }

    private void add(String kind, byte[]... parts) {
        hash.update(kind.getBytes(StandardCharsets.US_ASCII));
        for (byte[] part : parts) {
            hash.update(ByteBuffer.allocate(Long.BYTES).putLong(0, part.length));
            hash.update(part);
        }
        sum += ByteBuffer.wrap(hash.digest()).getLong();
    }

    boolean matches(Digest other) {
        return sum == other.sum && !isIncomplete && !other.isIncomplete;
    }
}
