package io.synap.server.call.presence;

import io.synap.protocol.Slots;
import io.synap.protocol.operation.Bytes;
import io.synap.protocol.operation.NameText;
import io.synap.server.call.CallLimits;
import io.synap.server.call.Closing;
import io.synap.server.call.CommandCall;
import io.synap.server.call.CommandRegistry;
import io.synap.server.call.ListPage;
import io.synap.server.node.Access;
import io.synap.server.presence.PresentMember;
import io.synap.server.value.NativeText;
import io.synap.server.value.Parameters;
import io.synap.server.value.ValueOutput;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Registers the presence handlers. The shard group that serves a room keeps its presence. Confined to one event loop.
 */
public final class PresenceFamily {

    private final PresenceFeeds feeds;
    private final Access access;
    private final CallLimits limits;
    private final NativeText room = new NativeText();

    /** Adds the commands to the registry. */
    public PresenceFamily(PresenceFeeds feeds, Access access, CallLimits limits, CommandRegistry registry) {
        this.feeds = feeds;
        this.access = access;
        this.limits = limits;
        PresenceSource source = new PresenceSource(feeds, access);
        registry.add("presence.list", this::list)
                .add("presence.join", call -> call.live().subscribe(call, source))
                .add("presence.leave", Closing::leave);
    }

    private void list(CommandCall call) {
        call.name(0, room, "room");
        Membership.ensureOn(call.door().read(call, room));
        access.ensureServed(1L << Slots.shardOf(room.address(), room.length()));
        Bytes name = Bytes.of(room.toArray());
        Parameters arguments = call.arguments();
        int limit = ListPage.limit(arguments, limits);
        List<PresentMember> page = feeds.presence().list(name, arguments.textOrNull("cursor"), limit);
        @Nullable String cursor = page.size() < limit ? null : page.getLast().id();
        ValueOutput out = ListPage.begin(call);
        page.forEach(each -> MemberJson.write(out, each));
        ListPage.metadata(out, limit).name("cursor").any(cursor).name("room").text(NameText.of(name));
        out.name("total").number(feeds.presence().count(name)).endObject().endObject();
    }
}
