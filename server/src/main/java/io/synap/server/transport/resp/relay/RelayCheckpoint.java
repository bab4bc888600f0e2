package io.synap.server.transport.resp.relay;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A checkpoint of a relayed connection: its request offset and state between two replies. So the member parses no reply.
 *
 * <p>The member sends plain requests. The leader sends frames that start with an i32: the length of a piece of output, the negated
 * length of a checkpoint, or {@link #CLOSE}.
 *
 * @param answeredBytes all requests before this offset have their replies
 * @param session null if it has not changed
 */
public record RelayCheckpoint(
        long answeredBytes, int flags, @Nullable Session session) {
    /** The leader ends the client's connection on purpose, as after CLIENT KILL. */
    public static final int CLOSE = 0;

    /** The connection has state that no other leader can take over. */
    public static final int PINNED = 1;

    public static final int IN_TRANSACTION = 1 << 1;

    /** A command waits for other clients. The offset has not advanced, although earlier requests can have replies. */
    public static final int BLOCKED = 1 << 2;

    /** The client listens without requests, so it is not idle. */
    public static final int LISTENING = 1 << 3;

    /** The leadership has ended. No request after the offset was executed, and none will be. */
    public static final int RELEASED = 1 << 4;

    /** The client has another identity than at the last checkpoint. Its password can be the same, as for a recreated user. */
    public static final int LOGGED_IN = 1 << 5;

    // With RELEASED: the modes that the member restores at the next leader.
    public static final int REPLY_OFF = 1 << 6;
    public static final int REPLY_SKIP = 1 << 7;

    /** Only members of earlier versions forward MONITOR. */
    public static final int MONITORING = 1 << 8;

    /** The state with which a connection continues at the next leader. */
    public record Session(
            boolean resp3, int database, String name, String libraryName, String libraryVersion, List<String> login) {}

    public ByteBuf frame(ByteBufAllocator allocator) {
        ByteBuf out =
                allocator.directBuffer(16).writeInt(0).writeLong(answeredBytes).writeShort(flags);
        if (session != null) {
            out.writeBoolean(session.resp3).writeByte(session.database);
            Stream.concat(Stream.of(session.name, session.libraryName, session.libraryVersion), session.login.stream())
                    .map(text -> text.getBytes(StandardCharsets.UTF_8))
                    .forEach(bytes -> out.writeInt(bytes.length).writeBytes(bytes));
        }
        return out.setInt(0, Integer.BYTES - out.readableBytes());
    }

    /** @param in a frame without its length */
    public static RelayCheckpoint read(ByteBuf in) {
        return new RelayCheckpoint(in.readLong(), in.readShort(), in.isReadable() ? readSession(in) : null);
    }

    private static Session readSession(ByteBuf in) {
        return new Session(
                in.readBoolean(),
                in.readByte(),
                text(in),
                text(in),
                text(in),
                in.isReadable() ? List.of(text(in), text(in)) : List.of());
    }

    private static String text(ByteBuf in) {
        return in.readString(in.readInt(), StandardCharsets.UTF_8);
    }
}
