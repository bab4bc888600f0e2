package io.synap.server.data.pubsub;

import static io.synap.server.core.rpc.RpcCodec.BOOLEAN;
import static io.synap.server.core.rpc.RpcCodec.BYTE_ARRAY;
import static io.synap.server.core.rpc.RpcCodec.INT32;
import static io.synap.server.core.rpc.RpcCodec.INT64;
import static io.synap.server.core.rpc.RpcCodec.NO_BODY;
import static io.synap.server.core.rpc.RpcCodec.STRING;
import static io.synap.server.core.rpc.RpcCodec.fields;

import io.synap.server.core.rpc.NoBody;
import io.synap.server.core.rpc.RpcCodec;
import io.synap.server.core.rpc.ShardGroupRpc;
import io.synap.server.core.rpc.ShardGroupRpc.Effect;
import io.synap.server.core.rpc.ShardGroupRpc.Idempotence;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The RPCs of the {@link PubSubShardGroupBridge}. Stateless. */
final class PubSubRpcs {
    /**
     * A batch of published messages. A decoded message has no ID yet, because the receiver assigns it in delivery order.
     *
     * @param hasGrants whether the batch is resent in response to a request for grants
     * @param grants the indexes of the messages that each queue group may receive
     * @param dropped the channels of earlier messages that the sender has dropped; an empty list stands for all channels.
     *     Version 1.2 ignores this field
     */
    record ForwardedBatch(
            long senderId,
            long sequence,
            boolean hasGrants,
            Map<String, BitSet> grants,
            List<ForwardedPubSubMessage> messages,
            Optional<List<ChannelPattern>> dropped) {}

    /**
     * The response to a batch.
     *
     * @param requestedGrants the indexes of the messages for which each queue group requests a grant; none after the delivery
     * @param receivers the number of receivers of each message, if this request has delivered them
     */
    record BatchResponse(Map<String, BitSet> requestedGrants, List<Integer> receivers) {}

    /**
     * Selects the patterns of a {@link SubscriptionReport}.
     *
     * @param filter one channel, or a glob of channels; empty for all channels and wildcard patterns
     */
    record ReportRequest(Optional<ChannelPattern> filter, long bytesMax) {}

    /** The sender's group, and the epoch and version of its copy of the receiver's interest. */
    record InterestRequest(int group, long epoch, long version) {}

    /**
     * A subscribed or unsubscribed pattern.
     *
     * @param ageNanos the time since its subscription, or {@link ShardGroupInterestLog#REMOVED}
     */
    record InterestEntry(ChannelPattern pattern, long ageNanos) {}

    /** All patterns of a group, or the changes since the requested version. */
    record InterestUpdate(boolean isSnapshot, long epoch, long version, List<InterestEntry> entries) {}

    // The types of an interest response.
    private static final byte EVERYTHING = 0;
    private static final byte SNAPSHOT = 1;
    private static final byte CHANGES = 2;

    private static final RpcCodec<Map<String, BitSet>> INDEXES =
            RpcCodec.mapOf(STRING, BYTE_ARRAY.<BitSet>convert(BitSet::valueOf, BitSet::toByteArray));
    private static final RpcCodec<ForwardedPubSubMessage> MESSAGE =
            RpcCodec.of((out, message) -> message.writeTo(out), in -> ForwardedPubSubMessage.read(in, /* id= */ 0));
    private static final RpcCodec<ChannelPattern> PATTERN =
            RpcCodec.of((out, pattern) -> pattern.writeTo(out), ChannelPattern::read);
    private static final RpcCodec<List<ChannelPattern>> CHANNELS = PATTERN.list();
    private static final RpcCodec<List<InterestEntry>> ENTRIES =
            fields(InterestEntry.class, PATTERN, INT64).list();

    static final ShardGroupRpc<ForwardedBatch, BatchResponse> MESSAGES = ShardGroupRpc.of(
            "messages",
            Effect.WRITE,
            Idempotence.DEDUPLICATED_IN_TERM,
            fields(ForwardedBatch.class, INT64, INT64, BOOLEAN, INDEXES, MESSAGE.list(), CHANNELS.optional()),
            fields(BatchResponse.class, INDEXES, INT32.untilEnd()));

    /** Returns no update if the receiver has too many patterns to list, and so needs every message. */
    static final ShardGroupRpc<InterestRequest, Optional<InterestUpdate>> INTEREST = ShardGroupRpc.of(
            "interest",
            Effect.NONE,
            Idempotence.IDEMPOTENT,
            fields(InterestRequest.class, INT32, INT64, INT64),
            RpcCodec.of(PubSubRpcs::writeUpdate, PubSubRpcs::readUpdate));

    /** Invalidates the receiver's copy of the interest of the group with this number. */
    static final ShardGroupRpc<Integer, NoBody> INTEREST_CHANGED =
            ShardGroupRpc.of("interest changed", Effect.NONE, Idempotence.IDEMPOTENT, INT32, NO_BODY);

    static final ShardGroupRpc<ReportRequest, SubscriptionReport> REPORT = ShardGroupRpc.of(
            "report subscriptions",
            Effect.NONE,
            Idempotence.IDEMPOTENT,
            fields(ReportRequest.class, PATTERN.withPresenceFlag(), INT64),
            fields(
                    SubscriptionReport.class,
                    INT64,
                    INT64,
                    INT64,
                    INT64,
                    INT32,
                    INT32,
                    RpcCodec.mapOf(PATTERN, INT32),
                    RpcCodec.BYTES.optional()));

    private PubSubRpcs() {}

    private static void writeUpdate(DataOutputStream out, Optional<InterestUpdate> response) throws IOException {
        if (response.isEmpty()) {
            out.writeByte(EVERYTHING);
            return;
        }
        InterestUpdate update = response.get();
        out.writeByte(update.isSnapshot() ? SNAPSHOT : CHANGES);
        out.writeLong(update.epoch());
        out.writeLong(update.version());
        ENTRIES.write(out, update.entries());
    }

    private static Optional<InterestUpdate> readUpdate(DataInputStream in) throws IOException {
        byte type = in.readByte();
        return type == EVERYTHING
                ? Optional.empty()
                : Optional.of(new InterestUpdate(type != CHANGES, in.readLong(), in.readLong(), ENTRIES.read(in)));
    }
}
