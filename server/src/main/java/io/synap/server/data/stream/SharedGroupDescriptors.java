package io.synap.server.data.stream;

import static io.synap.protocol.command.CommandFlag.BLOCKING;
import static io.synap.protocol.command.CommandFlag.FAST;
import static io.synap.protocol.command.CommonFields.PAGE_METADATA;
import static io.synap.protocol.command.CommonFields.PAGING;
import static io.synap.protocol.command.CommonFields.SUCCESS;
import static io.synap.protocol.command.CommonFields.WAIT_MS;
import static io.synap.protocol.command.CommonFields.pageOf;
import static io.synap.protocol.command.Field.array;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.Route.delete;
import static io.synap.protocol.command.Route.get;
import static io.synap.protocol.command.Route.post;
import static io.synap.protocol.command.Route.put;
import static io.synap.server.core.command.DeliveryFields.BACKOFF;
import static io.synap.server.core.command.DeliveryFields.CONSUMER;
import static io.synap.server.core.command.DeliveryFields.DEAD_LETTER_FILTER;
import static io.synap.server.core.command.DeliveryFields.DEATH_REASON;
import static io.synap.server.core.command.DeliveryFields.DELIVERY_COUNT;
import static io.synap.server.core.command.DeliveryFields.DELIVERY_ERROR;
import static io.synap.server.core.command.DeliveryFields.ITEM_RESULTS;
import static io.synap.server.core.command.DeliveryFields.NO_ACK;
import static io.synap.server.core.command.DeliveryFields.PURGED;
import static io.synap.server.core.command.DeliveryFields.RATE_PER_SECOND;
import static io.synap.server.core.command.DeliveryFields.RECEIPT;
import static io.synap.server.core.command.DeliveryFields.RECEIPTS;
import static io.synap.server.core.command.DeliveryFields.REDRIVE_LIMIT;
import static io.synap.server.core.command.DeliveryFields.REDRIVE_STATE;
import static io.synap.server.core.command.DeliveryFields.RELEASE;
import static io.synap.server.data.stream.ConsumerGroupFields.DELAY_MS;
import static io.synap.server.data.stream.ConsumerGroupFields.DELIVERED_TO;
import static io.synap.server.data.stream.ConsumerGroupFields.DELIVERY;
import static io.synap.server.data.stream.ConsumerGroupFields.DIED_AT;
import static io.synap.server.data.stream.ConsumerGroupFields.EXTEND_LEASE_MS;
import static io.synap.server.data.stream.ConsumerGroupFields.GROUP;
import static io.synap.server.data.stream.ConsumerGroupFields.HANDED_OUT_AT;
import static io.synap.server.data.stream.ConsumerGroupFields.HISTORY;
import static io.synap.server.data.stream.ConsumerGroupFields.LAST_ERROR;
import static io.synap.server.data.stream.ConsumerGroupFields.LEASE_MS;
import static io.synap.server.data.stream.ConsumerGroupFields.OFFSETS;
import static io.synap.server.data.stream.ConsumerGroupFields.PENDING_EVENTS;
import static io.synap.server.data.stream.ConsumerGroupFields.RESUME;
import static io.synap.server.data.stream.ConsumerGroupFields.ROOM_GROUP;
import static io.synap.server.data.stream.ConsumerGroupFields.SESSION_TIMEOUT_MS;
import static io.synap.server.data.stream.ConsumerGroupFields.SESSION_TIMEOUT_SECS;
import static io.synap.server.data.stream.ConsumerGroupFields.SHARED_GROUP_SETTINGS;
import static io.synap.server.data.stream.ConsumerGroupFields.STATE;
import static io.synap.server.data.stream.ConsumerGroupFields.STRATEGY;
import static io.synap.server.data.stream.ConsumerGroupFields.TYPE;
import static io.synap.server.data.stream.StreamFields.FROM;
import static io.synap.server.data.stream.StreamFields.OFFSET;
import static io.synap.server.data.stream.StreamFields.ROOM;
import static io.synap.server.data.stream.StreamFields.STREAM_ID;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.KeySpec;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.RateLimitClass;
import io.synap.protocol.command.ResourceKind;
import io.synap.protocol.command.RetrySafety;
import java.util.List;

/** The commands on the consumer groups of a room. Immutable. */
public final class SharedGroupDescriptors {
    public static final List<CommandSpec> ALL = List.of(
            CommandSpec.other(CommandFamily.STREAM, Permission.CONFIGURE, "stream.xgroup", "Manages consumer groups.")
                    .redis("XGROUP", -2, KeySpec.AFTER_SUBCOMMAND)
                    .unnamed()
                    .countedAs("group"),
            read("groups", "Lists the groups of a room.")
                    .takes(PAGING)
                    .answers(pageOf(ROOM_GROUP, "The groups."))
                    .countedAs("group")
                    .at(get("/api/v1/streams/{room}/groups")),
            read("group", "Returns the settings, the position and the figures of a group.")
                    .answers(ROOM_GROUP)
                    .of(ResourceKind.GROUP, GROUP)
                    .at(get("/api/v1/streams/{room}/groups/{group}")),
            configure("group_create", "Creates a group, or changes its settings.")
                    .takes(optional(
                            TYPE, FROM, SHARED_GROUP_SETTINGS, STRATEGY, SESSION_TIMEOUT_SECS, SESSION_TIMEOUT_MS))
                    .answers(ROOM_GROUP)
                    .of(ResourceKind.GROUP, GROUP)
                    .retried(RetrySafety.FREELY)
                    .countedAs("group")
                    .at(put("/api/v1/streams/{room}/groups/{group}")),
            configure("group_delete", "Removes a group.")
                    .answers(SUCCESS)
                    .of(ResourceKind.GROUP, GROUP)
                    .countedAs("group")
                    .at(delete("/api/v1/streams/{room}/groups/{group}").status(204)),
            ofGroup("receive", "Delivers events of a group to a consumer, and can wait for them.")
                    .takes(
                            CONSUMER,
                            optional(
                                    integer("limit", "The most events to receive.")
                                            .atLeast(1),
                                    LEASE_MS,
                                    NO_ACK,
                                    WAIT_MS))
                    .answers(array("data", DELIVERY, "The events; empty if there is none."))
                    .with(CommandTrait.RETURNS_DATA, CommandTrait.WAITS)
                    .at(post("/api/v1/streams/{room}/groups/{group}/receive")),
            CommandSpec.write(
                            CommandFamily.STREAM,
                            "stream.xreadgroup",
                            "Delivers events of a group to a consumer, and can wait for them.")
                    .with(CommandTrait.RETURNS_DATA, CommandTrait.WAITS)
                    .needs(Permission.READ)
                    .redis("XREADGROUP", -7, KeySpec.AFTER_STREAMS, BLOCKING)
                    .unnamed()
                    .countedAs("receive"),
            ofGroup("ack", "Acknowledges deliveries of a group.")
                    .takes(RECEIPTS)
                    .answers(ITEM_RESULTS)
                    .retried(RetrySafety.IN_SESSION)
                    .redis("XACK", -4, KeySpec.ONE, FAST)
                    .at(post("/api/v1/streams/{room}/groups/{group}/ack")),
            ofGroup("nack", "Returns events to the group, at once or after a delay.")
                    .takes(RECEIPTS, optional(DELAY_MS, BACKOFF, RELEASE, DELIVERY_ERROR))
                    .answers(ITEM_RESULTS)
                    .retried(RetrySafety.IN_SESSION)
                    .at(post("/api/v1/streams/{room}/groups/{group}/nack")),
            ofGroup("reject", "Turns deliveries into dead letters.")
                    .takes(RECEIPTS, optional(DELIVERY_ERROR))
                    .answers(ITEM_RESULTS)
                    .retried(RetrySafety.IN_SESSION)
                    .at(post("/api/v1/streams/{room}/groups/{group}/reject")),
            ofGroup("extend", "Extends the leases of deliveries.")
                    .takes(RECEIPTS, EXTEND_LEASE_MS)
                    .answers(ITEM_RESULTS)
                    .retried(RetrySafety.IN_SESSION)
                    .at(post("/api/v1/streams/{room}/groups/{group}/extend")),
            read("pending", "Lists the deliveries that are not acknowledged.")
                    .takes(optional(CONSUMER), PAGING)
                    .answers(PENDING_EVENTS, PAGE_METADATA)
                    .of(ResourceKind.GROUP, GROUP)
                    .redis("XPENDING", -3, KeySpec.ONE)
                    .at(get("/api/v1/streams/{room}/groups/{group}/pending")),
            ofGroup("xclaim", "Transfers pending deliveries to another consumer.")
                    .redis("XCLAIM", -6, KeySpec.ONE, FAST)
                    .unnamed()
                    .countedAs("claim")
                    .with(CommandTrait.RETURNS_DATA),
            ofGroup("xautoclaim", "Transfers deliveries that have been pending for long to another consumer.")
                    .redis("XAUTOCLAIM", -6, KeySpec.ONE, FAST)
                    .unnamed()
                    .countedAs("claim")
                    .with(CommandTrait.RETURNS_DATA),
            read("dead", "Lists the dead letters of a group.")
                    .takes(PAGING)
                    .answers(PENDING_EVENTS, PAGE_METADATA)
                    .of(ResourceKind.GROUP, GROUP)
                    .at(get("/api/v1/streams/{room}/groups/{group}/dead-letters")),
            read("deadget", "Returns a dead letter of a group.")
                    .takes(OFFSET)
                    .answers(
                            OFFSET,
                            STREAM_ID,
                            RECEIPT,
                            STATE,
                            DELIVERED_TO,
                            DELIVERY_COUNT,
                            HANDED_OUT_AT,
                            DEATH_REASON,
                            DIED_AT,
                            LAST_ERROR,
                            HISTORY)
                    .of(ResourceKind.GROUP, GROUP)
                    .at(get("/api/v1/streams/{room}/groups/{group}/dead-letters/{offset}")),
            ofGroup("redrive", "Delivers dead letters again.")
                    .counts(RateLimitClass.EXPENSIVE)
                    .needs(Permission.WRITE)
                    .takes(optional(OFFSETS), DEAD_LETTER_FILTER, optional(RESUME, REDRIVE_LIMIT, RATE_PER_SECOND))
                    .answers(optional(ITEM_RESULTS, REDRIVE_STATE))
                    .at(post("/api/v1/streams/{room}/groups/{group}/dead-letters/redrive")),
            read("redrive_state", "Returns the progress of delivering dead letters again.")
                    .answers(REDRIVE_STATE)
                    .of(ResourceKind.GROUP, GROUP)
                    .countedAs("redrive")
                    .at(get("/api/v1/streams/{room}/groups/{group}/dead-letters/redrive")),
            ofGroup("redrive_stop", "Stops delivering dead letters again.")
                    .needs(Permission.WRITE)
                    .answers(SUCCESS)
                    .retried(RetrySafety.FREELY)
                    .countedAs("redrive")
                    .at(delete("/api/v1/streams/{room}/groups/{group}/dead-letters/redrive")
                            .status(204)),
            ofGroup("purge", "Removes the dead letters of a group.")
                    .needs(Permission.WRITE)
                    .takes(optional(OFFSETS), DEAD_LETTER_FILTER)
                    .answers(PURGED)
                    .at(post("/api/v1/streams/{room}/groups/{group}/dead-letters/purge")));

    private SharedGroupDescriptors() {}

    private static CommandSpec read(String verb, String summary) {
        return CommandSpec.read(CommandFamily.STREAM, "stream." + verb, summary).of(ResourceKind.ROOM, ROOM);
    }

    private static CommandSpec configure(String verb, String summary) {
        return CommandSpec.configure(CommandFamily.STREAM, "stream." + verb, summary)
                .of(ResourceKind.ROOM, ROOM);
    }

    private static CommandSpec ofGroup(String verb, String summary) {
        return write(verb, summary).of(ResourceKind.GROUP, GROUP).needs(Permission.READ);
    }

    private static CommandSpec write(String verb, String summary) {
        return CommandSpec.write(CommandFamily.STREAM, "stream." + verb, summary)
                .of(ResourceKind.ROOM, ROOM);
    }
}
