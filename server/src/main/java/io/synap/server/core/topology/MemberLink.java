package io.synap.server.core.topology;

import java.nio.ByteBuffer;

/**
 * One end of the persistent connection between the Raft leader and a follower or spare (a standby node without a vote).
 * Messages of all kinds keep their order. Thread-safe.
 */
public interface MemberLink {
    /** The subject of a message, which selects its handler. The ordinal is sent, so kinds are only appended. */
    enum Kind {
        CONTROL,
        FENCE,
        PUBSUB,
        PRESENCE,
        CREATE_ROOM,
        ROOM_SUBSCRIBERS,
        AUDIT
    }

    /** Handles one kind of messages. All calls for a link run on its event loop, and must not block. An exception closes the link. */
    interface Handler {
        /** Called before the first message. */
        default void onOpen(MemberLink link) {}

        /** Handles a message. The handler may keep the buffer. */
        void onMessage(MemberLink link, ByteBuffer message);

        /** Called when the link has become writable again. */
        default void onDrained(MemberLink link) {}

        /** Called once, after the last message. The member's next link may already be open. */
        default void onClose(MemberLink link) {}
    }

    /** The name of the node at the other end. */
    String peer();

    /**
     * Queues a message, which must not change afterwards. A link whose queue overflows is closed.
     *
     * @return false if the link is closed, so that the message is not sent
     */
    boolean send(Kind kind, byte[] message);

    /**
     * Whether the send queue has capacity. If not, senders of bulk data must drop it or wait for
     * {@link Handler#onDrained}.
     */
    boolean isWritable();

    /** Closes the link. The member then reconnects. */
    void close();
}
