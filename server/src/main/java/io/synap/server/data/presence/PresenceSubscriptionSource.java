package io.synap.server.data.presence;

import io.synap.protocol.HashSlots;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.BinaryNameEscaper;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.NamespaceAuthorizer;
import io.synap.server.core.dispatch.SubscriptionHandle;
import io.synap.server.core.dispatch.SubscriptionSink;
import io.synap.server.core.dispatch.SubscriptionSource;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.topology.ShardMoveNotifier;
import io.synap.server.core.topology.ShardNotServedException;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.ResultEncoder;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * The command {@code presence.join {room, member, info?, watch?}}: a member joins a room, with or without events, until its
 * connection ends. Confined to one event loop.
 */
final class PresenceSubscriptionSource implements SubscriptionSource {
    private final PresenceFanOutRegistry fanOuts;
    private final ShardAccessor accessor;
    private final NativeByteString room = new NativeByteString();

    PresenceSubscriptionSource(PresenceFanOutRegistry fanOuts, ShardAccessor accessor) {
        this.accessor = accessor;
        this.fanOuts = fanOuts;
    }

    @Override
    public SubscriptionHandle open(CommandCall call, SubscriptionSink sink) {
        call.name(0, room, PresenceDescriptors.ROOM.name());
        NamespaceAuthorizer.NamespacePolicy policy = call.authorizer().authorizeRead(call, room);
        int shard = HashSlots.shardOf(room.address(), room.length());
        accessor.requireShardsServed(1L << shard);
        Bytes name = Bytes.of(room.toArray());
        PresenceJoinRequest joinRequest = PresenceJoinRequest.of(call.payload()).authorize(call, room, policy);
        PresenceSubscription presence = PresenceSubscription.open(
                fanOuts, name, joinRequest, call.arguments().flag(PresenceDescriptors.WATCH), sink);
        return new JoinHandle(name, joinRequest.member(), presence, shard, sink);
    }

    private final class JoinHandle implements SubscriptionHandle {
        private final Bytes name;
        private final String member;
        private final PresenceSubscription presence;

        private final int shard;
        private final SubscriptionSink sink;
        private final ShardMoveNotifier.Watch watch;
        private boolean closed;

        JoinHandle(Bytes name, String member, PresenceSubscription presence, int shard, SubscriptionSink sink) {
            this.name = name;
            this.member = member;
            this.presence = presence;
            this.shard = shard;
            this.sink = sink;
            watch = accessor.groups().moveNotifier().add(1L << shard, sink.loop(), _ -> onShardMigrated());
        }

        /** Presence does not migrate with the shard, so the client has to join again. */
        private void onShardMigrated() {
            end(ShardNotServedException.moving(shard));
        }

        private void end(SynapException reason) {
            if (!closed) {
                close();
                sink.end(reason);
            }
        }

        @Override
        public void describe(ResultEncoder out) {
            out.name("room").text(BinaryNameEscaper.escape(name));
            out.name("member").text(member);
            out.name("members").number(fanOuts.presence().memberCount(name));
        }

        @Override
        public @Nullable CompletionStage<Void> ready() {
            return presence.registered();
        }

        @Override
        public void resume() {
            // The shard can have migrated just before the watch began.
            if (accessor.shard(shard).isServed()) {
                presence.resume(this::end);
            } else {
                onShardMigrated();
            }
        }

        @Override
        public void close() {
            closed = true;
            watch.cancel();
            presence.close();
        }
    }
}
