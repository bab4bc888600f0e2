package io.synap.server.transport.resp;

import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.resp.RespArguments;
import java.lang.ref.Reference;
import java.nio.charset.StandardCharsets;

/** Builds the arguments of a Redis request without a parser. Stateless. */
public final class TestRespArguments {
    private TestRespArguments() {}

    /** Splits an ASCII request at its spaces. */
    public static RespArguments of(String request) {
        NativeBuffer buffer = new NativeBuffer(request.length());
        RawMemory.copy(request.getBytes(StandardCharsets.US_ASCII), 0, buffer.address(), request.length());
        RespArguments arguments = new RespArguments();
        arguments.setBaseAddress(buffer.address());
        int offset = 0;
        for (String word : request.split(" ", -1)) {
            arguments.add(offset, word.length());
            offset += word.length() + 1;
        }
        try {
            return arguments.copy();
        } finally {
            Reference.reachabilityFence(buffer);
        }
    }
}
