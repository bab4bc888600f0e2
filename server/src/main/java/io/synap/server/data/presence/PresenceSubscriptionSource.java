package io.synap.server.data.presence;

import io.synap.protocol.HashSlots;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.BinaryNameEscaper;
import io.synap.protocol.operation.Bytes;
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
    private final PresenceFanOutRegistry feeds;
    private final ShardAccessor access;
    private final NativeByteString room = new NativeByteString();

    PresenceSubscriptionSource(PresenceFanOutRegistry feeds, ShardAccessor access) {
        this.access = access;
        this.feeds = feeds;
    }

    @Override
    public SubscriptionHandle open(CommandCall call, SubscriptionSink sink) {
        call.name(0, room, PresenceDescriptors.ROOM.name());
        NamespaceAuthorizer.NamespacePolicy terms = call.authorizer().read(call, room);
        int shard = HashSlots.shardOf(room.address(), room.length());
        access.ensureServed(1L << shard);
        Bytes name = Bytes.of(room.toArray());
        PresenceJoinRequest membership = PresenceJoinRequest.of(call.payload()).checked(call, room, terms);
        PresenceSubscription presence = PresenceSubscription.open(
                feeds, name, membership, call.arguments().flag(PresenceDescriptors.WATCH), sink);
        return new Joined(name, membership.member(), presence, shard, sink);
    }

    private final class Joined implements SubscriptionHandle {
        private final Bytes name;
        private final String member;
        private final PresenceSubscription presence;

        private final int shard;
        private final SubscriptionSink sink;
        private final ShardMoveNotifier.Watch watch;
        private boolean closed;

        Joined(Bytes name, String member, PresenceSubscription presence, int shard, SubscriptionSink sink) {
            this.name = name;
            this.member = member;
            this.presence = presence;
            this.shard = shard;
            this.sink = sink;
            watch = access.groups().watches().add(1L << shard, sink.loop(), _ -> moved());
        }

        /** Members do not move with the shard, so the client has to join again. */
        private void moved() {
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
            out.name("room").text(BinaryNameEscaper.of(name));
            out.name("member").text(member);
            out.name("members").number(feeds.presence().count(name));
        }

        @Override
        public @Nullable CompletionStage<Void> ready() {
            return presence.registered();
        }

        @Override
        public void resume() {
            // It can have left just before the watch began.
            if (access.shard(shard).isServed()) {
                presence.resume(this::end);
            } else {
                moved();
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
