package io.synap.server.data.stream.event;

import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.BinaryNameEscaper;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Identifies a room. A room that is deleted and created again has another epoch. The global id of an event is {@code
 * room:epoch:offset}.
 */
public record RoomIdentity(String name, long epoch) {
    private static final Pattern ESCAPE = Pattern.compile("\\\\x([0-9a-f]{2})");

    public static RoomIdentity of(StreamRoom room) {
        return new RoomIdentity(text(room.name()), room.epoch());
    }

    /** A room's name as text. */
    public static String text(byte[] name) {
        return BinaryNameEscaper.escape(name);
    }

    /** Reverses the escaping of {@link #text}, on the text's bytes. */
    static byte[] unescaped(byte[] text) {
        return ESCAPE.matcher(new String(text, StandardCharsets.ISO_8859_1))
                .replaceAll(found -> Matcher.quoteReplacement(Character.toString(Integer.parseInt(found.group(1), 16))))
                .getBytes(StandardCharsets.ISO_8859_1);
    }

    /** The global id of an event. */
    String id(long offset) {
        return name + ':' + epoch + ':' + offset;
    }

    /** The parts of a global id; the room's name may contain colons. */
    record GlobalEventId(String room, long epoch, long offset) {
        /** @throws SynapException INVALID_ARGUMENT when the text is not a global id */
        static GlobalEventId parse(String id) {
            int second = id.lastIndexOf(':');
            int first = second < 0 ? -1 : id.lastIndexOf(':', second - 1);
            try {
                if (first >= 0) {
                    return new GlobalEventId(
                            id.substring(0, first),
                            Long.parseLong(id, first + 1, second, 10),
                            Long.parseLong(id, second + 1, id.length(), 10));
                }
            } catch (NumberFormatException e) {
                // Falls through to the error below, which states the expected form.
            }
            throw new SynapException(ErrorCode.INVALID_ARGUMENT, "an event's id has the form room:epoch:offset");
        }
    }
}
