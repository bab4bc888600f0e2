package io.synap.server.transport.resp.codec;

import java.util.List;
import java.util.Map;

/** Writes values of several types, such as statistics. Stateless. */
public final class RespValueWriter {
    private RespValueWriter() {}

    /** Writes a string, an integer, a boolean as 1 or 0, or a list or map of these. */
    public static void write(RespReplyEncoder reply, Object value) {
        switch (value) {
            case String text -> reply.bulk(text);
            case Boolean flag -> reply.integer(flag);
            case Number number -> reply.integer(number.longValue());
            case List<?> list -> {
                reply.array(list.size());
                for (Object element : list) {
                    write(reply, element);
                }
            }
            case Map<?, ?> map -> {
                reply.map(map.size());
                map.forEach((name, element) -> {
                    reply.bulk(String.valueOf(name));
                    write(reply, element);
                });
            }
            default -> throw new IllegalArgumentException("no RESP encoding for " + value.getClass());
        }
    }
}
