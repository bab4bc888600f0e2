package io.synap.server.data.stream;

import static io.synap.protocol.command.CommandFlag.BLOCKING;
import static io.synap.protocol.command.CommandFlag.DENYOOM;
import static io.synap.protocol.command.CommandFlag.FAST;
import static io.synap.protocol.command.CommonFields.COUNT;
import static io.synap.protocol.command.CommonFields.CREATED;
import static io.synap.protocol.command.CommonFields.CREATED_AT;
import static io.synap.protocol.command.CommonFields.LIMIT;
import static io.synap.protocol.command.CommonFields.PAGING;
import static io.synap.protocol.command.CommonFields.PREFIX;
import static io.synap.protocol.command.CommonFields.SUCCESS;
import static io.synap.protocol.command.CommonFields.WAIT_MS;
import static io.synap.protocol.command.CommonFields.pageOf;
import static io.synap.protocol.command.Field.array;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.JsonType.STRING;
import static io.synap.protocol.command.Route.delete;
import static io.synap.protocol.command.Route.get;
import static io.synap.protocol.command.Route.post;
import static io.synap.protocol.command.Route.put;
import static io.synap.server.core.command.DeliveryFields.FORCE;
import static io.synap.server.core.command.DeliveryFields.INTERNAL_NAMES;
import static io.synap.server.data.stream.StreamFields.APPENDED_EVENT;
import static io.synap.server.data.stream.StreamFields.APPENDED_EVENTS;
import static io.synap.server.data.stream.StreamFields.APPROXIMATE;
import static io.synap.server.data.stream.StreamFields.COMPACTION;
import static io.synap.server.data.stream.StreamFields.CORRELATION_ID;
import static io.synap.server.data.stream.StreamFields.DELETED;
import static io.synap.server.data.stream.StreamFields.EVENTS;
import static io.synap.server.data.stream.StreamFields.EVENT_CURSOR;
import static io.synap.server.data.stream.StreamFields.EVENT_PAGE_METADATA;
import static io.synap.server.data.stream.StreamFields.FOUND_EVENTS;
import static io.synap.server.data.stream.StreamFields.FROM;
import static io.synap.server.data.stream.StreamFields.FROM_OFFSET;
import static io.synap.server.data.stream.StreamFields.GENERATION;
import static io.synap.server.data.stream.StreamFields.ID;
import static io.synap.server.data.stream.StreamFields.MAX_OFFSET;
import static io.synap.server.data.stream.StreamFields.MESSAGE_COUNT;
import static io.synap.server.data.stream.StreamFields.MIN_OFFSET;
import static io.synap.server.data.stream.StreamFields.NAME;
import static io.synap.server.data.stream.StreamFields.NEW_EVENT;
import static io.synap.server.data.stream.StreamFields.NEXT_OFFSET;
import static io.synap.server.data.stream.StreamFields.OFFSET;
import static io.synap.server.data.stream.StreamFields.RETENTION;
import static io.synap.server.data.stream.StreamFields.REVERSE;
import static io.synap.server.data.stream.StreamFields.ROOM;
import static io.synap.server.data.stream.StreamFields.ROOM_INFO;
import static io.synap.server.data.stream.StreamFields.STORED_EVENT;
import static io.synap.server.data.stream.StreamFields.SUBSCRIBER;
import static io.synap.server.data.stream.StreamFields.TRIM_LIMIT;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandFlag;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.KeySpec;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.ResourceKind;
import io.synap.protocol.command.RetrySafety;
import io.synap.protocol.command.Route;
import java.util.List;
import java.util.Locale;

/** The commands on rooms and their events. Immutable. */
public final class StreamDescriptors {
    // These routes have handlers of their own.
    public static final Route PUBLISH_ROUTE = post("/api/v1/streams/{room}/events")
            .status(201)
            .about("Appends an event, or several in one step.")
            .reads(NEW_EVENT, optional(EVENTS))
            .answers(optional(APPENDED_EVENT), ROOM, optional(APPENDED_EVENTS));

    public static final Route CONFIGURE_ROUTE = put("/api/v1/streams/{room}").answers(ROOM_INFO);

    public static final List<CommandSpec> ALL = List.of(
            write("publish", "Appends an event to a room.")
                    .takes(NEW_EVENT)
                    .answers(APPENDED_EVENT, ROOM)
                    .retried(RetrySafety.IN_SESSION)
                    .redis("XADD", -5, KeySpec.ONE, DENYOOM, FAST)
                    .at(PUBLISH_ROUTE)
                    .at(post("/stream/{room}/publish").compatible()),
            write("mpublish", "Appends several events to a room in one step.")
                    .takes(EVENTS)
                    .answers(ROOM, APPENDED_EVENTS)
                    .flagged(DENYOOM)
                    .retried(RetrySafety.IN_SESSION),
            write("xdel", "Removes events.")
                    .takes(OFFSET)
                    .answers(SUCCESS)
                    .redis("XDEL", -3, KeySpec.ONE, FAST)
                    .countedAs("remove")
                    .at(delete("/api/v1/streams/{room}/events/{offset}").status(204)),
            write("xtrim", "Removes the oldest events.")
                    .takes(optional(
                            integer("count", "Keep so many events.").atLeast(0),
                            integer("bytes", "Keep so many bytes.").atLeast(0),
                            integer("before_offset", "Remove the events before this offset.")
                                    .atLeast(0),
                            string("before_stream_id", "Remove the events before this stream id."),
                            integer("before_ms", "Remove the events before this time."),
                            APPROXIMATE,
                            TRIM_LIMIT))
                    .answers(integer("removed", "The number of removed events."))
                    .redis("XTRIM", -4, KeySpec.ONE)
                    .countedAs("trim")
                    .at(post("/api/v1/streams/{room}/trim")),
            read("consume", "Returns the events of a room from an offset on, and can wait for them.")
                    .takes(optional(FROM_OFFSET, LIMIT, WAIT_MS))
                    .answers(array("events", STORED_EVENT, "The events."), NEXT_OFFSET)
                    .with(CommandTrait.WAITS)
                    .redis("SREAD", -4, KeySpec.ONE)
                    .pathVariables(SUBSCRIBER)
                    .at(get("/stream/{room}/consume/{subscriber}").compatible()),
            read("read", "Returns a page of a room's events, and can wait for them.")
                    .takes(optional(FROM, LIMIT, WAIT_MS, REVERSE, CORRELATION_ID, EVENT_CURSOR))
                    .answers(FOUND_EVENTS, EVENT_PAGE_METADATA)
                    .with(CommandTrait.WAITS)
                    .countedAs("consume")
                    .at(get("/api/v1/streams/{room}/events")),
            read("get", "Returns one event.")
                    .takes(OFFSET)
                    .answers(STORED_EVENT)
                    .countedAs("consume")
                    .at(get("/api/v1/streams/{room}/events/{offset}")),
            redis("XLEN", 2, "Returns the number of events in a room.", FAST).countedAs("length"),
            redis("XRANGE", -4, "Returns the events between two ids.").countedAs("consume"),
            redis("XREVRANGE", -4, "Returns the events between two ids, newest first.")
                    .countedAs("consume"),
            CommandSpec.read(
                            CommandFamily.STREAM,
                            "stream.xread",
                            "Returns the events after an id, and can wait for them.")
                    .with(CommandTrait.WAITS)
                    .redis("XREAD", -4, KeySpec.AFTER_STREAMS, BLOCKING)
                    .unnamed()
                    .countedAs("consume"),
            read("subscribe", "Subscribes to the events of a room."),
            read("unsubscribe", "Ends a subscription to a room.")
                    .flagged(CommandFlag.LOADING)
                    .countedAs("subscribe"),
            CommandSpec.read(
                            CommandFamily.STREAM,
                            "stream.correlated",
                            "Returns the events with a correlation id, from all rooms.")
                    .takes(CORRELATION_ID, PAGING)
                    .answers(FOUND_EVENTS, EVENT_PAGE_METADATA)
                    .countedAs("search")
                    .at(get("/api/v1/events")),
            CommandSpec.read(CommandFamily.STREAM, "stream.descendants", "Returns the events that an event has caused.")
                    .takes(ID, PAGING)
                    .answers(FOUND_EVENTS, EVENT_PAGE_METADATA)
                    .countedAs("search")
                    .at(get("/api/v1/events/{id}/descendants")),
            configure("create", "Creates a room.")
                    .takes(optional(RETENTION, COMPACTION))
                    .answers(SUCCESS, ROOM, CREATED)
                    .redis("SCREATE", -2, KeySpec.ONE, DENYOOM)
                    .at(post("/stream/{room}").compatible()),
            configure("get_or_create", "Creates a room, or changes its settings.")
                    .takes(optional(RETENTION, COMPACTION))
                    .answers(SUCCESS, ROOM, CREATED)
                    .retried(RetrySafety.FREELY)
                    .redis("SGETORCREATE", 2, KeySpec.ONE, DENYOOM)
                    .countedAs("create")
                    .at(CONFIGURE_ROUTE)
                    .at(put("/stream/{room}").compatible()),
            CommandSpec.configure(CommandFamily.STREAM, "stream.xsetid", "Sets the last id of a room.")
                    .redis("XSETID", -3, KeySpec.ONE, DENYOOM, FAST)
                    .unnamed(),
            CommandSpec.read(CommandFamily.STREAM, "stream.list", "Lists the names of all rooms.")
                    .answers(array("rooms", STRING, "The names of the rooms."), optional(INTERNAL_NAMES), COUNT)
                    .at(get("/stream/list").compatible()),
            CommandSpec.read(CommandFamily.STREAM, "stream.rooms", "Lists rooms with their figures.")
                    .takes(optional(PREFIX), PAGING)
                    .answers(pageOf(ROOM_INFO, "The rooms."))
                    .countedAs("list")
                    .at(get("/api/v1/streams")),
            read("info", "Returns the settings and the figures of a room.")
                    .answers(ROOM_INFO)
                    .countedAs("stats")
                    .at(get("/api/v1/streams/{room}")),
            read("stats", "Returns figures about a room.")
                    .answers(
                            NAME,
                            MESSAGE_COUNT,
                            MIN_OFFSET,
                            MAX_OFFSET,
                            integer("subscriber_count", "A figure of the published protocol."),
                            integer("total_published", "The number of events that were ever appended."),
                            integer("total_consumed", "A figure of the published protocol."),
                            integer("dropped", "A figure of the published protocol."),
                            CREATED_AT,
                            GENERATION)
                    .at(get("/stream/{room}/stats").compatible()),
            CommandSpec.other(
                            CommandFamily.STREAM,
                            Permission.READ,
                            "stream.xinfo",
                            "Describes rooms, groups and consumers.")
                    .redis("XINFO", -2, KeySpec.AFTER_SUBCOMMAND)
                    .unnamed()
                    .countedAs("stats"),
            configure("delete", "Removes a room with its events.")
                    .takes(optional(FORCE))
                    .answers(SUCCESS, DELETED)
                    .at(delete("/api/v1/streams/{room}").status(204))
                    .at(delete("/stream/{room}").compatible()));

    private StreamDescriptors() {}

    private static CommandSpec write(String verb, String summary) {
        return CommandSpec.write(CommandFamily.STREAM, "stream." + verb, summary)
                .of(ResourceKind.ROOM, ROOM);
    }

    private static CommandSpec read(String verb, String summary) {
        return CommandSpec.read(CommandFamily.STREAM, "stream." + verb, summary).of(ResourceKind.ROOM, ROOM);
    }

    private static CommandSpec redis(String name, int arity, String summary, CommandFlag... flags) {
        return read(name.toLowerCase(Locale.ROOT), summary)
                .redis(name, arity, KeySpec.ONE, flags)
                .unnamed();
    }

    private static CommandSpec configure(String verb, String summary) {
        return CommandSpec.configure(CommandFamily.STREAM, "stream." + verb, summary)
                .of(ResourceKind.ROOM, ROOM);
    }
}
