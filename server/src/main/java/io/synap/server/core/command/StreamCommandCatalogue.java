package io.synap.server.core.command;

import static io.synap.protocol.command.CommandFlag.BLOCKING;
import static io.synap.protocol.command.CommandFlag.DENYOOM;
import static io.synap.protocol.command.CommandFlag.FAST;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandFlag;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.KeySpec;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.RateLimitClass;
import io.synap.protocol.command.ResourceKind;
import io.synap.protocol.command.RetrySafety;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** The commands on rooms and on the groups that share their events, part of {@link CommandCatalogue}. */
final class StreamCommandCatalogue {
    static final String EVENT = "event?:string data?:any data_base64?:string key?:string headers?:object"
            + " metadata?:object stream_id?:string correlation_id?:string causation_id?:string"
            + " request_id?:string user_id?:string source?:string version?:any"
            + " aggregate_id?:string aggregate_type?:string fields?:object";
    private static final String CREATED = "success:boolean room:string created:boolean";
    private static final String SETTINGS = "retention?:object compaction?:string";
    private static final String PAGE = "limit?:integer cursor?:string";
    private static final String LIST = "data:array metadata:object";
    private static final String SETTLED = "results:array done:integer refused:integer";
    private static final String FILTER = "reason?:string error?:string died_from_ms?:integer died_before_ms?:integer";
    private static final String REDRIVE = "active:boolean halted:boolean redriven:integer died_again:integer";
    private static final String GROUP =
            "group:string room:string type:string lag:integer cursor?:integer last_stream_id?:string"
                    + " pending?:integer available?:integer delayed?:integer dead_letters?:integer consumers?:array"
                    + " counts?:object settings?:object state?:string strategy?:string session_timeout_ms?:integer"
                    + " generation?:integer member_count?:integer partition_count?:integer"
                    + " committed_partitions?:integer last_rebalance_secs?:any created_at?:integer members?:array"
                    + " partitions?:array";
    private static final String DONE = "success:boolean";

    static final List<CommandSpec> ALL = Stream.of(events(), reading(), rooms(), groups(), deliveries(), deadLetters())
            .flatMap(List::stream)
            .toList();

    private StreamCommandCatalogue() {}

    private static List<CommandSpec> events() {
        return List.of(
                write("publish", "Appends an event to a room.")
                        .takes(EVENT)
                        .answers("id:string stream_id:string offset:integer room:string")
                        .retried(RetrySafety.IN_SESSION)
                        .redis("XADD", -5, KeySpec.ONE, DENYOOM, FAST),
                write("mpublish", "Appends several events to a room in one step.")
                        .takes("events:array")
                        .answers("room:string events:array")
                        .flagged(DENYOOM)
                        .retried(RetrySafety.IN_SESSION),
                write("xdel", "Removes events.")
                        .takes("offset:integer")
                        .answers(DONE)
                        .redis("XDEL", -3, KeySpec.ONE, FAST)
                        .countedAs("remove"),
                write("xtrim", "Removes the oldest events.")
                        .takes("count?:integer bytes?:integer before_offset?:integer before_stream_id?:string"
                                + " before_ms?:integer approximate?:boolean limit?:integer")
                        .answers("removed:integer")
                        .redis("XTRIM", -4, KeySpec.ONE)
                        .countedAs("trim"));
    }

    private static List<CommandSpec> reading() {
        return List.of(
                read("consume", "Returns the events of a room from an offset on, and can wait for them.")
                        .takes("from_offset?:integer limit?:integer wait_ms?:integer")
                        .answers("events:array next_offset:integer")
                        .with(CommandTrait.WAITS)
                        .redis("SREAD", -4, KeySpec.ONE),
                read("read", "Returns a page of a room's events, and can wait for them.")
                        .takes("from?:string limit?:integer wait_ms?:integer reverse?:boolean correlation_id?:string"
                                + " cursor?:string")
                        .answers(LIST)
                        .with(CommandTrait.WAITS)
                        .countedAs("consume"),
                read("get", "Returns one event.")
                        .takes("offset:integer")
                        .answers("id:string stream_id:string offset:integer room:string event:any data?:any key?:string"
                                + " headers?:object timestamp:integer metadata:object fields?:array"
                                + " data_base64?:string")
                        .countedAs("consume"),
                redis("XLEN", 2, "Returns the number of events in a room.", FAST)
                        .countedAs("length"),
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
                        .takes("correlation_id:string " + PAGE)
                        .answers(LIST)
                        .countedAs("search"),
                CommandSpec.read(
                                CommandFamily.STREAM,
                                "stream.descendants",
                                "Returns the events that an event has caused.")
                        .takes("id:string " + PAGE)
                        .answers(LIST)
                        .countedAs("search"));
    }

    private static List<CommandSpec> rooms() {
        return List.of(
                configure("create", "Creates a room.")
                        .takes(SETTINGS)
                        .answers(CREATED)
                        .redis("SCREATE", -2, KeySpec.ONE, DENYOOM),
                configure("get_or_create", "Creates a room, or changes its settings.")
                        .takes(SETTINGS)
                        .answers(CREATED)
                        .retried(RetrySafety.FREELY)
                        .redis("SGETORCREATE", 2, KeySpec.ONE, DENYOOM)
                        .countedAs("create"),
                CommandSpec.configure(CommandFamily.STREAM, "stream.xsetid", "Sets the last id of a room.")
                        .redis("XSETID", -3, KeySpec.ONE, DENYOOM, FAST)
                        .unnamed(),
                CommandSpec.read(CommandFamily.STREAM, "stream.list", "Lists the names of all rooms.")
                        .answers("rooms:array internal?:array count:integer"),
                CommandSpec.read(CommandFamily.STREAM, "stream.rooms", "Lists rooms with their figures.")
                        .takes("prefix?:string " + PAGE)
                        .answers(LIST)
                        .countedAs("list"),
                read("info", "Returns the settings and the figures of a room.")
                        .answers("room:string epoch:integer length:integer first_offset:integer next_offset:integer"
                                + " last_stream_id:string bytes:integer entries_added:integer created_at:integer"
                                + " oldest_event_at:any retention:object compaction:string internal?:boolean")
                        .countedAs("stats"),
                read("stats", "Returns figures about a room.")
                        .answers("name:string message_count:integer min_offset:integer max_offset:integer"
                                + " subscriber_count:integer total_published:integer total_consumed:integer"
                                + " dropped:integer created_at:integer generation:integer"),
                CommandSpec.other(
                                CommandFamily.STREAM,
                                Permission.READ,
                                "stream.xinfo",
                                "Describes rooms, groups and consumers.")
                        .redis("XINFO", -2, KeySpec.AFTER_SUBCOMMAND)
                        .unnamed()
                        .countedAs("stats"),
                configure("delete", "Removes a room with its events.")
                        .takes("force?:boolean")
                        .answers("success:boolean deleted:string"));
    }

    private static List<CommandSpec> groups() {
        return List.of(
                CommandSpec.other(
                                CommandFamily.STREAM, Permission.CONFIGURE, "stream.xgroup", "Manages consumer groups.")
                        .redis("XGROUP", -2, KeySpec.AFTER_SUBCOMMAND)
                        .unnamed()
                        .countedAs("group"),
                read("groups", "Lists the groups of a room.")
                        .takes(PAGE)
                        .answers(LIST)
                        .countedAs("group"),
                read("group", "Returns the settings, the position and the figures of a group.")
                        .answers(GROUP)
                        .of(ResourceKind.GROUP, "group"),
                configure("group_create", "Creates a group, or changes its settings.")
                        .takes("type?:string from?:string lease_ms?:integer max_deliveries?:integer"
                                + " backoff_min_ms?:integer backoff_max_ms?:integer protects_events?:boolean"
                                + " dead_letters_max?:integer pending_max?:integer strategy?:string"
                                + " session_timeout_secs?:integer session_timeout_ms?:integer")
                        .answers(GROUP)
                        .of(ResourceKind.GROUP, "group")
                        .retried(RetrySafety.FREELY)
                        .countedAs("group"),
                configure("group_delete", "Removes a group.")
                        .answers(DONE)
                        .of(ResourceKind.GROUP, "group")
                        .countedAs("group"));
    }

    private static List<CommandSpec> deliveries() {
        return List.of(
                ofGroup("receive", "Delivers events of a group to a consumer, and can wait for them.")
                        .takes("consumer:string limit?:integer lease_ms?:integer no_ack?:boolean wait_ms?:integer")
                        .answers("data:array")
                        .with(CommandTrait.WAITS),
                CommandSpec.write(
                                CommandFamily.STREAM,
                                "stream.xreadgroup",
                                "Delivers events of a group to a consumer, and can wait for them.")
                        .with(CommandTrait.WAITS)
                        .needs(Permission.READ)
                        .redis("XREADGROUP", -7, KeySpec.AFTER_STREAMS, BLOCKING)
                        .unnamed()
                        .countedAs("receive"),
                ofGroup("ack", "Acknowledges deliveries of a group.")
                        .takes("receipts:array")
                        .answers(SETTLED)
                        .retried(RetrySafety.IN_SESSION)
                        .redis("XACK", -4, KeySpec.ONE, FAST),
                ofGroup("nack", "Returns events to the group, at once or after a delay.")
                        .takes("receipts:array delay_ms?:integer backoff?:boolean release?:boolean error?:string")
                        .answers(SETTLED)
                        .retried(RetrySafety.IN_SESSION),
                ofGroup("reject", "Turns deliveries into dead letters.")
                        .takes("receipts:array error?:string")
                        .answers(SETTLED)
                        .retried(RetrySafety.IN_SESSION),
                ofGroup("extend", "Extends the leases of deliveries.")
                        .takes("receipts:array lease_ms:integer")
                        .answers(SETTLED)
                        .retried(RetrySafety.IN_SESSION),
                read("pending", "Lists the deliveries that are not acknowledged.")
                        .takes("consumer?:string " + PAGE)
                        .answers(LIST)
                        .of(ResourceKind.GROUP, "group")
                        .redis("XPENDING", -3, KeySpec.ONE),
                ofGroup("xclaim", "Transfers pending deliveries to another consumer.")
                        .redis("XCLAIM", -6, KeySpec.ONE, FAST)
                        .unnamed()
                        .countedAs("claim"),
                ofGroup("xautoclaim", "Transfers deliveries that have been pending for long to another consumer.")
                        .redis("XAUTOCLAIM", -6, KeySpec.ONE, FAST)
                        .unnamed()
                        .countedAs("claim"));
    }

    private static List<CommandSpec> deadLetters() {
        return List.of(
                read("dead", "Lists the dead letters of a group.")
                        .takes(PAGE)
                        .answers(LIST)
                        .of(ResourceKind.GROUP, "group"),
                read("deadget", "Returns a dead letter of a group.")
                        .takes("offset:integer")
                        .answers("offset:integer stream_id:string receipt:string state:string consumer:any"
                                + " delivery_count:integer handed_out_at:integer reason:string died_at:integer"
                                + " last_error:any history:array")
                        .of(ResourceKind.GROUP, "group"),
                ofGroup("redrive", "Delivers dead letters again.")
                        .counts(RateLimitClass.EXPENSIVE)
                        .needs(Permission.WRITE)
                        .takes("offsets?:array " + FILTER + " resume?:boolean limit?:integer rate_per_second?:integer")
                        .answers("results?:array done?:integer refused?:integer active?:boolean halted?:boolean"
                                + " redriven?:integer died_again?:integer"),
                read("redrive_state", "Returns the progress of delivering dead letters again.")
                        .answers(REDRIVE)
                        .of(ResourceKind.GROUP, "group")
                        .countedAs("redrive"),
                ofGroup("redrive_stop", "Stops delivering dead letters again.")
                        .needs(Permission.WRITE)
                        .answers(DONE)
                        .retried(RetrySafety.FREELY)
                        .countedAs("redrive"),
                ofGroup("purge", "Removes the dead letters of a group.")
                        .needs(Permission.WRITE)
                        .takes("offsets?:array " + FILTER)
                        .answers("purged:integer"));
    }

    private static CommandSpec redis(String name, int arity, String summary, CommandFlag... flags) {
        return read(name.toLowerCase(Locale.ROOT), summary)
                .redis(name, arity, KeySpec.ONE, flags)
                .unnamed();
    }

    private static CommandSpec read(String verb, String summary) {
        return CommandSpec.read(CommandFamily.STREAM, "stream." + verb, summary).of(ResourceKind.ROOM, "room");
    }

    private static CommandSpec write(String verb, String summary) {
        return CommandSpec.write(CommandFamily.STREAM, "stream." + verb, summary)
                .of(ResourceKind.ROOM, "room");
    }

    private static CommandSpec configure(String verb, String summary) {
        return CommandSpec.configure(CommandFamily.STREAM, "stream." + verb, summary)
                .of(ResourceKind.ROOM, "room");
    }

    private static CommandSpec ofGroup(String verb, String summary) {
        return write(verb, summary).of(ResourceKind.GROUP, "group").needs(Permission.READ);
    }
}
