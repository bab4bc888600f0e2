package io.synap.server.data.feed;

import static io.synap.server.core.rpc.RpcCodec.BOOLEAN;
import static io.synap.server.core.rpc.RpcCodec.BYTES;
import static io.synap.server.core.rpc.RpcCodec.INT32;
import static io.synap.server.core.rpc.RpcCodec.INT64;
import static io.synap.server.core.rpc.RpcCodec.INT8;
import static io.synap.server.core.rpc.RpcCodec.SHORT_STRING;
import static io.synap.server.core.rpc.RpcCodec.fields;

import io.synap.protocol.oplog.ValueType;
import io.synap.protocol.state.ShardPlacement;
import io.synap.server.core.rpc.RpcCodec;
import io.synap.server.core.rpc.ShardGroupRpc;
import io.synap.server.data.feed.ChangeFeedEntry.Detail;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.List;

/** The RPC with which a member reads the log of a shard group. In a set of shards, bit i is shard i. Stateless. */
final class ChangeFeedRpcs {
    /**
     * Requests the state of all shards, and the changes of some.
     *
     * @param positionsToVerify positions that may belong to another replication history
     * @param sequences for each shard, the sequence after which to read
     * @param patterns empty for all names
     */
    record ReadRequest(
            List<ChangeFeedPosition> positionsToVerify,
            long shards,
            List<Long> sequences,
            List<ChangedObjectType> families,
            List<String> patterns,
            int changesMax) {}

    /**
     * The committed state and changes of a group.
     *
     * @param verdicts for each position to verify, whether the group's history continues it
     */
    record ReadResponse(List<Boolean> verdicts, List<ShardLogState> states, Batch batch) {}

    /**
     * One shard in the log of one group.
     *
     * @param migrationSequence the sequence of the last migration operation, which set the placement of a served shard
     * @param oldestSequence the log has all operations after this one
     */
    record ShardLogState(
            ShardPlacement placement,
            long migrationSequence,
            long oldestSequence,
            long committedSequence,
            long executedSequence) {
        boolean isServed() {
            return placement.state() == ShardPlacement.State.SERVED && !placement.isSuperseded();
        }
    }

    /**
     * A contiguous part of the log.
     *
     * @param shards the shards that were read; none if the log was trimmed past the request
     * @param isCaughtUp whether the batch has everything that was committed before the request
     */
    record Batch(long shards, List<ChangeSet> changeSets, ChangeFeedPosition end, boolean isCaughtUp) {}

    /** The matching changes of one log record, and the position after them. A flush or swap has one change per shard. */
    record ChangeSet(long timeMillis, List<Change> changes, List<PlacementChange> placements, ChangeFeedPosition end) {}

    /** An entry, with the fields of its {@link ChangeHeader} that the entry lacks. */
    record Change(ChangeFeedEntry entry, boolean hasName, boolean affectsDatabaseZero) {}

    record PlacementChange(int shard, long sequence, ShardPlacement placement) {}

    private record DetailCodec<T extends Detail>(Class<T> type, RpcCodec<T> codec) {
        void write(DataOutputStream out, Detail detail) throws IOException {
            codec.write(out, type.cast(detail));
        }
    }

    private static final RpcCodec<ChangeFeedPosition> POSITION =
            SHORT_STRING.convert(ChangeFeedPosition::parse, ChangeFeedPosition::cursor);
    private static final RpcCodec<ChangedObjectType> FAMILY =
            SHORT_STRING.convert(ChangedObjectType::valueOf, ChangedObjectType::name);
    private static final RpcCodec<ShardPlacement> PLACEMENT = fields(
            ShardPlacement.class, INT8.convert(ShardPlacement.State::ofCode, ShardPlacement.State::code), INT32, INT64);
    private static final RpcCodec<Detail> DETAIL = RpcCodec.of(ChangeFeedRpcs::writeDetail, ChangeFeedRpcs::readDetail);

    /** The index of an element is its tag on the wire. */
    private static final List<DetailCodec<?>> DETAILS = List.of(
            detail(Detail.None.class),
            detail(Detail.Value.class, BYTES, INT64),
            detail(Detail.LongValue.class, INT64, INT64),
            detail(Detail.Collection.class, SHORT_STRING.convert(ValueType::valueOf, ValueType::name)),
            detail(Detail.Superseded.class),
            detail(Detail.RenamedTo.class, BYTES),
            detail(Detail.RenamedFrom.class, BYTES, DETAIL),
            detail(Detail.Count.class, INT64),
            detail(Detail.InGroup.class, BYTES),
            detail(Detail.Migrated.class));

    private static final RpcCodec<ChangeFeedEntry> ENTRY =
            fields(ChangeFeedEntry.class, FAMILY, SHORT_STRING, INT8, BYTES, INT8, INT64, INT64, DETAIL, SHORT_STRING);
    private static final RpcCodec<ChangeSet> CHANGE_SET = fields(
            ChangeSet.class,
            INT64,
            fields(Change.class, ENTRY, BOOLEAN, BOOLEAN).list(),
            fields(PlacementChange.class, INT8, INT64, PLACEMENT).list(),
            POSITION);

    static final ShardGroupRpc<ReadRequest, ReadResponse> READ = ShardGroupRpc.of(
            "read changes",
            ShardGroupRpc.Effect.NONE,
            ShardGroupRpc.Idempotence.IDEMPOTENT,
            fields(ReadRequest.class, POSITION.list(), INT64, INT64.list(), FAMILY.list(), SHORT_STRING.list(), INT32),
            fields(
                    ReadResponse.class,
                    BOOLEAN.list(),
                    fields(ShardLogState.class, PLACEMENT, INT64, INT64, INT64, INT64)
                            .list(),
                    fields(Batch.class, INT64, CHANGE_SET.list(), POSITION, BOOLEAN)));

    private ChangeFeedRpcs() {}

    private static <T extends Record & Detail> DetailCodec<T> detail(Class<T> type, RpcCodec<?>... codecs) {
        return new DetailCodec<>(type, fields(type, codecs));
    }

    private static void writeDetail(DataOutputStream out, Detail detail) throws IOException {
        for (int tag = 0; tag < DETAILS.size(); tag++) {
            if (DETAILS.get(tag).type().isInstance(detail)) {
                out.writeByte(tag);
                DETAILS.get(tag).write(out, detail);
                return;
            }
        }
        throw new IllegalArgumentException("no encoding for " + detail.getClass());
    }

    private static Detail readDetail(DataInputStream in) throws IOException {
        int tag = in.readUnsignedByte();
        if (tag >= DETAILS.size()) {
            throw new IOException("a change has the unknown detail tag " + tag);
        }
        return DETAILS.get(tag).codec().read(in);
    }
}
