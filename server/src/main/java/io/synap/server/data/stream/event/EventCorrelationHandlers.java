package io.synap.server.data.stream.event;

import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.dispatch.ListPagination;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.RequestParameters;
import io.synap.server.data.stream.StreamDescriptors;
import java.nio.charset.StandardCharsets;

/** Handles the commands that find related events in all rooms. Confined to one event loop. */
public final class EventCorrelationHandlers {
    private final StreamServiceAdapter store;
    private final CorrelationIdSearch causes;
    private final NativeByteString id = new NativeByteString();

    public EventCorrelationHandlers(StreamServiceAdapter store, CorrelationIdSearch causes) {
        this.store = store;
        this.causes = causes;
    }

    public void register(CommandRegistry registry) {
        registry.add(StreamDescriptors.CORRELATED, this::correlated)
                .add(StreamDescriptors.DESCENDANTS, this::descendants);
    }

    private void correlated(CommandCall call) {
        RequestParameters query = call.arguments();
        String correlation = query.textOrNull(StreamDescriptors.CORRELATION_ID);
        if (correlation == null) {
            throw JsonObjectReader.invalid("'correlation_id' is missing");
        }
        causes.everywhere(call, correlation, query.textOrNull(CommonCommandFields.CURSOR), store.limit(query));
    }

    private void descendants(CommandCall call) {
        call.name(0, id, StreamDescriptors.ID.name());
        String event = RoomIdentity.text(RoomIdentity.unescaped(id.toArray()));
        RoomIdentity.GlobalEventId place = RoomIdentity.GlobalEventId.parse(event);
        store.room.set(RoomIdentity.unescaped(place.room().getBytes(StandardCharsets.UTF_8)));
        call.allowed().require(store.room);
        store.with(room -> requireExisted(room, place));
        RequestParameters query = call.arguments();
        CausationTreeSearch all = new CausationTreeSearch(
                store, call.allowed(), event, query.textOrNull(CommonCommandFields.CURSOR), store.limit(query));
        var _ = ListPagination.begin(call);
        if (!all.write(call.out())) {
            call.defer(all);
        }
    }

    /** The room may have removed the event, but it must have existed. */
    private static boolean requireExisted(StreamRoom room, RoomIdentity.GlobalEventId place) {
        if (room.epoch() != place.epoch() || !room.had(place.offset())) {
            throw new SynapException(ErrorCode.EVENT_NOT_FOUND);
        }
        return true;
    }
}
