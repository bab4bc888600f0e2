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
 * The leader's counterpart of each member's {@link InterestSender}: it receives the keys that the member's clients
 * subscribe to. Thread-safe.
 *
 * <p>A batch consists of pairs of an i32 subscriber count and a key, and ends with a negative count. The leader
 * acknowledges it with an empty message.
 */
public final class InterestReceiver implements MemberLink.Handler {
    /** The registered interests of one member. Confined to the event loop of its link. */
    public interface Interests {
        /** Reads a key, and sets its number of subscribers. */
        void set(DataInputStream key, int subscribers) throws IOException;

        /**
         * Continues sending the response to the last key. Returns false if that response and the rest of the batch must
         * wait until the link is writable.
         */
        default boolean respond() {
            return true;
        }

        /** Called when all initial keys of the link have been set, and again after each later batch. */
        default void complete() {}

        /** Called when the link goes down. */
        void close();
    }

    /** Writes a message. */
    public interface Content {
        void writeTo(DataOutputStream out) throws IOException;
    }

    /** Batch terminator: more initial keys follow. */
    static final int INCOMPLETE = -1;
    /** Batch terminator: all initial keys have been sent. */
    static final int COMPLETE = -2;

    private final MemberLink.Kind kind;
    private final Function<MemberLink, Interests> factory;
    private final Map<MemberLink, Interests> interestsByLink = new ConcurrentHashMap<>();

    /** The unread remainder of each link's current batch; see {@link Interests#respond}. */
    private final Map<MemberLink, DataInputStream> pendingBatches = new ConcurrentHashMap<>();

    private InterestReceiver(MemberLink.Kind kind, Function<MemberLink, Interests> factory) {
        this.kind = kind;
        this.factory = factory;
    }

    /** Registers a receiver for this kind of message. Must be called before the node joins its cluster. */
    public static void start(DataNode node, MemberLink.Kind kind, Function<MemberLink, Interests> factory) {
        Objects.requireNonNull(node.leaderTracker())
                .links()
                .asLeader()
                .setHandler(kind, new InterestReceiver(kind, factory));
    }

    /**
     * Sends a non-empty message to a member. If the link is closed, the message is lost; the member then registers
     * again and reports the gap.
     */
    public static void send(MemberLink link, MemberLink.Kind kind, Content content) {
        var _ = link.send(kind, encode(content));
    }

    static byte[] encode(Content content) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(256);
        try {
            content.writeTo(new DataOutputStream(bytes));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }

    static DataInputStream decode(ByteBuffer message) {
        return new DataInputStream(new ByteArrayInputStream(
                message.array(), message.arrayOffset() + message.position(), message.remaining()));
    }

    @Override
    public void onOpen(MemberLink link) {
        // A half-open link of the same member would count its subscribers twice.
        interestsByLink.keySet().stream()
                .filter(other -> other.peer().equals(link.peer()))
                .forEach(MemberLink::close);
        interestsByLink.put(link, factory.apply(link));
    }

    @Override
    public void onMessage(MemberLink link, ByteBuffer message) {
        pendingBatches.put(link, decode(message));
        onDrained(link);
    }

    @Override
    public void onDrained(MemberLink link) {
        DataInputStream batch = pendingBatches.get(link);
        if (batch == null) {
            return;
        }
        Interests interests = Objects.requireNonNull(interestsByLink.get(link));
        try {
            if (!interests.respond()) {
                return;
            }
            int subscribers;
            while ((subscribers = batch.readInt()) >= 0) {
                interests.set(batch, subscribers);
                if (!interests.respond()) {
                    return;
                }
            }
            pendingBatches.remove(link);
            var _ = link.send(kind, new byte[0]);
            if (subscribers == COMPLETE) {
                interests.complete();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void onClose(MemberLink link) {
        pendingBatches.remove(link);
        Objects.requireNonNull(interestsByLink.remove(link)).close();
    }
}
