package io.synap.server.cluster.forwarding;

import io.synap.server.core.node.DataNode;
import io.synap.server.core.topology.MemberLink;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * The leader's end of the {@link InterestSender} of each member. Thread-safe.
 *
 * <p>A batch has pairs of an i32 count and a key, and ends with a negative count. An empty message confirms it.
 */
public final class InterestReceiver implements MemberLink.Handler {
    /** The registered interests of one member. Confined to the event loop of its link. */
    public interface Interests {
        /** Reads a key, and sets its number of subscribers. */
        void set(DataInputStream key, int subscribers) throws IOException;

        /** Continues the response to the last key. Returns false if it, and the rest of the batch, must wait for a writable link. */
        default boolean respond() {
            return true;
        }

        /** The keys with which the link started are all set. Called after each later batch too. */
        default void complete() {}

        /** The link is down. */
        void close();
    }

    /** Writes a message. */
    public interface Content {
        void writeTo(DataOutputStream out) throws IOException;
    }

    static final int INCOMPLETE = -1;
    static final int COMPLETE = -2;

    private final MemberLink.Kind kind;
    private final Function<MemberLink, Interests> factory;
    private final Map<MemberLink, Interests> members = new ConcurrentHashMap<>();

    /** The rest of each batch, see {@link Interests#respond}. */
    private final Map<MemberLink, DataInputStream> batches = new ConcurrentHashMap<>();

    private InterestReceiver(MemberLink.Kind kind, Function<MemberLink, Interests> factory) {
        this.kind = kind;
        this.factory = factory;
    }

    /** Must be called before the node joins its cluster. */
    public static void start(DataNode node, MemberLink.Kind kind, Function<MemberLink, Interests> factory) {
        Objects.requireNonNull(node.leadership()).links().asLeader().handle(kind, new InterestReceiver(kind, factory));
    }

    /** Sends a message that is not empty. If the link is closed, its member registers again and reports the gap. */
    public static void send(MemberLink link, MemberLink.Kind kind, Content content) {
        var _ = link.send(kind, encode(content));
    }

    static byte[] encode(Content content) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(256);
        try {
            content.writeTo(new DataOutputStream(bytes));
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
        return bytes.toByteArray();
    }

    static DataInputStream decode(ByteBuffer message) {
        return new DataInputStream(new ByteArrayInputStream(
                message.array(), message.arrayOffset() + message.position(), message.remaining()));
    }

    @Override
    public void up(MemberLink link) {
        // A half-open link of the same member would count its subscribers twice.
        members.keySet().stream()
                .filter(each -> each.peer().equals(link.peer()))
                .forEach(MemberLink::close);
        members.put(link, factory.apply(link));
    }

    @Override
    public void received(MemberLink link, ByteBuffer message) {
        batches.put(link, decode(message));
        drained(link);
    }

    @Override
    public void drained(MemberLink link) {
        DataInputStream batch = batches.get(link);
        if (batch == null) {
            return;
        }
        Interests member = Objects.requireNonNull(members.get(link));
        try {
            if (!member.respond()) {
                return;
            }
            int count;
            while ((count = batch.readInt()) >= 0) {
                member.set(batch, count);
                if (!member.respond()) {
                    return;
                }
            }
            batches.remove(link);
            var _ = link.send(kind, new byte[0]);
            if (count == COMPLETE) {
                member.complete();
            }
        } catch (IOException malformed) {
            throw new UncheckedIOException(malformed);
        }
    }

    @Override
    public void down(MemberLink link) {
        batches.remove(link);
        Objects.requireNonNull(members.remove(link)).close();
    }
}
