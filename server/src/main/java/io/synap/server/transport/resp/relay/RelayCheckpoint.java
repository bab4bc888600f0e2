package io.synap.server.transport.resp.relay;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A checkpoint that the leader sends between two replies on a relayed connection. It tells the relaying member how many
 * request bytes have been replied to, and the state of the connection, so that the member never parses replies.
 *
 * <p>The member sends plain RESP requests. The leader sends frames that start with an i32: the length of a chunk of
 * output, the negated length of a checkpoint, or {@link #CLOSE}.
 *
 * @param repliedBytes the offset in the request stream before which all requests have their replies
 * @param session the session state; null if it has not changed
 */
public record RelayCheckpoint(
        long repliedBytes, int flags, @Nullable Session session) {
    /** The leader ends the client's connection on purpose, as after CLIENT KILL. */
    public static final int CLOSE = 0;

    /** The connection has state that no other leader can take over. */
    public static final int PINNED = 1;

    public static final int IN_TRANSACTION = 1 << 1;

    /**
     * A command such as BLPOP is blocked. {@code repliedBytes} does not advance meanwhile, although earlier pipelined
     * requests may have got their replies.
     */
    public static final int BLOCKED = 1 << 2;

    /** The client is a subscriber or monitor, so it is not idle even if it sends no requests. */
    public static final int LISTENING = 1 << 3;

    /** The leadership has ended. No request after the offset was executed, and none will be. */
    public static final int RELEASED = 1 << 4;

    /**
     * The client's identity has changed since the last checkpoint. The credentials alone do not reveal that, for
     * example if the user was deleted and created again.
     */
    public static final int LOGGED_IN = 1 << 5;

    // These flags accompany RELEASED. They are the modes that the member restores on the next leader.
    public static final int REPLY_OFF = 1 << 6;
    public static final int REPLY_SKIP = 1 << 7;

    /** The state with which a connection continues at the next leader. */
    public record Session(
            boolean resp3, int database, String name, String libraryName, String libraryVersion, List<String> login) {}

    public ByteBuf encodeFrame(ByteBufAllocator allocator) {
        ByteBuf out =
                allocator.directBuffer(16).writeInt(0).writeLong(repliedBytes).writeShort(flags);
        if (session != null) {
            out.writeBoolean(session.resp3).writeByte(session.database);
            Stream.concat(Stream.of(session.name, session.libraryName, session.libraryVersion), session.login.stream())
                    .map(text -> text.getBytes(StandardCharsets.UTF_8))
                    .forEach(bytes -> out.writeInt(bytes.length).writeBytes(bytes));
        }
        // Fills in the prefix with the negated payload length, which marks the frame as a checkpoint.
        return out.setInt(0, Integer.BYTES - out.readableBytes());
    }

    /** Decodes a checkpoint from a frame without its length prefix. */
    public static RelayCheckpoint read(ByteBuf in) {
        return new RelayCheckpoint(in.readLong(), in.readShort(), in.isReadable() ? readSession(in) : null);
    }

    private static Session readSession(ByteBuf in) {
        return new Session(
                in.readBoolean(),
                in.readByte(),
                readString(in),
                readString(in),
                readString(in),
                in.isReadable() ? List.of(readString(in), readString(in)) : List.of());
    }

    private static String readString(ByteBuf in) {
        return in.readString(in.readInt(), StandardCharsets.UTF_8);
    }
}
