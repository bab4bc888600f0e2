package io.synap.server.call.stream;

import io.synap.engine.stream.Room;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.call.CommandCall;
import io.synap.server.call.CommandRegistry;
import io.synap.server.call.ListPage;
import io.synap.server.value.Fields;
import io.synap.server.value.NativeText;
import io.synap.server.value.Parameters;
import java.nio.charset.StandardCharsets;

/** Handles the commands that find related events in all rooms. Confined to one event loop. */
final class CauseCalls {
    private final RoomStore store;
    private final CauseSearch causes;
    private final NativeText id = new NativeText();

    CauseCalls(RoomStore store, CauseSearch causes) {
        this.store = store;
        this.causes = causes;
    }

    void register(CommandRegistry registry) {
        registry.add("stream.correlated", this::correlated).add("stream.descendants", this::descendants);
    }

    private void correlated(CommandCall call) {
        Parameters query = call.arguments();
        String correlation = query.textOrNull("correlation_id");
        if (correlation == null) {
            throw Fields.invalid("'correlation_id' is missing");
        }
        causes.everywhere(call, correlation, query.textOrNull("cursor"), store.limit(query));
    }

    private void descendants(CommandCall call) {
        call.name(0, id, "id");
        String event = RoomLabel.text(RoomLabel.unescaped(id.toArray()));
        RoomLabel.Place place = RoomLabel.Place.parse(event);
        store.room.set(RoomLabel.unescaped(place.room().getBytes(StandardCharsets.UTF_8)));
        call.allowed().require(store.room);
        store.with(room -> requireExisted(room, place));
        Parameters query = call.arguments();
        Descendants all = new Descendants(store, call.allowed(), event, query.textOrNull("cursor"), store.limit(query));
        var _ = ListPage.begin(call);
        if (!all.write(call.out())) {
            call.defer(all);
        }
    }

    /** The room may have removed the event, but it must have existed. */
    private static boolean requireExisted(Room room, RoomLabel.Place place) {
        if (room.epoch() != place.epoch() || !room.had(place.offset())) {
            throw new SynapException(ErrorCode.EVENT_NOT_FOUND);
        }
        return true;
    }
}
