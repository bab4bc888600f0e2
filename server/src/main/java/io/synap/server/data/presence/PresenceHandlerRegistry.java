package io.synap.server.data.presence;

import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.oplog.BinaryNameEscaper;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.core.command.CommandShards;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandLimits;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.dispatch.ListPagination;
import io.synap.server.core.dispatch.UnsubscribeHandlers;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.RequestParameters;
import io.synap.server.core.value.ResultEncoder;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Registers the presence handlers. The shard group that serves a room keeps its presence. Confined to one event loop.
 */
public final class PresenceHandlerRegistry {

    private final PresenceFanOutRegistry fanOuts;
    private final ShardAccessor accessor;
    private final CommandLimits limits;
    private final NativeByteString room = new NativeByteString();

    /** Adds the commands to the registry. */
    public PresenceHandlerRegistry(
            PresenceFanOutRegistry fanOuts, ShardAccessor accessor, CommandLimits limits, CommandRegistry registry) {
        this.fanOuts = fanOuts;
        this.accessor = accessor;
        this.limits = limits;
        PresenceSubscriptionSource source = new PresenceSubscriptionSource(fanOuts, accessor);
        registry.add(PresenceDescriptors.PRESENCE_LIST, this::list)
                .add(
                        PresenceDescriptors.PRESENCE_JOIN,
                        call -> call.subscriberSession().subscribe(call, source))
                .add(PresenceDescriptors.PRESENCE_LEAVE, UnsubscribeHandlers::leave);
    }

    private void list(CommandCall call) {
        call.name(0, room, PresenceDescriptors.ROOM.name());
        PresenceJoinRequest.ensurePresenceEnabled(call.authorizer().authorizeRead(call, room));
        accessor.requireShardsServed(CommandShards.maskOf(room));
        Bytes name = Bytes.of(room.toArray());
        RequestParameters arguments = call.arguments();
        int limit = ListPagination.limit(arguments, limits);
        List<PresentMember> page =
                fanOuts.presence().list(name, arguments.textOrNull(CommonCommandFields.CURSOR), limit);
        @Nullable String cursor = page.size() < limit ? null : page.getLast().id();
        ResultEncoder out = ListPagination.begin(call);
        page.forEach(member -> PresenceJsonWriter.write(out, member));
        ListPagination.metadata(out, limit)
                .name("cursor")
                .any(cursor)
                .name("room")
                .text(BinaryNameEscaper.escape(name));
        out.name("total")
                .number(fanOuts.presence().memberCount(name))
                .endObject()
                .endObject();
    }
}
