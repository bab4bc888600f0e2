package io.synap.server.data.feed;

import static io.synap.protocol.command.CommandRoute.get;
import static io.synap.protocol.command.CommonCommandFields.CURSOR;
import static io.synap.protocol.command.CommonCommandFields.pageOf;
import static io.synap.protocol.command.Field.array;
import static io.synap.protocol.command.Field.flag;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.FieldSchema.type;
import static io.synap.protocol.command.JsonType.INTEGER;
import static io.synap.protocol.command.JsonType.STRING;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.RateLimitClass;
import io.synap.protocol.command.RedisCommandFlag;

/** The commands and fields of the change feed. Immutable. */
public final class ChangeFeedDescriptors {
    static final Field FAMILY =
            string("family", "Only these families, separated by commas: kv, queue, stream, topic, system.");
    static final Field FAMILIES = array("families", STRING, "The same as family, as a list.");
    static final Field MATCH = string("match", "Only names that match one of these globs, separated by commas.");
    static final Field FEED_CURSOR =
            CURSOR.about("Continue after this cursor, or first for the oldest change. Without it the feed starts now.");
    static final Field KEYS = string("keys", "Keys or globs, separated by commas.");
    static final Field FROM_VERSION =
            integer("from_version", "Start after this version. Then keys must be one key without wildcards.");
    static final FieldSchema FEED_QUERY = optional(FEED_CURSOR, FAMILY, MATCH);
    static final FieldSchema WATCH_QUERY = FieldSchema.of(KEYS, optional(CURSOR, FROM_VERSION));
    private static final FieldSchema CHANGE = type(
            "Change",
            string("family", "The kind of data.").oneOf("kv", "queue", "stream", "topic", "system"),
            string("operation", "What has happened, such as set, del, published or appended."),
            optional(
                    string("name", "The key, queue, room or topic."),
                    string("name_base64", "The field as base64, if it is not UTF-8.")),
            integer("shard", "The shard of the name."),
            integer("sequence", "The position in the shard. For a key it is the version."),
            integer("timestamp", "The time of the change.").withCanonicalName("time_ms"),
            optional(
                    string("value", "The value of the key after the change."),
                    string("value_base64", "The field as base64, if it is not UTF-8."),
                    CommonCommandFields.ENCODING,
                    integer("expires_at", "The time at which the key expires.").withCanonicalName("expire_at_ms"),
                    string("from", "The former name of a renamed key."),
                    string("from_base64", "The field as base64, if it is not UTF-8."),
                    string("to", "The new name of a renamed key."),
                    string("to_base64", "The field as base64, if it is not UTF-8."),
                    string("group", "The consumer group."),
                    string("group_base64", "The field as base64, if it is not UTF-8."),
                    integer("count", "The number of messages or events."),
                    flag(
                            "truncated",
                            "The value is omitted, because it has more than 64 KiB, is a collection or has migrated."),
                    integer("value_bytes", "The length of a value that is omitted."),
                    flag("superseded", "The key has changed again, and a later change has the value."),
                    string("value_type", "The type of a collection."),
                    array("shards", INTEGER, "The shards that a flush or swap affects, with several shard groups."),
                    integer("database", "The database, if it is not 0.")));

    public static final CommandGroup ALL = new CommandGroup(CommandFamily.KV);

    static final CommandSpec KV_WATCH = ALL.read("kv.watch", "Subscribes to the changes of a key.")
            .takes(WATCH_QUERY, CommonCommandFields.SUBSCRIPTION_OPTIONS)
            .with(CommandTrait.ON_MEMBER);
    static final CommandSpec KV_UNWATCH = ALL.read("kv.unwatch", "Ends a subscription to a key.")
            .takes(CommonCommandFields.SUBSCRIPTION)
            .flagged(RedisCommandFlag.LOADING)
            .with(CommandTrait.ON_MEMBER);
    static final CommandSpec CHANGES_READ = changes("read", "Reads the change feed, with optional long polling.")
            .takes(optional(
                    FAMILY, FAMILIES, MATCH, CommonCommandFields.LIMIT, CommonCommandFields.WAIT_MS, FEED_CURSOR))
            .returns(pageOf(CHANGE, "The changes, in their order."))
            .with(CommandTrait.WAITS)
            .with(CommandTrait.ON_LEADER)
            .route(get("/api/v1/changes")
                    .withSummary("List the changes after a cursor in their order; with wait_ms, wait for a change."
                            + " Without a cursor the list starts now, with cursor=first at the oldest"
                            + " change; 410 if the changes after the cursor were removed.")
                    .query(optional(
                            FEED_CURSOR, FAMILY, MATCH, CommonCommandFields.LIMIT, CommonCommandFields.WAIT_MS)));
    static final CommandSpec CHANGES_SUBSCRIBE = changes("subscribe", "Subscribes to the change feed.")
            .takes(FEED_QUERY, optional(FAMILIES), CommonCommandFields.SUBSCRIPTION_OPTIONS)
            .with(CommandTrait.ON_LEADER)
            .with(CommandTrait.ON_MEMBER);
    static final CommandSpec CHANGES_UNSUBSCRIBE = changes("unsubscribe", "Ends a subscription to changes.")
            .takes(CommonCommandFields.SUBSCRIPTION)
            .flagged(RedisCommandFlag.LOADING)
            .with(CommandTrait.ON_MEMBER);

    private ChangeFeedDescriptors() {}

    private static CommandSpec changes(String verb, String summary) {
        return ALL.withFamily(CommandFamily.SERVER)
                .read("changes." + verb, summary)
                .rateLimitedAs(RateLimitClass.GENERAL);
    }
}
