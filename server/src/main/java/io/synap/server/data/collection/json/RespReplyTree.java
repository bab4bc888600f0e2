package io.synap.server.data.collection.json;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.resp.RespText;
import io.synap.server.core.dispatch.RedisCommandBridge;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * A RESP2 or RESP3 reply as a tree that points into the native memory it was parsed from.
 *
 * @param type the RESP type marker; all nulls become {@code _}, sets become arrays, and verbatim strings become
 *     bulk strings
 * @param address the address of its text, if it has no elements
 * @param elements for a map, alternating names and values
 */
record RespReplyTree(char type, long address, int length, List<RespReplyTree> elements) {
    private static final int DEPTH_MAX = 50;
    private static final RespReplyTree NULL = new RespReplyTree('_', 0, 0, List.of());

    /** @throws SynapException REPLY_TOO_LARGE if it has too many values or levels */
    static RespReplyTree read(long reply) {
        return new Reader(reply).next(0);
    }

    boolean isNull() {
        return type == '_';
    }

    boolean isError() {
        return type == '-';
    }

    /** Returns the element at an index, or a null reply if there is none. */
    RespReplyTree at(int index) {
        return index < elements.size() ? elements.get(index) : NULL;
    }

    /** Returns alternating names and values, and flattens pairs that are nested arrays. */
    List<RespReplyTree> pairs() {
        return at(0).type == '*'
                ? elements.stream().flatMap(pair -> pair.elements.stream()).toList()
                : elements;
    }

    long integer() {
        return RespText.toLong(address, length);
    }

    byte[] bytes() {
        return RawMemory.toArray(address, length);
    }

    String text() {
        return new String(bytes(), StandardCharsets.UTF_8);
    }

    /** Converts an error reply to an exception, whose code follows from the text or its prefix. */
    SynapException error() {
        return RedisCommandBridge.errorOf(text());
    }

    private static final class Reader {
        private long position;
        private int valueCount;

        Reader(long start) {
            position = start;
        }

        RespReplyTree next(int depth) {
            if (++valueCount > RedisCommandBridge.VALUES_MAX) {
                throw RedisCommandBridge.tooManyValues();
            }
            if (depth > DEPTH_MAX) {
                throw new SynapException(ErrorCode.REPLY_TOO_LARGE, "a result has at most " + DEPTH_MAX + " levels");
            }
            char type = (char) RawMemory.getByte(position++);
            long start = position;
            while (RawMemory.getByte(position) != '\r') {
                position++;
            }
            RespReplyTree line = new RespReplyTree(type, start, (int) (position - start), List.of());
            position += 2;
            if ((type == '$' || type == '*') && line.integer() < 0) {
                return NULL;
            }
            return switch (type) {
                case '$' -> content((int) line.integer(), 0);
                case '=' -> content((int) line.integer(), "txt:".length());
                case '*', '~' -> elements('*', line.integer(), depth);
                case '%' -> elements('%', 2 * line.integer(), depth);
                default -> line;
            };
        }

        private RespReplyTree content(int length, int prefixLength) {
            RespReplyTree value = new RespReplyTree('$', position + prefixLength, length - prefixLength, List.of());
            position += length + 2;
            return value;
        }

        private RespReplyTree elements(char type, long count, int depth) {
            List<RespReplyTree> children = new ArrayList<>((int) Math.min(count, 16));
            for (long i = 0; i < count; i++) {
                children.add(next(depth + 1));
            }
            return new RespReplyTree(type, 0, 0, children);
        }
    }
}
