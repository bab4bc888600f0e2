package io.synap.cli.redis;

import io.synap.protocol.rdb.RdbValueElement;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.function.Consumer;

/**
 * A content digest for comparing two values. It sums per-element hashes, so only list order matters. TTLs and other
 * timestamps are ignored. Confined to its owner.
 */
final class ValueDigest implements Consumer<RdbValueElement> {

    private final MessageDigest hash = sha256();
    private long sum;
    private long rank;
    private boolean isIncomplete;

    static MessageDigest sha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public void accept(RdbValueElement item) {
        switch (item) {
            case RdbValueElement.Text text -> add("text", text.value());
            case RdbValueElement.Element element -> add("element " + rank++, element.value());
            case RdbValueElement.Member member -> add("member", member.name());
            // Adding 0.0 turns -0.0 into 0.0, because servers differ in whether they keep the sign of zero.
            case RdbValueElement.Scored scored -> add("score " + (scored.score() + 0.0), scored.name());
            case RdbValueElement.Field field -> add("field", field.name(), field.value());
            case RdbValueElement.Event event ->
                add("event " + event.id(), event.fields().toArray(byte[][]::new));
            case RdbValueElement.Counters counters -> add("last " + counters.last());
            case RdbValueElement.Group group -> add("group " + group.last(), group.name());
            case RdbValueElement.Reader reader -> add("reader", reader.group(), reader.name());
            case RdbValueElement.Pending pending -> add("pending " + pending.id(), pending.group(), pending.reader());
            case RdbValueElement.Unsupported _ -> isIncomplete = true;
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

    boolean matches(ValueDigest other) {
        return sum == other.sum && !isIncomplete && !other.isIncomplete;
    }
}
