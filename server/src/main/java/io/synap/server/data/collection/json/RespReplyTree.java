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
 * A reply in RESP2 or RESP3 as a tree. It is valid as long as the memory that it was read from.
 *
 * @param type the first byte of its encoding
 * @param address of its text, if it has no elements
 * @param elements for a map, names and values by turns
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

    /** The element at an index; null if there is none. */
    RespReplyTree at(int index) {
        return index < elements.size() ? elements.get(index) : NULL;
    }

    /** Names and values by turns, also if each pair is an array of its own. */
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

    /** The error with the code that its text or prefix belongs to. */
    SynapException error() {
        return RedisCommandBridge.errorOf(text());
    }

    private static final class Reader {
        private long at;
        private int values;

        Reader(long start) {
            at = start;
        }

        RespReplyTree next(int depth) {
            if (++values > RedisCommandBridge.VALUES_MAX) {
                throw RedisCommandBridge.tooManyValues();
            }
            if (depth > DEPTH_MAX) {
                throw new SynapException(ErrorCode.REPLY_TOO_LARGE, "a result has at most " + DEPTH_MAX + " levels");
            }
            char type = (char) RawMemory.getByte(at++);
            long start = at;
            while (RawMemory.getByte(at) != '\r') {
                at++;
            }
            RespReplyTree line = new RespReplyTree(type, start, (int) (at - start), List.of());
            at += 2;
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

        private RespReplyTree content(int length, int skipped) {
            RespReplyTree value = new RespReplyTree('$', at + skipped, length - skipped, List.of());
            at += length + 2;
            return value;
        }

        private RespReplyTree elements(char type, long count, int depth) {
            List<RespReplyTree> all = new ArrayList<>((int) Math.min(count, 16));
            for (long i = 0; i < count; i++) {
                all.add(next(depth + 1));
            }
            return new RespReplyTree(type, 0, 0, all);
        }
    }
}
