package io.synap.server.call.stream;

import io.synap.engine.stream.Group;
import io.synap.engine.stream.RoomGroups;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.GroupOperation.Config;
import io.synap.protocol.operation.GroupOperation.Start;
import io.synap.server.call.CommandCall;
import io.synap.server.call.CommandRegistry;
import io.synap.server.call.ListPage;
import io.synap.server.value.Fields;
import io.synap.server.value.Parameters;
import io.synap.server.value.ValueOutput;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Handles the commands that create, show and delete a room's groups, shared or exclusive. Confined to one event loop.
 */
final class GroupCalls {
    private static final String EXCLUSIVE = "exclusive";
    /** Groups that are copied while the shard stays locked. */
    private static final int SLICE_GROUPS = 64;

    private final GroupStore store;

    GroupCalls(GroupStore store) {
        this.store = store;
    }

    void register(CommandRegistry registry) {
        registry.add("stream.groups", this::list)
                .add("stream.group_create", this::put)
                .add("stream.group", this::get)
                .add("stream.group_delete", this::delete);
    }

    private void list(CommandCall call) {
        store.rooms.room(call);
        Parameters arguments = call.arguments();
        int limit = store.rooms.limit(arguments);
        String room = RoomLabel.text(store.room().toArray());
        String cursor = arguments.textOrNull("cursor");
        byte[] after = cursor == null || cursor.isEmpty() ? null : cursor.getBytes(StandardCharsets.UTF_8);
        List<GroupFacts> found = new ArrayList<>();
        boolean more = true;
        while (more && found.size() < limit) {
            byte[] from = after;
            int most = Math.min(SLICE_GROUPS, limit - found.size());
            List<GroupFacts> slice = store.commands().inspectAll(store.room(), groups -> slice(groups, from, most));
            found.addAll(slice);
            more = slice.size() == most;
            after = slice.isEmpty() ? after : slice.getLast().name().getBytes(StandardCharsets.UTF_8);
        }
        ValueOutput out = ListPage.begin(call);
        found.forEach(each -> each.write(out, room));
        ListPage.end(out, limit, more ? found.getLast().name() : null);
    }

    private List<GroupFacts> slice(@Nullable RoomGroups groups, byte @Nullable [] after, int most) {
        List<GroupFacts> slice = new ArrayList<>();
        if (groups != null) {
            for (Group each : groups.after(after)) {
                if (slice.size() == most) {
                    break;
                }
                slice.add(GroupFacts.of(each, store.commands().access()));
            }
        }
        return slice;
    }

    private void put(CommandCall call) {
        store.names(call);
        Fields fields = call.payload();
        String type = fields.textOrNull("type");
        if (type != null && !type.equals(GroupFacts.SHARED) && !type.equals(EXCLUSIVE)) {
            throw Fields.invalid("'type' must be shared or exclusive");
        }
        boolean present = store.exists();
        boolean exclusive = store.isExclusive();
        if (present ? EXCLUSIVE.equals(type) : exclusive && GroupFacts.SHARED.equals(type)) {
            throw new SynapException(
                    ErrorCode.GROUP_EXISTS,
                    "the room has a group of that name, which is " + (present ? GroupFacts.SHARED : EXCLUSIVE));
        }
        if (exclusive || EXCLUSIVE.equals(type)) {
            exclusive(call).put(call, store.room(), store.group);
            return;
        }
        if (fields.has("strategy") || fields.has("session_timeout_ms") || fields.has("session_timeout_secs")) {
            throw Fields.invalid("'strategy' and 'session_timeout_ms' go with the type exclusive");
        }
        store.room(128);
        if (present) {
            configure(fields);
        } else {
            create(fields);
        }
        call.created(!present);
        show(call);
    }

    private void configure(Fields fields) {
        if (fields.has("from")) {
            throw Fields.invalid("'from' is for a new group");
        }
        Config config = GroupSettings.read(fields, store.with(Group::config));
        GroupStore.checked(store.commands().configure(store.room(), store.group, config));
    }

    private void create(Fields fields) {
        Config usual = GroupSettings.usual(store.commands().limits().pendingMax());
        Config config = GroupSettings.read(fields, usual);
        Start start = start(fields.textOrNull("from"));
        GroupStore.checked(store.commands().create(store.room(), store.group, config, start, -1, false));
    }

    private Start start(@Nullable String from) {
        PageStart start = PageStart.parse(from, false).by(store.commands().access());
        if (start.equals(PageStart.FIRST)) {
            return new Start.First();
        }
        if (start.equals(PageStart.LAST)) {
            return new Start.Last();
        }
        return new Start.At(store.rooms.with(start::forwards));
    }

    private void get(CommandCall call) {
        store.names(call);
        if (store.isExclusive()) {
            exclusive(call).get(call, store.group);
        } else {
            show(call);
        }
    }

    /** Exclusive groups have names of their own, beside those of the rooms. */
    private ExclusiveRoomGroups exclusive(CommandCall call) {
        call.allowed().require(store.group);
        return store.exclusive();
    }

    private void show(CommandCall call) {
        GroupFacts facts =
                store.with(group -> GroupFacts.of(group, store.commands().access()));
        facts.write(call.out(), RoomLabel.text(store.room().toArray()));
    }

    private void delete(CommandCall call) {
        store.names(call);
        if (store.isExclusive()) {
            exclusive(call).delete(store.group);
        } else {
            store.room(0);
            GroupStore.checked(store.commands().delete(store.room(), store.group));
        }
        call.out().beginObject().name("success").flag(true).endObject();
    }
}
