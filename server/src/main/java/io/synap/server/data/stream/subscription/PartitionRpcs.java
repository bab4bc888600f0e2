package io.synap.server.data.stream.subscription;

import static io.synap.server.core.rpc.RpcCodec.BOOLEAN;
import static io.synap.server.core.rpc.RpcCodec.BYTES;
import static io.synap.server.core.rpc.RpcCodec.BYTE_ARRAY;
import static io.synap.server.core.rpc.RpcCodec.INT64;
import static io.synap.server.core.rpc.RpcCodec.STRING;
import static io.synap.server.core.rpc.RpcCodec.fields;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.core.rpc.RpcCodec;
import io.synap.server.core.rpc.ScatterRpc;
import io.synap.server.core.rpc.ShardGroupRpc.Effect;
import io.synap.server.core.rpc.ShardGroupRpc.Idempotence;
import io.synap.server.data.stream.subscription.RemotePartitionReader.Failed;
import io.synap.server.data.stream.subscription.RemotePartitionReader.Fetch;
import io.synap.server.data.stream.subscription.RemotePartitionReader.Fetched;
import io.synap.server.data.stream.subscription.RemotePartitionReader.Open;
import io.synap.server.data.stream.subscription.RemotePartitionReader.Opened;
import io.synap.server.data.stream.subscription.RemotePartitionReader.Read;
import io.synap.server.data.stream.subscription.RemotePartitionReader.Result;
import io.synap.server.data.stream.subscription.SubscriptionStartPosition.ResolvedStart;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.List;

/** The RPC of the {@link RemotePartitionReader}. Stateless. */
final class PartitionRpcs {
    /**
     * The result of the read at an index of the request. It is encoded as the index, an error code that is empty on
     * success, and the length-prefixed result or error message.
     */
    record PartitionResult(int index, Result result) {}

    private record StartOffset(long epoch, long offset, boolean recovered) {}

    private static final RpcCodec<StartOffset> START_OFFSET = fields(StartOffset.class, INT64, INT64, BOOLEAN);

    static final ScatterRpc<List<Read>, List<PartitionResult>> READ = ScatterRpc.of(
            "read partitions",
            Effect.NONE,
            Idempotence.IDEMPOTENT,
            RpcCodec.of(PartitionRpcs::writeRequest, PartitionRpcs::readRequest).untilEnd(),
            PartitionRpcs::resultsCodec);

    private PartitionRpcs() {}

    private static void writeRequest(DataOutputStream out, Read read) throws IOException {
        BYTES.write(out, read.room());
        out.writeBoolean(read instanceof Open);
        switch (read) {
            case Open open -> open.start().writeTo(out);
            case Fetch fetch -> {
                out.writeLong(fetch.epoch());
                out.writeLong(fetch.offset());
            }
        }
    }

    private static Read readRequest(DataInputStream in) throws IOException {
        Bytes room = BYTES.read(in);
        return in.readBoolean()
                ? new Open(room, SubscriptionStartPosition.readFrom(in))
                : new Fetch(room, in.readLong(), in.readLong());
    }

    private static RpcCodec<List<PartitionResult>> resultsCodec(List<Read> reads) {
        return RpcCodec.of(PartitionRpcs::writeResult, in -> {
                    int index = in.readInt();
                    return new PartitionResult(index, readResult(in, reads.get(index)));
                })
                .untilEnd();
    }

    private static void writeResult(DataOutputStream out, PartitionResult entry) throws IOException {
        out.writeInt(entry.index());
        out.writeUTF(
                entry.result() instanceof Failed failed ? failed.reason().code().name() : "");
        switch (entry.result()) {
            case Opened(ResolvedStart start) ->
                BYTE_ARRAY.write(
                        out,
                        START_OFFSET.encode(
                                new StartOffset(start.identity().epoch(), start.offset(), start.recovered())));
            case Fetched(Bytes slice) -> BYTES.write(out, slice);
            case Failed(SynapException reason) -> STRING.write(out, String.valueOf(reason.getMessage()));
        }
    }

    private static Result readResult(DataInputStream in, Read read) throws IOException {
        String errorCode = in.readUTF();
        if (!errorCode.isEmpty()) {
            return new Failed(new SynapException(ErrorCode.valueOf(errorCode), STRING.read(in)));
        }
        if (read instanceof Fetch) {
            return new Fetched(BYTES.read(in));
        }
        StartOffset start = START_OFFSET.decode(BYTE_ARRAY.read(in));
        return new Opened(new ResolvedStart(
                RemotePartitionReader.identity(read.room(), start.epoch()), start.offset(), start.recovered()));
    }
}
