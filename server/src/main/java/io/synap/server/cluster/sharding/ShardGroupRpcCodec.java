package io.synap.server.cluster.sharding;

import static io.synap.server.core.rpc.RpcCodec.INT32;
import static io.synap.server.core.rpc.RpcCodec.SHORT_STRING;
import static io.synap.server.core.rpc.RpcCodec.STRING;
import static io.synap.server.core.rpc.RpcCodec.fields;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.rpc.RpcCodec;
import io.synap.server.core.rpc.ShardGroupRpc;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;

/**
 * Encodes the envelope of the RPCs between shard groups. Stateless.
 *
 * <p>A request is a {@link Header} and a body. A response starts with a status. {@code FAILED} and {@code REFUSED} are
 * followed by a message. {@code OK} is followed by an error code if the RPC {@linkplain ShardGroupRpc#hasErrorCode has
 * one}, which is empty on success, and then by the body or the error message.
 */
final class ShardGroupRpcCodec {
    record Header(String clusterId, int senderGroup, int targetGroup, String rpcName) {}

    private static final int OK = 0;
    private static final int FAILED = 1;
    private static final int REFUSED = 2;
    private static final RpcCodec<Header> HEADER = fields(Header.class, SHORT_STRING, INT32, INT32, SHORT_STRING);

    private ShardGroupRpcCodec() {}

    static <Q> byte[] encodeRequest(Header header, ShardGroupRpc<Q, ?> rpc, Q request) throws IOException {
        return RpcCodec.encode(
                (out, body) -> {
                    HEADER.write(out, header);
                    rpc.requestCodec().write(out, body);
                },
                request);
    }

    static Header decodeHeader(byte[] request) throws IOException {
        return HEADER.decode(request);
    }

    static <Q> Q decodeRequest(ShardGroupRpc<Q, ?> rpc, byte[] request) throws IOException {
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(request));
        var _ = HEADER.read(in);
        return readBody(rpc, rpc.requestCodec(), in);
    }

    static <Q, R> byte[] encodeResponse(ShardGroupRpc<Q, R> rpc, Q request, R response) throws IOException {
        return RpcCodec.encode(
                (out, body) -> {
                    out.writeByte(OK);
                    if (rpc.hasErrorCode()) {
                        out.writeUTF("");
                    }
                    rpc.responseCodec().apply(request).write(out, body);
                },
                response);
    }

    /** Encodes a handler's exception for an RPC that has an error code. */
    static byte[] encodeError(SynapException error) throws IOException {
        return RpcCodec.encode(
                (out, message) -> {
                    out.writeByte(OK);
                    out.writeUTF(error.code().name());
                    STRING.write(out, message);
                },
                String.valueOf(error.getMessage()));
    }

    /** Encodes a refusal, or a failure whose outcome is unknown. */
    static byte[] encodeFailure(Exception failure) {
        try {
            return RpcCodec.encode(
                    (out, message) -> {
                        out.writeByte(failure instanceof RpcRefusedException ? REFUSED : FAILED);
                        out.writeUTF(message);
                    },
                    String.valueOf(failure.getMessage()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the response body, or throws the error, refusal or failure that the response reports. */
    static <Q, R> R decodeResponse(ShardGroupRpc<Q, R> rpc, Q request, byte[] response) throws IOException {
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(response));
        int status = in.readByte();
        if (status != OK) {
            throw status == REFUSED ? new RpcRefusedException(in.readUTF()) : new IOException(in.readUTF());
        }
        String errorCode = rpc.hasErrorCode() ? in.readUTF() : "";
        if (!errorCode.isEmpty()) {
            throw new SynapException(ErrorCode.valueOf(errorCode), STRING.read(in));
        }
        return readBody(rpc, rpc.responseCodec().apply(request), in);
    }

    private static <T> T readBody(ShardGroupRpc<?, ?> rpc, RpcCodec<T> codec, DataInputStream in) throws IOException {
        try {
            return codec.read(in);
        } catch (EOFException e) {
            throw new IOException(
                    "a message of the RPC '" + rpc.name() + "' lacks a field; all groups need version 1.2 or later", e);
        }
    }

    static byte[] toArray(ByteBuffer buffer) {
        byte[] bytes = new byte[buffer.remaining()];
        buffer.get(bytes);
        return bytes;
    }
}
