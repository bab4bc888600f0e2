package io.synap.server.transport.resp.codec;

import io.synap.protocol.resp.RespArguments;
import io.vertx.core.buffer.Buffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.IntFunction;

/** Encodes requests as arrays of bulk strings. Stateless. */
public final class RespRequestEncoder {
    private RespRequestEncoder() {}

    public static byte[] encode(RespArguments arguments) {
        return encode(arguments.count(), arguments::bytes);
    }

    public static byte[] encode(List<String> command) {
        return encode(command.size(), i -> command.get(i).getBytes(StandardCharsets.UTF_8));
    }

    public static byte[] encode(int count, IntFunction<byte[]> argument) {
        Buffer text = Buffer.buffer("*" + count + "\r\n");
        for (int i = 0; i < count; i++) {
            byte[] bytes = argument.apply(i);
            text.appendString("$" + bytes.length + "\r\n").appendBytes(bytes).appendString("\r\n");
        }
        return text.getBytes();
    }
}
